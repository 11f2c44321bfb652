{{- include "raftlog.load" . }}
{{- $name := include "raftlog.name" . }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{ include "raftlog.labels" $ }}
spec:
  maxUnavailable: 1
  selector: { matchLabels: {{ include "raftlog.standardLabels" . }} }
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  labels: {{ include "raftlog.labels" $ }}
spec:
  podSelector: { matchLabels: {{ include "raftlog.standardLabels" . }} }
  policyTypes: [Ingress]
  # An empty "from" admits every source, so an empty list of clients or scrapers omits its rule.
  ingress:
    - from:
        - podSelector: { matchLabels: {{ include "raftlog.standardLabels" . }} }
    {{- with .Values.networkPolicy.clients }}
    - ports:
        {{- range $.clientPorts }}
        - port: {{ .port }}
        {{- end }}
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
