{{- /* What the schema cannot say in a sentence. */}}
{{- $cluster := .Values.cluster }}
{{- $wrong := list }}
{{- if ne .Release.Namespace "selvedge" }}
{{- $wrong = append $wrong "Selvedge lives in the namespace selvedge: add --namespace selvedge --create-namespace" }}
{{- end }}
{{- range $name, $how := dict
  "name" "the fabric's name, as 'selvedge enroll authority --fabric' had it"
  "connectorNode" "the name of the Node on which edges' tunnels are to end"
  "connectorPublicAddresses" "by which edges reach that Node, as [203.0.113.9]"
  "clusterCIDR" "where pods are, as [10.244.0.0/16]"
  "serviceClusterIPRange" "where Services are, as [10.96.0.0/12]" }}
{{- if not (get $cluster $name) }}{{ $wrong = append $wrong (printf "cluster.%s is missing: %s" $name $how) }}{{ end }}
{{- end }}
{{- if and (eq $cluster.cniType "calico") (not $cluster.edgePodCIDR) (not $cluster.edgePodCIDR6) }}
{{- $wrong = append $wrong "cluster.edgePodCIDR is missing: beside Calico, edges need a prefix that no IPPool has" }}
{{- end }}
{{- if ne ($cluster.role | default "host") "host" }}
{{- $wrong = append $wrong "cluster.role is member, and there are no tunnels between clusters yet: leave it out, for a fabric of this cluster alone" }}
{{- end }}
{{- range $name, $label := dict "edgeLabels" "node-role.kubernetes.io/edge" "connectorLabels" "node-role.kubernetes.io/connector" }}
{{- range get $cluster $name | default list }}{{ if ne (trimSuffix "=" .) $label }}
{{- $wrong = append $wrong (printf "cluster.%s has %s, and Selvedge goes by %s alone: give those nodes that label, and leave this out" $name . $label) }}
{{- end }}{{ end }}
{{- end }}
{{- if gt (int (.Values.connector.replicas | default 1)) 1 }}
{{- $wrong = append $wrong "connector.replicas can be 1 alone, for each connector has a Node and addresses of its own: name the others in cluster.moreConnectors" }}
{{- end }}
{{- range $name := list "clusterCIDR" "serviceClusterIPRange" "edgePodCIDR" "edgePodCIDR6" "fabricCIDR" }}
{{- range toStrings (get $cluster $name) | compact }}{{ if not (regexMatch "^[0-9a-fA-F.:]+/[0-9]+$" .) }}
{{- $wrong = append $wrong (printf "cluster.%s has '%s', which is no prefix: write it as 10.244.0.0/16" $name .) }}
{{- end }}{{ end }}
{{- end }}
{{- range $part := list "agent" "cloudAgent" "connector" }}
{{- if regexMatch "^1?[0-9]{1,2}Mi?$" (dig "resources" "limits" "memory" "" (get $.Values $part) | toString) }}
{{- $wrong = append $wrong (printf "%s.resources.limits.memory is too little for a JVM: give it twice its request, or no limit" $part) }}
{{- end }}
{{- end }}
{{- range $part := list "agent" "connector" "strongswan" }}{{ with (get $.Values $part).image }}
{{- if or (regexMatch "(^|/)fabedge/" (.repository | default "")) (has (.tag | default "") (list "5.9.1" "5.9.9" "v1.0.0")) }}
{{- $wrong = append $wrong (printf "%s.image names an image of FabEdge's: leave it out, and set image.registry" $part) }}
{{- end }}
{{- end }}{{ end }}
{{- with $wrong }}{{ fail (printf "\n  - %s" (join "\n  - " .)) }}{{ end }}
