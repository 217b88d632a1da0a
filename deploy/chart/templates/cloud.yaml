{{- $set := include "selvedge.daemonSet" . | fromYaml }}
{{- $pod := $set.spec.template.spec }}
{{- $node := first $pod.containers }}
{{- $_ := set (first $pod.initContainers) "image" (include "selvedge.strongswanImage" .) }}
{{- $_ = set $node "image" (include "selvedge.cloudImage" .) }}
{{- $_ = set $node "resources" .Values.connector.resources }}

{{- /* Selects the Node by name: a FabEdge connector has the same label and uses the same ports. */}}
{{- $roles := $pod.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution }}
{{- $named := dict "matchFields" (list (dict "key" "metadata.name" "operator" "In" "values" (list .Values.cluster.connectorNode))) }}
{{- $_ = set $roles "nodeSelectorTerms" (prepend (rest $roles.nodeSelectorTerms) $named) }}

{{- $env := append $node.env (dict "name" "SELVEDGE_SETTINGS" "value" (printf
  "selvedge.log=%s selvedge.node.reconcile.interval=%s selvedge.node.authority.certificate-lifetime=%dd"
  (ternary "DEBUG" "INFO" (ge (int .Values.connector.logLevel) 4)) .Values.connector.syncPeriod (int .Values.operator.certValidityPeriod))) }}
{{- $env = concat $env (include "selvedge.apiServerEnv" . | fromYamlArray) }}
{{- $_ = set $node "env" $env }}

{{- /* The operator replaces pods with a different hash once the Fabric specifies this release's agent image. */}}
{{- $_ = set $set.spec.template.metadata "annotations" (dict "selvedge.io/hash" (toJson $pod | sha256sum | trunc 12)) }}
{{- $_ = set $set.metadata "annotations" (dict "selvedge.io/agents" (include "selvedge.edgeImage" .)) }}
{{ toYaml $set }}
---
# Prevents a drain or the descheduler from evicting the only connector.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: cloud, namespace: selvedge }
spec:
  minAvailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: selvedge, app.kubernetes.io/component: cloud }
