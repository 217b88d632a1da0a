{{- $files := list "rbac/cloud.yaml" "rbac/cluster-tokens.yaml" "rbac/enrollment.yaml" "operator/rbac.yaml" }}
{{- if include "selvedge.writesGlobalServices" . }}{{ $files = append $files "rbac/imports.yaml" }}{{ end }}
{{- if include "selvedge.usesMcs" . }}{{ $files = append $files "rbac/service-exports.yaml" }}{{ end }}
{{- if and (eq .Values.cluster.cniType "calico") .Values.operator.autoKeepIPPools }}{{ $files = append $files "operator/calico.yaml" }}{{ end }}
{{- range $files }}
---
{{ $.Files.Get . }}
{{- end }}
