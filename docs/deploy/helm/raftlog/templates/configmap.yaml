{{- include "raftlog.validate" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
data:
  broker.yaml: |
    {{- include "raftlog.config" . | nindent 4 }}
