{{- $layout := ternary "combined" "separate" (empty .Values.cluster.authorityNode) }}
{{- if include "selvedge.usesHooks" . }}
# Tests the images before an upgrade. No other node runs the authority's image, and an operator
# that fails to start cannot roll itself back. Also stops an upgrade that would move the authority to
# or from a connector. Argo CD also runs this hook on the first sync, when no layout is recorded yet.
apiVersion: v1
kind: Pod
metadata:
  name: try-images
  namespace: selvedge
  annotations: { helm.sh/hook: pre-upgrade, helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded" }
spec:
  nodeName: {{ include "selvedge.authorityNode" . | quote }}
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
    securityContext: {{ include "selvedge.restricted" $ }}
  {{- end }}
  - name: layout
    image: {{ include "selvedge.cloudImage" . | quote }}
    imagePullPolicy: IfNotPresent
    command: [sh, -c, '[ "${INSTALLED:-$DESIRED}" = "$DESIRED" ] || { echo "an upgrade cannot set or clear cluster.authorityNode; see docs/how-to/install.md" >&2; exit 1; }']
    env:
    - { name: DESIRED, value: {{ $layout }} }
    - { name: INSTALLED, valueFrom: { configMapKeyRef: { name: installed, key: layout, optional: true } } }
    terminationMessagePolicy: FallbackToLogsOnError
    securityContext: {{ include "selvedge.restricted" . }}
{{- end }}
---
# Records the layout for the next upgrade. The uninstall pods do nothing while this ConfigMap exists.
apiVersion: v1
kind: ConfigMap
metadata: { name: installed, namespace: selvedge }
data: { release: {{ quote .Release.Name }}, layout: {{ $layout }} }
