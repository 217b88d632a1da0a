{{- range $value, $kind := dict "podMonitor" "PodMonitor" "rules" "PrometheusRule" }}
{{- if and (get $.Values.monitoring $value) (not ($.Capabilities.APIVersions.Has (print "monitoring.coreos.com/v1/" $kind))) }}
{{- fail (printf "monitoring.%s needs the Prometheus Operator, but the cluster has no %s CRD; install the operator, or set monitoring.metrics=true for a plain Prometheus (with 'helm template', add --api-versions monitoring.coreos.com/v1/%s)" $value $kind $kind) }}
{{- end }}
{{- end }}
{{- if .Values.monitoring.rules }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: { name: selvedge, namespace: selvedge, labels: {{ .Values.monitoring.labels | default dict | toJson }} }
spec: {{- .Files.Get "monitoring/alerts.yaml" | fromYaml | toYaml | nindent 2 }}
{{- end }}
{{- if .Values.monitoring.dashboard }}
---
apiVersion: v1
kind: ConfigMap
metadata: { name: dashboard, namespace: selvedge, labels: { grafana_dashboard: "1" } }
data: {{- (.Files.Glob "monitoring/dashboard.json").AsConfig | nindent 2 }}
{{- end }}
{{- if .Values.monitoring.podMonitor }}
---
# A pod's own IP address is that of its host, which can be public or behind NAT. Prometheus therefore
# scrapes the address in the pod network that the operator records on each Node.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: { name: selvedge, namespace: selvedge, labels: {{ .Values.monitoring.labels | default dict | toJson }} }
spec:
  selector: { matchLabels: { app.kubernetes.io/name: selvedge } }
  attachMetadata: { node: true }
  # These limits bound a scrape of a stolen edge, and leave room for a connector with 10,000 tunnels.
  sampleLimit: 200000
  labelLimit: 64
  labelNameLengthLimit: 128
  labelValueLengthLimit: 1024
  podMetricsEndpoints:
  - port: ike # selects one target for each pod; the address is replaced below
    path: /metrics
    followRedirects: false # the response of an edge is not trusted
    relabelings:
    - { action: keep, sourceLabels: [__meta_kubernetes_node_annotation_selvedge_io_metrics_address], regex: .+ }
    - { action: replace, sourceLabels: [__meta_kubernetes_node_annotation_selvedge_io_metrics_address], targetLabel: __address__, replacement: "${1}:7951" }
    - { action: replace, sourceLabels: [__meta_kubernetes_pod_node_name], targetLabel: instance }
    - { action: replace, targetLabel: job, replacement: selvedge }
    - { action: replace, sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_component], targetLabel: component }
    - { action: labeldrop, regex: pod } # a node's series continue when its pod is replaced
    metricRelabelings: # an edge must not suppress the alerts of other nodes
    - { action: drop, sourceLabels: [component, __name__], regex: edge;selvedge_(problem|node_unhealthy) }
{{- end }}
