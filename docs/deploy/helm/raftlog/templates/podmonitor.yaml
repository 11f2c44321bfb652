{{- include "raftlog.load" . }}
{{- $name := include "raftlog.name" . }}
{{- if .Values.podMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}
  labels: {{ merge (dict) (.Values.podMonitor.labels | default dict) (include "raftlog.labels" . | fromJson) | toJson }}
spec:
  selector: { matchLabels: {{ include "raftlog.standardLabels" . }} }
  podMetricsEndpoints:
    - port: admin
      scheme: {{ include "raftlog.scheme" . }}
      # With this job name, the alert rules also know a broker that was never scraped.
      relabelings:
        - { targetLabel: job, replacement: "raftlog/{{ .Release.Namespace }}/{{ $name }}" }
      {{- if .Values.tls.secret }}
      tlsConfig:
        serverName: {{ $name }}-0.{{ include "raftlog.domain" . }}
        ca:
          secret: { name: {{ quote .Values.tls.secret }}, key: ca.crt }
      {{- end }}
      {{- if .Values.sasl.secret }}
      authorization:
        credentials: { name: {{ quote .Values.sasl.secret }}, key: metrics.token }
      {{- end }}
{{- end }}
