{{- if .Values.admission }}
{{ .Files.Get "admission/clusters.yaml" }}
---
{{ .Files.Get "admission/nodes.yaml" }}
---
{{ .Files.Get "admission/imports.yaml" }}
{{- range (.Files.Get "admission/ranges.yaml" | fromYaml).items }}
---
{{ toYaml . }}
{{- end }}
{{- end }}
