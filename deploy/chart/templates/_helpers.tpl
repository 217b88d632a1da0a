{{/* Returns an image reference. Takes a list of the root context, the image name and the override values. */}}
{{- define "selvedge.image" -}}
{{- $root := index . 0 }}{{ $own := index . 2 }}
{{- printf "%s:%s" ($own.repository | default (printf "%s/%s" $root.Values.image.registry (index . 1))) (toString ($own.tag | default $root.Values.image.tag | default $root.Chart.AppVersion)) }}
{{- with $own.digest }}@{{ . }}{{ end }}
{{- end }}

{{- define "selvedge.edgeImage" }}{{ include "selvedge.image" (list . "selvedge-edge" .Values.agent.image) }}{{ end }}
{{- define "selvedge.cloudImage" }}{{ include "selvedge.image" (list . "selvedge-cloud" .Values.connector.image) }}{{ end }}
{{- define "selvedge.strongswanImage" }}{{ include "selvedge.image" (list . "selvedge-strongswan" .Values.strongswan.image) }}{{ end }}

{{/* Returns the name of the first Node that runs the authority and the operator. */}}
{{- define "selvedge.authorityNode" }}{{ .Values.cluster.authorityNode | default .Values.cluster.connectorNode }}{{ end }}

{{/* Returns the names of all authority nodes, separated by commas. */}}
{{- define "selvedge.authorityNodes" -}}
{{ prepend (.Values.cluster.moreAuthorityNodes | default list) (include "selvedge.authorityNode" .) | join "," }}
{{- end }}

{{/* Returns node selector terms that match the authority nodes by name, as YAML. */}}
{{- define "selvedge.authorityTerms" -}}
{{- range include "selvedge.authorityNodes" . | splitList "," }}
- matchFields: [{ key: metadata.name, operator: In, values: [{{ quote . }}] }]
{{- end }}
{{- end }}

{{/*
Returns the fields that place a hook's pod on an authority node, as YAML. Takes a list of the root
context and the preferred Node. If that Node is unreachable, the scheduler chooses another one.
*/}}
{{- define "selvedge.hookPlacement" -}}
{{- $root := index . 0 }}{{ $node := index . 1 }}
{{- if $root.Values.cluster.moreAuthorityNodes -}}
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms: {{ include "selvedge.authorityTerms" $root | fromYamlArray | toJson }}
    preferredDuringSchedulingIgnoredDuringExecution:
    - { weight: 100, preference: { matchFields: [{ key: metadata.name, operator: In, values: [{{ quote $node }}] }] } }
tolerations:
- { operator: Exists, effect: NoSchedule }
- { operator: Exists, effect: PreferNoSchedule }
- { key: CriticalAddonsOnly, operator: Exists }
- { key: node.kubernetes.io/not-ready, operator: Exists } # a Node that has no CNI yet
- { key: node.kubernetes.io/unreachable, value: never } # matches no taint, and replaces the default toleration
{{- else -}}
nodeName: {{ quote $node }}
tolerations: [{ operator: Exists }]
{{- end }}
{{- end }}

{{/* Returns the environment variable, mount and volume with which a pod reaches the database, as YAML. */}}
{{- define "selvedge.database" -}}
dnsPolicy: {{ .Values.cluster.databaseDNSPolicy | default "ClusterFirstWithHostNet" }}
env: { name: SELVEDGE_DATABASE, value: /var/run/secrets/selvedge-database }
mount: { name: database, mountPath: /var/run/secrets/selvedge-database, readOnly: true }
volume:
  name: database
  projected:
    sources:
    - secret: { name: {{ quote .Values.cluster.databaseSecret }} }
    {{- with .Values.cluster.databaseCASecret }}
    - secret: { name: {{ quote . }}, items: [{ key: ca.crt, path: ca.crt }] }
    {{- end }}
{{- end }}

{{/* Returns the security context of a container that needs no privilege, as YAML. */}}
{{- define "selvedge.restricted" -}}
{ runAsNonRoot: true, readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] }, seccompProfile: { type: RuntimeDefault } }
{{- end }}

{{/* Returns the DaemonSet from which all pods are derived, as YAML. */}}
{{- define "selvedge.daemonSet" -}}
{{- $set := .Files.Get "operator/cloud.yaml" | fromYaml }}
{{- $pod := $set.spec.template.spec }}
{{- range .Values.image.pullSecrets }}
{{- $_ := set $pod "imagePullSecrets" (append ($pod.imagePullSecrets | default list) (dict "name" .)) }}
{{- end }}
{{- $cni := .Values.cni | default dict }}
{{- range $volume := $pod.volumes }}{{ with get (dict "conflists" $cni.confDir "plugins" $cni.binDir) $volume.name }}
{{- $_ := set $volume.hostPath "path" . }}
{{- end }}{{ end }}
{{- toYaml $set }}
{{- end }}

{{/* Returns the environment variables that direct a pod on the authority's node to cluster.apiServer, as a YAML list. */}}
{{- define "selvedge.apiServerEnv" -}}
[{{ with .Values.cluster.apiServer -}}
{ name: KUBERNETES_SERVICE_HOST, value: {{ regexReplaceAll ":[0-9]+$" . "" | trimAll "[]" | quote }} }, { name: KUBERNETES_SERVICE_PORT, value: {{ regexFind "[0-9]+$" . | quote }} }
{{- end }}]
{{- end }}

{{/* Is empty if globalServices.writeObjects is false. 'helm upgrade --reuse-values' may omit the value. */}}
{{- define "selvedge.writesGlobalServices" -}}
{{- if dig "writeObjects" true (.Values.globalServices | default dict) }}true{{ end }}
{{- end }}

{{- define "selvedge.usesHooks" -}}
{{- if ne (toString .Values.hooks) "false" }}true{{ end }}
{{- end }}

{{- define "selvedge.usesMcs" -}}
{{- if dig "mcs" true (.Values.globalServices | default dict) }}true{{ end }}
{{- end }}

{{/* Lists the FabEdge values that are set but ignored, one per line. */}}
{{- define "selvedge.ignored" -}}
{{- range $part, $names := dict
  "cluster" "connectorNodeAddresses connectorAsMediator publicAddresses operatorAPIServer serviceHubAPIServer"
  "operator" "replicas service logLevel endpointIDFormat certOrgName tokenValidPeriod resources image"
  "connector" "strategy" "cloudAgent" "image" }}
{{- range splitList " " $names }}{{ if get (get $.Values $part) . }}
  {{ $part }}.{{ . }}{{ end }}{{ end }}
{{- end }}
{{- range list "keepalived" "cert" "fabDNS" "serviceHub" }}{{ if get $.Values . }}
  {{ . }}{{ end }}{{ end }}
{{- end }}
