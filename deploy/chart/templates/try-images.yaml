# Tests the images before an upgrade. No other node runs the connector's image, and a connector
# that fails to start cannot roll itself back.
apiVersion: v1
kind: Pod
metadata:
  name: try-images
  namespace: selvedge
  annotations: { helm.sh/hook: pre-upgrade, helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded" }
spec:
  nodeName: {{ quote .Values.cluster.connectorNode }}
  hostNetwork: true
  restartPolicy: Never
  activeDeadlineSeconds: 280
  automountServiceAccountToken: false
  tolerations: [{ operator: Exists }]
  imagePullSecrets: [{{ range .Values.image.pullSecrets }}{ name: {{ quote . }} }, {{ end }}]
  containers:
  {{- range $name, $try := dict
    "cloud" (list (include "selvedge.cloudImage" .) "test -e /usr/lib/selvedge/dist/cloud.jar && selvedge version")
    "strongswan" (list (include "selvedge.strongswanImage" .) "test -x /usr/lib/ipsec/charon-systemd") }}
  - name: {{ $name }}
    image: {{ first $try | quote }}
    imagePullPolicy: IfNotPresent
    command: [sh, -c, {{ last $try | quote }}]
    securityContext: { readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
  {{- end }}
