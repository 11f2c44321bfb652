{{- if .Values.podMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ .Release.Name }}
  labels: {{ toJson .Values.podMonitor.labels }}
spec:
  selector:
    matchLabels: { app: {{ .Release.Name }} }
  podMetricsEndpoints:
    - port: admin
      scheme: {{ include "raftlog.scheme" . }}
      # The alert rules expect one job per cluster, with a name that starts with "raftlog".
      relabelings:
        - { targetLabel: job, replacement: "raftlog/{{ .Release.Namespace }}/{{ .Release.Name }}" }
      {{- if .Values.tls.secret }}
      tlsConfig:
        serverName: {{ .Release.Name }}-0.{{ include "raftlog.domain" . }}
        ca:
          secret: { name: {{ quote .Values.tls.secret }}, key: ca.crt }
      {{- end }}
      {{- if .Values.sasl.secret }}
      authorization:
        credentials: { name: {{ quote .Values.sasl.secret }}, key: metrics.token }
      {{- end }}
{{- end }}
