{{/* Checks that involve several values. values.schema.json checks single values. */}}
{{- define "raftlog.validate" -}}
{{- $replicas := int .Values.replicas }}
{{- $seeds := int .Values.seeds }}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,49}$" .Release.Name) }}
  {{- fail (printf "The release name %s cannot name the Services. Use at most 50 letters, digits and hyphens, starting with a letter." .Release.Name) }}
{{- end }}
{{- if not .Values.image.repository }}
  {{- fail "image.repository is required. Push the RaftLog image to your registry, and set its name." }}
{{- end }}
{{- if and (gt $replicas 0) (lt $replicas $seeds) }}
  {{- fail (printf "replicas is %d, but must be at least seeds (%d). To stop the cluster, set 0." $replicas $seeds) }}
{{- end }}
{{- if and .Values.sasl.secret (not .Values.tls.secret) }}
  {{- fail "sasl.secret requires tls.secret, because the admin API accepts passwords only over TLS." }}
{{- end }}
{{- if .Values.external.host }}
  {{- if not .Values.sasl.secret }}
    {{- fail "external.host requires sasl.secret. Without authentication, any external client could read and delete all topics." }}
  {{- end }}
  {{- if and (eq .Values.external.type "LoadBalancer") (not (contains "{node.id}" .Values.external.host)) }}
    {{- fail (printf "external.host is %s, but must contain {node.id}, because each broker has its own load balancer." .Values.external.host) }}
  {{- end }}
  {{- if and (eq .Values.external.type "NodePort") (gt $replicas 10) }}
    {{- fail (printf "replicas is %d, but external.type NodePort supports at most 10 brokers. Use LoadBalancer." $replicas) }}
  {{- end }}
{{- end }}
{{- if hasKey .Values.config "listeners" }}
  {{- fail "config.listeners is managed by the chart. Remove it, and use the tls, sasl and external values." }}
{{- end }}
{{- range list "node.id" "node.rack" "node.dataDir" "cluster.seeds" "admin.address" "admin.port" "admin.tls" }}
  {{- $path := splitList "." . }}
  {{- if hasKey (get $.Values.config (first $path) | default dict) (last $path) }}
    {{- fail (printf "config.%s is managed by the chart. Remove it; values.yaml lists the supported values." .) }}
  {{- end }}
{{- end }}
{{- end }}
