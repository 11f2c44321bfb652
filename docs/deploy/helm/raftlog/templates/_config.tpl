{{/* The DNS domain of the pods. */}}
{{- define "raftlog.domain" -}}
{{ .Release.Name }}-brokers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The URL scheme of the admin endpoint. */}}
{{- define "raftlog.scheme" -}}
{{ if .Values.tls.secret }}https{{ else }}http{{ end }}
{{- end }}

{{/* The schema registry's port; empty if the registry is disabled. */}}
{{- define "raftlog.registryPort" -}}
{{ with (.Values.config.schemaRegistry | default dict).port }}{{ int . }}{{ end }}
{{- end }}

{{/* broker.yaml. It must not depend on replicas, or scaling would restart every broker. */}}
{{- define "raftlog.config" -}}
{{ mergeOverwrite (include "raftlog.baseConfig" . | fromYaml) .Values.config | toYaml }}
{{- end }}

{{- define "raftlog.baseConfig" -}}
{{- $name := .Release.Name }}
{{- $keyPair := "certificate: /run/secrets/tls/tls.crt, key: /run/secrets/tls/tls.key" }}
node:
  dataDir: /var/lib/raftlog/data
cluster:
  secretFile: /run/secrets/raftlog/cluster.secret
  listener:
    address: 0.0.0.0
    advertised: "{{ $name }}-{node.id}.{{ $name }}-brokers:9093"
    {{- if .Values.tls.secret }}
    tls: { {{ $keyPair }}, ca: /run/secrets/tls/ca.crt }
    {{- end }}
  seeds:
    {{- range until (int .Values.seeds) }}
    - { id: {{ . }}, address: "{{ $name }}-{{ . }}.{{ $name }}-brokers:9093" }
    {{- end }}
listeners:
  # For clients inside Kubernetes. "external" is the broker's default listener name, as in kubernetes.yaml.
  - name: external
    address: 0.0.0.0
    port: 9092
    advertised: "{{ $name }}-{node.id}.{{ include "raftlog.domain" . }}:9092"
    {{- if .Values.tls.secret }}
    security: {{ if .Values.sasl.secret }}saslTls{{ else }}tls{{ end }}
    tls: { {{ $keyPair }} }
    {{- end }}
  {{- if .Values.external.host }}
  - name: public
    address: 0.0.0.0
    port: 9094
    {{- if eq .Values.external.type "NodePort" }}
    advertised: "{{ .Values.external.host }}:{{ div .Values.external.firstNodePort 10 }}{node.id}"
    {{- else }}
    advertised: "{{ .Values.external.host }}:9094"
    {{- end }}
    security: saslTls
    tls: { {{ $keyPair }} }
  {{- end }}
admin:
  address: 0.0.0.0
  port: 9644
  {{- if .Values.tls.secret }}
  tls: { {{ $keyPair }} }
  {{- end }}
  {{- if .Values.sasl.secret }}
  tokenFile: /run/secrets/sasl/metrics.token
  {{- else }}
  insecure: true
  anonymousLoopback: true
  {{- end }}
{{- if .Values.sasl.secret }}
security:
  administrator: { name: admin, passwordFile: /run/secrets/sasl/admin.password }
  authorizer: acl
{{- end }}
{{- end }}
