{{- if .Values.console.viewers }}
{{- $pods := list }}
{{- range $index, $node := include "selvedge.authorityNodes" . | splitList "," }}
{{- $name := print "console" ($index | default "") }}
{{- $pods = append $pods (print $name "-0") }}
{{- $labels := dict "app.kubernetes.io/name" (print "selvedge-" $name) }}
# Gives viewers the read-only console. They may forward the ports of only these pods, which have their own
# network and relay to the console's sockets. The ports of the pod cloud would be those of its host.
# Each authority node has its own StatefulSet, so that a failed node does not block the update of the others.
apiVersion: apps/v1
kind: StatefulSet # for the fixed pod name in the Role
metadata: { name: {{ $name }}, namespace: selvedge }
spec:
  serviceName: console
  podManagementPolicy: Parallel # replaces a pod that never became ready
  selector:
    matchLabels: {{ toJson $labels }}
  template:
    metadata:
      labels: {{ toJson $labels }}
    spec:
      nodeName: {{ quote $node }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      tolerations: [{ operator: Exists }]
      imagePullSecrets: [{{ range $.Values.image.pullSecrets }}{ name: {{ quote . }} }, {{ end }}]
      containers:
      - name: relay
        image: {{ include "selvedge.cloudImage" $ | quote }}
        imagePullPolicy: IfNotPresent
        command: [/usr/lib/selvedge/java/bin/java, -Xmx16m, -XX:+UseSerialGC, -XX:TieredStopAtLevel=1, -XX:-UsePerfData,
          -cp, /usr/lib/selvedge/dist/cloud.jar, io.selvedge.console.ConsoleSocketProxy, /sockets]
        resources: { requests: { cpu: 5m, memory: 48Mi }, limits: { memory: 128Mi } }
        securityContext: # root, which owns the sockets
          { runAsUser: 0, runAsGroup: 0, readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] },
            seccompProfile: { type: RuntimeDefault }, seLinuxOptions: { type: spc_t } }
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts: [{ name: sockets, mountPath: /sockets, readOnly: true }]
      volumes: [{ name: sockets, hostPath: { path: /run/selvedge/console, type: DirectoryOrCreate } }]
---
{{- end }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: selvedge-console-viewer, namespace: selvedge }
rules:
- apiGroups: [""]
  resources: [pods]
  resourceNames: {{ toJson $pods }}
  verbs: [get]
- apiGroups: [""]
  resources: [pods/portforward]
  resourceNames: {{ toJson $pods }}
  verbs: [get, create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: selvedge-console-viewer, namespace: selvedge }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: selvedge-console-viewer }
subjects: {{ toJson .Values.console.viewers }}
{{- end }}
