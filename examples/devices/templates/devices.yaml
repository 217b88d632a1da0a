{{- range $device := .Values.devices }}
{{- $labels := dict "selvedge.io/device" .name | toJson }}
{{- $ports := list }}
{{- $probe := 0 }}
{{- range .ports }}
  {{- $parts := printf "%v/TCP" . | splitList "/" }}
  {{- $port := dict "port" (first $parts | int) "protocol" (index $parts 1) }}
  {{- $ports = append $ports $port }}
  {{- if and (not $probe) (eq $port.protocol "TCP") }}{{ $probe = $port.port }}{{ end }}
{{- end }}
---
# One gateway pod on each edge of the site. The pods of a DaemonSet are not evicted during an outage.
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: {{ quote .name }} }
spec:
  selector: { matchLabels: {{ $labels }} }
  template:
    metadata: { labels: {{ $labels }} }
    spec:
      nodeSelector: { selvedge.io/site: {{ quote .site }} }
      tolerations: [{ key: node-role.kubernetes.io/edge, operator: Exists }]
      automountServiceAccountToken: false
      imagePullSecrets: {{ toJson $.Values.imagePullSecrets }}
      terminationGracePeriodSeconds: 1
      initContainers:
      # Changes only the pod's network namespace. Enabling forwarding needs a privileged container.
      - name: translate
        image: {{ quote $.Values.image }}
        imagePullPolicy: IfNotPresent
        securityContext: { privileged: true, runAsUser: 0 }
        command:
        - sh
        - -ec
        - |
          nft 'flush ruleset
          table ip lan {
            chain prerouting {
              type nat hook prerouting priority dstnat
              {{- range $ports }}
              {{ lower .protocol }} dport {{ .port }} dnat to {{ $device.address }}
              {{- end }}
            }
            chain forward { type filter hook forward priority filter; policy drop; ct status dnat accept; }
            chain postrouting { type nat hook postrouting priority srcnat; masquerade; }
          }'
          echo 1 >/proc/sys/net/ipv4/ip_forward
      containers:
      - name: idle
        image: {{ quote $.Values.image }}
        imagePullPolicy: IfNotPresent
        command: [sleep, infinity]
        securityContext: { runAsUser: 65534, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
        {{- if $probe }}
        readinessProbe: { tcpSocket: { port: {{ $probe }} } }
        {{- end }}
---
apiVersion: v1
kind: Service
metadata: { name: {{ quote .name }} }
spec:
  selector: {{ $labels }}
  ipFamilies: [IPv4]
  ports:
  {{- range $ports }}
  - { name: {{ lower .protocol }}-{{ .port }}, port: {{ .port }}, protocol: {{ .protocol }} }
  {{- end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: {{ quote .name }} }
spec:
  podSelector: { matchLabels: {{ $labels }} }
  policyTypes: [Ingress, Egress]
  ingress: [{ from: {{ toJson .clients }}, ports: {{ toJson $ports }} }]
  egress: [{ to: [{ ipBlock: { cidr: {{ .address }}/32 } }], ports: {{ toJson $ports }} }]
{{- end }}
