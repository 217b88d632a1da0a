{{- if .Values.backup.schedule }}
{{- if not .Values.backup.volume }}{{ fail "backup.schedule needs backup.volume, such as { persistentVolumeClaim: { claimName: backups } }" }}{{ end }}
# Runs 'selvedge backup', which finds the active authority and executes a command in its pod.
apiVersion: v1
kind: ServiceAccount
metadata: { name: backup, namespace: selvedge }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: selvedge-backup, namespace: selvedge }
rules:
- { apiGroups: [""], resources: [pods], verbs: [list] }
- { apiGroups: [""], resources: [pods/exec], verbs: [get, create] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: selvedge-backup, namespace: selvedge }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: selvedge-backup }
subjects: [{ kind: ServiceAccount, name: backup, namespace: selvedge }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: selvedge-backup }
rules: [{ apiGroups: [selvedge.io], resources: [fabrics], verbs: [list] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: selvedge-backup }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: selvedge-backup }
subjects: [{ kind: ServiceAccount, name: backup, namespace: selvedge }]
---
apiVersion: batch/v1
kind: CronJob
metadata: { name: backup, namespace: selvedge }
spec:
  schedule: {{ quote .Values.backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      activeDeadlineSeconds: 1800 # a pod on a lost Node must not block later backups
      template:
        spec:
          # The token and the files give control of the fabric, so the pod runs only on authority nodes.
          affinity:
            nodeAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                nodeSelectorTerms: {{ include "selvedge.authorityTerms" . | fromYamlArray | toJson }}
          tolerations:
          - { operator: Exists, effect: NoSchedule }
          - { key: CriticalAddonsOnly, operator: Exists }
          - { key: node.kubernetes.io/unreachable, value: never } # matches no taint, and replaces the default toleration
          hostNetwork: true
          restartPolicy: Never
          serviceAccountName: backup
          securityContext: { fsGroup: 65532, fsGroupChangePolicy: OnRootMismatch }
          imagePullSecrets: [{{ range .Values.image.pullSecrets }}{ name: {{ quote . }} }, {{ end }}]
          containers:
          - name: backup
            image: {{ include "selvedge.cloudImage" . | quote }}
            imagePullPolicy: IfNotPresent
            # Older backups are deleted only after a success. The names sort by time.
            command:
            - bash
            - -ec
            - |
              cd /backups
              rm -f ."$1"-2*Z.tar*.partial
              TZ=UTC printf -v file '%s-%(%Y%m%dT%H%M%SZ)T.tar' "$1"
              selvedge backup "$file"
              all=("$1"-????????T??????Z.tar)
              for ((i = 0; i < ${#all[@]} - $2; i++)); do rm -v "${all[i]}"; done
            - backup
            - {{ quote .Values.cluster.name }}
            - {{ int .Values.backup.keep | quote }}
            env: {{ include "selvedge.apiServerEnv" . }}
            resources: { requests: { cpu: 50m, memory: 128Mi } }
            securityContext: {{ include "selvedge.restricted" . }}
            terminationMessagePolicy: FallbackToLogsOnError
            volumeMounts: [{ name: backups, mountPath: /backups }]
          volumes: [{{ merge (dict "name" "backups") .Values.backup.volume | toJson }}]
{{- end }}
