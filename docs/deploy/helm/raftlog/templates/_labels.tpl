{{/* The labels that identify the brokers of this release. */}}
{{- define "raftlog.standardLabels" -}}
{{ dict "app.kubernetes.io/name" .Chart.Name "app.kubernetes.io/instance" .Release.Name "app.kubernetes.io/component" "broker" | toJson }}
{{- end }}

{{/* The labels of every object except the pods, which a new chart version alone must not restart. */}}
{{- define "raftlog.labels" -}}
{{- $version := include "raftlog.imageTag" . | splitList "@" | first | trunc 63 | trimAll "-_." -}}
{{ include "raftlog.standardLabels" . | fromJson | merge (dict
  "app.kubernetes.io/version" $version
  "app.kubernetes.io/managed-by" .Release.Service
  "helm.sh/chart" (printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_")) | toJson }}
{{- end }}

{{/* (list ROOT OBJECT): not empty if the object has the standard labels. */}}
{{- define "raftlog.hasStandardLabels" -}}
{{- $labels := (last .).metadata.labels | default dict }}
{{- $result := "true" }}
{{- range $key, $value := include "raftlog.standardLabels" (first .) | fromJson }}
  {{- if ne (get $labels $key) $value }}{{ $result = "" }}{{ end }}
{{- end }}
{{- $result }}
{{- end }}
