{{- with .Values.cluster.initToken }}
# The connector reads this Secret through the API server, so a new token needs no restart.
apiVersion: v1
kind: Secret
metadata: { name: cluster-token, namespace: selvedge }
data:
  token: {{ trim . | b64enc | quote }}
{{- end }}
