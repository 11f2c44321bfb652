apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: {{ .Release.Name }} }
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
spec:
  podSelector:
    matchLabels: { app: {{ .Release.Name }} }
  policyTypes: [Ingress]
  # An empty "from" admits every source, so an empty list of clients or scrapers omits its rule.
  ingress:
    - from:
        - podSelector:
            matchLabels: { app: {{ .Release.Name }} }
    {{- with .Values.networkPolicy.clients }}
    - ports: [{ port: 9092 }{{ with include "raftlog.registryPort" $ }}, { port: {{ . }} }{{ end }}]
      from: {{ toJson . }}
    {{- end }}
    {{- with .Values.networkPolicy.scrapers }}
    - ports: [{ port: 9644 }]
      from: {{ toJson . }}
    {{- end }}
    {{- if .Values.external.host }}
    - ports: [{ port: 9094 }]
    {{- end }}
{{- end }}
