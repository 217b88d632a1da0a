{{- $cluster := .Values.cluster }}
{{- $cidrs := $cluster.clusterCIDR }}
{{- $pools := list }}
{{- range $family := list "" "6" }}{{ with get $cluster (print "edgePodCIDR" $family) }}
{{- $pools = append $pools (dict "cidr" . "maskSize" (get $cluster (print "edgeCIDRMaskSize" $family))) }}
{{- $cidrs = append $cidrs . | uniq }}
{{- end }}{{ end }}
apiVersion: selvedge.io/v1alpha1
kind: Fabric
metadata:
  name: {{ quote $cluster.name }}
  {{- $annotations := dict }}
  {{- if eq ($cluster.role | default "host") "member" }}{{ $_ := set $annotations "selvedge.io/cluster-token-secret" "cluster-token" }}{{ end }}
  {{- with $cluster.authorityNode }}{{ $_ := set $annotations "selvedge.io/authority-node" . }}{{ end }}
  {{- with $cluster.moreAuthorityNodes }}{{ $_ := set $annotations "selvedge.io/more-authority-nodes" (join "," .) }}{{ end }}
  {{- with $annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  clusterCIDRs: {{ toJson $cidrs }}
  serviceCIDRs: {{ toJson $cluster.serviceClusterIPRange }}
  connectors:
  - node: {{ quote $cluster.connectorNode }}
    {{- with $cluster.connectorPublicAddresses }}
    publicAddresses: {{ toJson . }}
    {{- end }}
    {{- if $cluster.connectorDrain }}
    drain: true
    {{- end }}
  {{- range $cluster.moreConnectors }}
  - {{ toJson . }}
  {{- end }}
  {{- range $field, $port := dict "connectorPort" $cluster.connectorPublicPort "connectorTCPPort" $cluster.connectorTCPPort }}
  {{- with int $port }}
  {{ $field }}: {{ . }}
  {{- end }}
  {{- end }}
  {{- range $field, $value := dict "zone" $cluster.zone "region" $cluster.region "cloudCNI" $cluster.cniType "podPools" $pools "fabricCIDR" $cluster.fabricCIDR "nodeCIDRs" $cluster.nodeCIDRs "remoteCIDRs" $cluster.remoteCIDRs "translationPool" $cluster.translationPool "revokeAfterOffline" $cluster.revokeAfterOffline "joinOnTCPPort" $cluster.joinOnTCPPort "connectorWorkers" $cluster.connectorWorkers "requirePostQuantum" $cluster.requirePostQuantum }}
  {{- with $value }}
  {{ $field }}: {{ toJson . }}
  {{- end }}
  {{- end }}
  {{- with .Values.dns }}
  {{- if or .stubDomains .upstreamServers (eq (toString .redirectKubeDNS) "false") }}
  dns: {{ toJson . }}
  {{- end }}
  {{- end }}
  {{- if eq (toString (.Values.networkPolicy | default dict).enabled) "false" }}
  networkPolicy: { enabled: false }
  {{- end }}
  workloads:
    image: {{ include "selvedge.edgeImage" . | quote }}
    strongswanImage: {{ include "selvedge.strongswanImage" . | quote }}
    edges: {{ .Values.agent.placement }}
    authorityHash: {{ include (print $.Template.BasePath "/cloud.yaml") . | regexFind "selvedge.io/hash: .*" | trimPrefix "selvedge.io/hash: " | trimAll "\"" | quote }}
    {{- $resources := dict "edge" .Values.agent.resources "cloudAgent" .Values.cloudAgent.resources }}
    {{- if $cluster.authorityNode }}{{ $_ := set $resources "connector" .Values.connector.resources }}{{ end }}
    resources: {{ toJson $resources }}
    {{- with .Values.rollout }}
    {{- $canary := dict }}
    {{- range $label, $value := .canary }}{{ if not (kindIs "invalid" $value) }}{{ $_ := set $canary $label (toString $value) }}{{ end }}{{ end }}
    {{- /* A server-side apply that empties a map turns it into null, which the CRD rejects. */}}
    rollout: {{ toJson (merge (omit . "canary") (ternary (dict) (dict "canary" $canary) (empty $canary))) }}
    {{- end }}
    {{- if or .Values.monitoring.metrics .Values.monitoring.podMonitor }}
    metrics: true
    {{- end }}
    {{- with .Values.cni }}{{ range $field, $path := dict "cniConfDir" .confDir "cniBinDir" .binDir }}{{ with $path }}
    {{ $field }}: {{ quote . }}
    {{- end }}{{ end }}{{ end }}
    {{- with .Values.image.pullSecrets }}
    imagePullSecrets: {{ toJson . }}
    {{- end }}
    {{- with .Values.nodeSettings }}
    nodeSettings: {{ toJson . }}
    {{- end }}
    {{- with .Values.agent.args }}
    arguments:
      {{- range $name, $value := . }}
      {{ $name | lower | replace "_" "-" }}: {{ toString $value | quote }}
      {{- end }}
    {{- end }}
