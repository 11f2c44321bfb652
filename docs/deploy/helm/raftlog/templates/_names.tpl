{{/* The name of the StatefulSet, and the prefix of all other names. */}}
{{- define "raftlog.name" -}}
{{ .Values.fullnameOverride | default .Release.Name }}
{{- end }}

{{/* The DNS domain of the pods. */}}
{{- define "raftlog.domain" -}}
{{ include "raftlog.name" . }}-brokers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The URL scheme of the admin endpoint. */}}
{{- define "raftlog.scheme" -}}
{{ if .Values.tls.secret }}https{{ else }}http{{ end }}
{{- end }}

{{- define "raftlog.imageTag" -}}
{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{/* The pods' service account; empty for the namespace's default. */}}
{{- define "raftlog.serviceAccount" -}}
{{- $account := .Values.serviceAccount | default dict -}}
{{ $account.name | default (ternary (include "raftlog.name" .) "" (eq true ($account.create | default false))) }}
{{- end }}

{{/* The number of pods to run. */}}
{{- define "raftlog.replicas" -}}
{{ if .Values.stopped }}0{{ else }}{{ int .Values.replicas }}{{ end }}
{{- end }}

{{/* The Secret in each folder of /run/secrets, as JSON. */}}
{{- define "raftlog.secrets" -}}
{{- $secrets := dict "raftlog" (.Values.clusterSecret | default (include "raftlog.name" .)) }}
{{- with .Values.tls.secret }}{{ $_ := set $secrets "tls" . }}{{ end }}
{{- with .Values.tls.clientCaSecret }}{{ $_ := set $secrets "client-ca" . }}{{ end }}
{{- with .Values.sasl.secret }}{{ $_ := set $secrets "sasl" . }}{{ end }}
{{- with (.Values.objectStore).secret }}{{ $_ := set $secrets "object-store" . }}{{ end }}
{{- if .inlineSecrets }}{{ $_ := set $secrets "inline" (print (include "raftlog.name" .) "-inline") }}{{ end }}
{{- toJson $secrets }}
{{- end }}
