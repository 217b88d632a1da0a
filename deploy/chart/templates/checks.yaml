{{- /* Validates values for which the JSON schema cannot give a helpful error message. */}}
{{- $cluster := .Values.cluster }}
{{- $errors := list }}
{{- if ne .Release.Namespace "selvedge" }}
{{- $errors = append $errors "Selvedge must be installed in the namespace selvedge: add --namespace selvedge --create-namespace" }}
{{- end }}
{{- range $name, $hint := dict
  "name" "set it to the name that you passed to 'selvedge enroll authority --fabric'"
  "connectorNode" "set it to the name of the Node that terminates the edges' tunnels"
  "clusterCIDR" "set it to the pod CIDRs, such as [10.244.0.0/16]"
  "serviceClusterIPRange" "set it to the Service CIDRs, such as [10.96.0.0/12]" }}
{{- if not (get $cluster $name) }}{{ $errors = append $errors (printf "cluster.%s is missing: %s" $name $hint) }}{{ end }}
{{- end }}
{{- if and (not $cluster.connectorPublicAddresses) (or (ne ($cluster.role | default "host") "member") $cluster.authorityNode $cluster.moreConnectors) }}
{{- $errors = append $errors "cluster.connectorPublicAddresses is missing: set it to the addresses at which edges reach the connector, such as [203.0.113.9]. Only a member with a single node needs none" }}
{{- end }}
{{- $authorities := include "selvedge.authorityNodes" . | splitList "," }}
{{- range prepend ($cluster.moreConnectors | default list) (dict "node" $cluster.connectorNode) }}
{{- if has .node (append ($cluster.moreAuthorityNodes | default list) $cluster.authorityNode | compact) }}
{{- $errors = append $errors (printf "%s the connector %s: choose a cloud Node that is not reachable from the Internet" (ternary "cluster.authorityNode is" "cluster.moreAuthorityNodes contains" (eq .node $cluster.authorityNode)) .node) }}
{{- end }}{{ end }}
{{- if ne (len $authorities) (len (uniq $authorities)) }}
{{- $errors = append $errors (printf "the authority nodes %s contain a Node twice: remove it from cluster.moreAuthorityNodes" (join ", " $authorities)) }}
{{- else if eq (len $authorities) 2 }}
{{- $errors = append $errors "two authority nodes are not highly available, because one of two is not a majority: add a third to cluster.moreAuthorityNodes, or use only one" }}
{{- end }}
{{- if and (or $cluster.moreAuthorityNodes $cluster.databaseCASecret) (not $cluster.databaseSecret) }}
{{- $errors = append $errors (printf "cluster.databaseSecret is missing: cluster.%s needs a Secret with the URI of a PostgreSQL database; see docs/how-to/high-availability.md" (ternary "databaseCASecret" "moreAuthorityNodes" (empty $cluster.moreAuthorityNodes))) }}
{{- end }}
{{- if eq (.Values.profile | default "") "production" }}
{{- if not $cluster.authorityNode }}
{{- $errors = append $errors "cluster.authorityNode is missing: the production profile runs the authority on a cloud Node that is not a connector" }}
{{- end }}
{{- if not (int .Values.operator.certValidityPeriod) }}
{{- $errors = append $errors "operator.certValidityPeriod is 0, but certificates must expire in the production profile: set it to a number of days, such as 90" }}
{{- end }}
{{- if not .Values.admission }}
{{- $errors = append $errors "admission is false, but the production profile needs the admission policies: set it to true" }}
{{- end }}
{{- end }}
{{- $digests := list .Values.agent.image .Values.connector.image .Values.strongswan.image }}
{{- $pinned := 0 }}{{ range $digests }}{{ if (. | default dict).digest }}{{ $pinned = add1 $pinned }}{{ end }}{{ end }}
{{- if and (eq (.Values.profile | default "") "production") (has (int $pinned) (list 1 2)) }}
{{- $errors = append $errors "only some images have a digest: set agent.image.digest, connector.image.digest and strongswan.image.digest" }}
{{- end }}
{{- if and (eq $cluster.cniType "calico") (not $cluster.edgePodCIDR) (not $cluster.edgePodCIDR6) }}
{{- $errors = append $errors "cluster.edgePodCIDR is missing: with Calico, edges need a pod CIDR that does not overlap any IPPool" }}
{{- end }}
{{- with $cluster.initToken }}
{{- if ne ($cluster.role | default "host") "member" }}
{{- $errors = append $errors "cluster.initToken is set, but only a member joins with a token: set cluster.role to member, or remove the token" }}
{{- else if not (hasPrefix "selvedge-cluster-" (trim .)) }}
{{- $errors = append $errors (printf "cluster.initToken is not a Selvedge cluster token: copy the output of 'kubectl get cluster %s -o jsonpath={.spec.token}' from the host cluster" $cluster.name) }}
{{- end }}
{{- end }}
{{- range $name, $label := dict "edgeLabels" "node-role.kubernetes.io/edge" "connectorLabels" "node-role.kubernetes.io/connector" }}
{{- range get $cluster $name | default list }}{{ if ne (trimSuffix "=" .) $label }}
{{- $errors = append $errors (printf "cluster.%s contains %s, but Selvedge uses only the label %s: add that label to the nodes and remove this value" $name . $label) }}
{{- end }}{{ end }}
{{- end }}
{{- if gt (int (.Values.connector.replicas | default 1)) 1 }}
{{- $errors = append $errors "connector.replicas must be 1, because each connector needs its own Node and addresses: list additional connectors in cluster.moreConnectors" }}
{{- end }}
{{- range $name := list "clusterCIDR" "serviceClusterIPRange" "edgePodCIDR" "edgePodCIDR6" "fabricCIDR" }}
{{- range toStrings (get $cluster $name) | compact }}{{ if not (regexMatch "^[0-9a-fA-F.:]+/[0-9]+$" .) }}
{{- $errors = append $errors (printf "cluster.%s contains '%s', which is not a CIDR: use a form such as 10.244.0.0/16" $name .) }}
{{- end }}{{ end }}
{{- end }}
{{- $dns := .Values.dns | default dict }}
{{- $servers := dict "dns.upstreamServers" $dns.upstreamServers }}
{{- range $domain, $list := $dns.stubDomains }}
{{- $_ := set $servers (printf "dns.stubDomains[%s]" $domain) $list }}
{{- if or (gt (len $domain) 100) (not (regexMatch `^([-\w]{1,63}\.)*[-\w]{1,63}\.?$` $domain)) }}
{{- $errors = append $errors (printf "dns.stubDomains contains '%s', which is not a domain name of at most 100 characters: use a form such as corp.example" $domain) }}
{{- else if regexMatch `(?i)(^|\.)(cluster\.local|svc\.global)\.?$` $domain }}
{{- $errors = append $errors (printf "dns.stubDomains contains '%s', which each node answers itself: remove it" $domain) }}
{{- end }}
{{- end }}
{{- $ipv4 := `((25[0-5]|(2[0-4]|1\d|[1-9]?)\d)\.){3}(25[0-5]|(2[0-4]|1\d|[1-9]?)\d)` }}
{{- $ipv6 := `[[:xdigit:]]{0,4}(:[[:xdigit:]]{0,4}){2,7}` }}
{{- $port := `(:([1-9]\d{0,3}|[1-5]\d{4}|6[0-4]\d{3}|65[0-4]\d\d|655[0-2]\d|6553[0-5]))?` }}
{{- range $name, $list := $servers }}{{ range $list }}{{ if not (regexMatch (printf `^((%s|\[%s\])%s|%s)$` $ipv4 $ipv6 $port $ipv6) .) }}
{{- $errors = append $errors (printf "%s contains '%s', which is not an IP address with an optional port: use a form such as 10.0.0.53 or 10.0.0.53:5353" $name .) }}
{{- end }}{{ end }}{{ end }}
{{- range $part := list "agent" "cloudAgent" "connector" }}
{{- if regexMatch "^1?[0-9]{1,2}Mi?$" (dig "resources" "limits" "memory" "" (get $.Values $part) | toString) }}
{{- $errors = append $errors (printf "%s.resources.limits.memory is too low for a JVM: set it to twice the memory request, or remove the limit" $part) }}
{{- end }}
{{- end }}
{{- range $part := list "agent" "connector" "strongswan" }}{{ with (get $.Values $part).image }}
{{- if or (regexMatch "(^|/)fabedge/" (.repository | default "")) (has (.tag | default "") (list "5.9.1" "5.9.9" "v1.0.0")) }}
{{- $errors = append $errors (printf "%s.image refers to a FabEdge image: remove the value and set image.registry" $part) }}
{{- end }}
{{- end }}{{ end }}
{{- with $errors }}{{ fail (printf "\n  - %s" (join "\n  - " .)) }}{{ end }}
