{{- /*
After 'helm uninstall', a Job removes Selvedge's conditions and annotations from the Nodes. The
operator has lost its permissions by then, so it cannot write them again. The weights order these
hooks after the uninstall DaemonSet, so that a failure here does not prevent the cleanup of hosts.
*/}}
{{- if include "selvedge.usesHooks" . }}
{{- $hook := dict "helm.sh/hook" "post-delete" "helm.sh/hook-weight" "1" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded,hook-failed" }}
apiVersion: v1
kind: ServiceAccount
metadata: { name: clean-nodes, namespace: selvedge, annotations: {{ toJson $hook }} }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: selvedge-clean-nodes, annotations: {{ toJson $hook }} }
rules:
- { apiGroups: [""], resources: [nodes], verbs: [get, list] }
- { apiGroups: [""], resources: [nodes/status], verbs: [get, patch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: selvedge-clean-nodes, annotations: {{ toJson $hook }} }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: selvedge-clean-nodes }
subjects: [{ kind: ServiceAccount, name: clean-nodes, namespace: selvedge }]
---
apiVersion: batch/v1
kind: Job
metadata: { name: clean-nodes, namespace: selvedge, annotations: {{ merge (dict "helm.sh/hook-weight" "2") $hook | toJson }} }
spec:
  activeDeadlineSeconds: 180
  template:
    spec:
      {{- include "selvedge.hookPlacement" (list . (include "selvedge.authorityNode" .)) | nindent 6 }}
      hostNetwork: true
      restartPolicy: OnFailure
      serviceAccountName: clean-nodes
      imagePullSecrets: [{{ range .Values.image.pullSecrets }}{ name: {{ quote . }} }, {{ end }}]
      containers:
      - name: clean-nodes
        image: {{ include "selvedge.cloudImage" . | quote }}
        imagePullPolicy: IfNotPresent
        command: [selvedge, clean-nodes]
        env: {{ include "selvedge.apiServerEnv" . }}
        securityContext: {{ include "selvedge.restricted" $ }}
{{- end }}
