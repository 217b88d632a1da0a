{{- $layout := ternary "combined" "separate" (empty .Values.cluster.authorityNode) }}
{{- $nodes := include "selvedge.authorityNodes" . }}
{{- $secret := .Values.cluster.databaseSecret | default "" }}
{{- $database := include "selvedge.database" . | fromYaml }}
{{- /* The container reports a missing Secret, for which the kubelet would only wait. */}}
{{- range $database.volume.projected.sources }}{{ $_ := set .secret "optional" true }}{{ end }}
{{- if include "selvedge.usesHooks" . }}
{{- range $index, $node := splitList "," $nodes }}
---
# Tests the images and the database on an authority node. No other node runs the authority's image, and
# an operator that fails to start cannot roll itself back. Also stops an unsafe change of the authority
# nodes. Argo CD also runs this hook on the first sync, when no layout is recorded yet.
apiVersion: v1
kind: Pod
metadata:
  name: try-images{{ if $index }}-{{ $index }}{{ end }}
  namespace: selvedge
  labels: { app.kubernetes.io/name: selvedge-try-images }
  annotations: { helm.sh/hook: "{{ if $secret }}pre-install,{{ end }}pre-upgrade", helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded" }
spec:
  {{- include "selvedge.hookPlacement" (list $ $node) | nindent 2 }}
  hostNetwork: true
  restartPolicy: Never
  activeDeadlineSeconds: 280
  automountServiceAccountToken: false
  imagePullSecrets: [{{ range $.Values.image.pullSecrets }}{ name: {{ quote . }} }, {{ end }}]
  {{- if $secret }}
  dnsPolicy: {{ $database.dnsPolicy }}
  volumes: [{{ toJson $database.volume }}, { name: tmp, emptyDir: { medium: Memory } }]
  {{- end }}
  containers:
  {{- range $name, $try := dict
    "cloud" (list (include "selvedge.cloudImage" $) "test -e /usr/lib/selvedge/dist/cloud.jar && selvedge version")
    "strongswan" (list (include "selvedge.strongswanImage" $) "test -x /usr/lib/ipsec/charon-systemd") }}
  - name: {{ $name }}
    image: {{ first $try | quote }}
    imagePullPolicy: IfNotPresent
    command: [sh, -c, {{ last $try | quote }}]
    securityContext: {{ include "selvedge.restricted" $ }}
  {{- end }}
  {{- if $secret }}
  - name: database
    image: {{ include "selvedge.cloudImage" $ | quote }}
    imagePullPolicy: IfNotPresent
    command:
    - sh
    - -c
    - |
      need() { [ -e "$SELVEDGE_DATABASE/$2" ] || { echo "the Secret selvedge/$1 does not exist or has no key $2; see docs/how-to/high-availability.md" >&2; exit 1; }; }
      need {{ $secret }} uri
      {{ with $.Values.cluster.databaseCASecret }}need {{ . }} ca.crt{{ end }}
      exec selvedge authority check-database --fabric {{ $.Values.cluster.name }}
    env: [{{ toJson $database.env }}]
    volumeMounts: [{{ toJson $database.mount }}, { name: tmp, mountPath: /tmp }]
    terminationMessagePolicy: FallbackToLogsOnError
    securityContext: {{ include "selvedge.restricted" $ }}
  {{- end }}
  {{- if not $index }}
  - name: layout
    image: {{ include "selvedge.cloudImage" $ | quote }}
    imagePullPolicy: IfNotPresent
    command: [sh, -c, {{ $.Files.Get "operator/check-layout.sh" | quote }}]
    env:
    - { name: RESTORE, value: {{ $.Values.cluster.restoreNode | default "" | quote }} }
    {{- range $key, $value := dict "layout" $layout "nodes" $nodes "database" $secret }}
    - { name: {{ upper $key }}, value: {{ quote $value }} }
    - { name: OLD_{{ upper $key }}, valueFrom: { configMapKeyRef: { name: installed, key: {{ $key }}, optional: true } } }
    {{- end }}
    terminationMessagePolicy: FallbackToLogsOnError
    securityContext: {{ include "selvedge.restricted" $ }}
  {{- end }}
{{- end }}
{{- end }}
---
# Records the layout for the next upgrade. The uninstall pods do nothing while this ConfigMap exists.
apiVersion: v1
kind: ConfigMap
metadata: { name: installed, namespace: selvedge }
data: { release: {{ quote .Release.Name }}, layout: {{ $layout }}, nodes: {{ quote $nodes }}, database: {{ quote $secret }} }
