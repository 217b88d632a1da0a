{{- /*
After 'helm uninstall' a pod on each node takes Selvedge from its host, and is Ready then. It outlives the release, so a
node that is cut off does so when its kubelet is back. Its port keeps it from a node whose agent is still there.
*/}}
{{- $set := include "selvedge.daemonSet" . | fromYaml }}
{{- $pod := $set.spec.template.spec }}
{{- $node := first $pod.containers }}
{{- $image := include "selvedge.edgeImage" . }}
{{- $labels := dict "app.kubernetes.io/name" "selvedge-uninstall" }}
{{- $leave := merge (dict "name" "leave" "image" $image "command" (list "/usr/lib/selvedge/bin/leave")) (omit $node "ports" "readinessProbe" "env" "resources") }}
{{- $done := dict "name" "done" "image" $image "imagePullPolicy" "IfNotPresent" "ports" $node.ports
  "command" (list "bash" "-c" "trap exit TERM; sleep infinity & wait")
  "securityContext" (dict "readOnlyRootFilesystem" true "allowPrivilegeEscalation" false "capabilities" (dict "drop" (list "ALL"))) }}
{{- $terms := list }}
{{- range list "edge" "cloud-agent" "connector" "selvedge-authority" }}
{{- $terms = append $terms (dict "matchExpressions" (list (dict "key" (print "node-role.kubernetes.io/" .) "operator" "Exists"))) }}
{{- end }}
{{- $_ := set $pod.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution "nodeSelectorTerms" $terms }}
{{- $_ = set $pod "initContainers" (list $leave) }}
{{- $_ = set $pod "containers" (list $done) }}
{{- $_ = set $pod "automountServiceAccountToken" false }}
{{- $_ = unset $pod "serviceAccountName" }}
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: uninstall
  namespace: selvedge
  annotations: { helm.sh/hook: post-delete, helm.sh/hook-delete-policy: before-hook-creation }
spec:
  selector: { matchLabels: {{ toJson $labels }} }
  template:
    metadata: { labels: {{ toJson $labels }} }
    spec: {{- toYaml $pod | nindent 6 }}
---
# One that a former release left would undo this one: Helm deletes it for this namesake, which runs nowhere and goes too.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: uninstall
  namespace: selvedge
  annotations: { helm.sh/hook: pre-install, helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded" }
spec:
  selector: { matchLabels: {{ toJson $labels }} }
  template:
    metadata: { labels: {{ toJson $labels }} }
    spec:
      nodeSelector: { selvedge.io/nowhere: "" }
      containers: [{ name: none, image: {{ quote $image }} }]
