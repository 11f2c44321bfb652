{{- include "raftlog.load" . }}
{{- $current := include "raftlog.configMapName" . }}
{{- $configs := dict $current (toYaml .config) }}
{{- /* Earlier ConfigMaps stay in the release, because Helm 3 cannot roll back to an object that exists outside it. */}}
{{- range $name, $live := omit .live.configMaps $current }}{{ $_ := set $configs $name (get $live.data "broker.yaml") }}{{ end }}
{{- range $name, $config := $configs }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{ include "raftlog.labels" $ }}
  # Pods still mount this configuration during the next rollout or rollback.
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false
    argocd.argoproj.io/compare-options: IgnoreExtraneous
immutable: true
data:
  {{- if eq $name $current }}
  broker.yaml: |
    {{- nindent 4 $config }}
  {{- else }}
  broker.yaml: {{ toJson $config }}
  {{- end }}
{{- end }}
