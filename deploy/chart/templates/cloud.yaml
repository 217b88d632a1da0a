{{- $set := include "selvedge.daemonSet" . | fromYaml }}
{{- $pod := $set.spec.template.spec }}
{{- $node := first $pod.containers }}
{{- $_ := set (first $pod.initContainers) "image" (include "selvedge.strongswanImage" .) }}
{{- $_ = set $node "image" (include "selvedge.cloudImage" .) }}
{{- $_ = set $node "resources" .Values.connector.resources }}
{{- /* Lets the operator create the successor of its own pod while a release waits for its canaries. */}}
{{- $_ = set $node "lifecycle" (dict "preStop" (dict "sleep" (dict "seconds" 3))) }}

{{- /* Selects the Nodes only by name. This pod's token has the operator's permissions, so no label may bring it to another host. */}}
{{- $roles := $pod.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution }}
{{- $named := include "selvedge.authorityTerms" . | fromYamlArray }}
{{- $_ = set $roles "nodeSelectorTerms" $named }}

{{- $settings := printf
  "selvedge.log=%s selvedge.node.reconcile.interval=%s selvedge.node.authority.certificate-lifetime=%dd"
  (ternary "DEBUG" "INFO" (ge (int .Values.connector.logLevel) 4)) .Values.connector.syncPeriod (int .Values.operator.certValidityPeriod) }}
{{- $settings = printf "%s selvedge.node.authority.audit-retention=%dd" $settings (int .Values.cluster.auditRetentionDays) }}
{{- if or .Values.monitoring.metrics .Values.monitoring.podMonitor }}{{ $settings = print $settings " selvedge.node.metrics.cloud-port=7951" }}{{ end }}
{{- if .Values.console.viewers }}{{ $settings = print $settings " selvedge.node.authority.console-sockets=/run/selvedge/console" }}{{ end }}
{{- if not (include "selvedge.usesMcs" .) }}{{ $settings = print $settings " selvedge.node.authority.mcs=off" }}{{ end }}
{{- $env := $node.env }}
{{- if .Values.cluster.authorityNode }}
{{- /* In this profile, the pod never runs on a connector. */}}
{{- range $named }}
{{- $_ = set . "matchExpressions" (list (dict "key" "node-role.kubernetes.io/connector" "operator" "DoesNotExist")) }}
{{- end }}
{{- end }}
{{- $env = append $env (dict "name" "SELVEDGE_HOST_IP" "valueFrom" (dict "fieldRef" (dict "fieldPath" "status.hostIP"))) }}
{{- $settings = print $settings " selvedge.node.join-relay=on selvedge.node.authority.tokens.private-address=$(SELVEDGE_HOST_IP)" }}
{{- /* A further authority node joins with this token. */}}
{{- $token := dict "serviceAccountToken" (dict "path" "token" "audience" (print "selvedge.io/" .Values.cluster.name)) }}
{{- $_ = set $node "volumeMounts" (append $node.volumeMounts (dict "name" "token" "mountPath" "/var/run/secrets/selvedge")) }}
{{- $_ = set $pod "volumes" (append $pod.volumes (dict "name" "token" "projected" (dict "sources" (list $token)))) }}
{{- $env = append $env (dict "name" "SELVEDGE_SETTINGS" "value" $settings) }}
{{- /* Helm does not know the labels of this pod's Node, except for its role. */}}
{{- $role := dict (print "node-role.kubernetes.io/" (ternary "connector" "selvedge-authority" (empty .Values.cluster.authorityNode))) "" }}
{{- $selected := list }}
{{- range .Values.nodeSettings }}{{ if or (not .nodeSelector) (deepEqual .nodeSelector $role) }}{{ $selected = append $selected .settings }}{{ end }}{{ end }}
{{- with $selected }}{{ $env = append $env (dict "name" "SELVEDGE_NODE_SETTINGS" "value" (toJson .)) }}{{ end }}
{{- $env = concat $env (include "selvedge.apiServerEnv" . | fromYamlArray) }}
{{- if .Values.cluster.databaseSecret }}
{{- $database := include "selvedge.database" . | fromYaml }}
{{- $env = append $env $database.env }}
{{- $_ = set $node "volumeMounts" (append $node.volumeMounts $database.mount) }}
{{- $_ = set $pod "volumes" (append $pod.volumes $database.volume) }}
{{- $_ = set $pod "dnsPolicy" $database.dnsPolicy }}
{{- end }}
{{- $_ = set $node "env" $env }}

{{- /* The operator replaces pods with a different hash once the Fabric specifies this hash and this release's agent image.
Adding or removing an authority node does not restart the others. */}}
{{- $_ = set $set.spec.template.metadata "annotations" (dict "selvedge.io/hash" (omit $pod "affinity" | toJson | sha256sum | trunc 12)) }}
{{- $_ = set $set.metadata "annotations" (dict "selvedge.io/agents" (include "selvedge.edgeImage" .)) }}
{{ toYaml $set }}
---
# Prevents a drain or the descheduler from evicting the only authority, or a second one of several.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: cloud, namespace: selvedge }
spec:
  minAvailable: {{ sub (len $named) 1 | max 1 }}
  selector:
    matchLabels: { app.kubernetes.io/name: selvedge, app.kubernetes.io/component: cloud }
