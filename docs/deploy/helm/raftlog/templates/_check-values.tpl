{{/* Checks that involve several values. values.schema.json checks single values. */}}
{{- define "raftlog.checkValues" -}}
{{- $replicas := int .Values.replicas }}
{{- $seeds := int .Values.seeds }}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,49}$" (include "raftlog.name" .)) }}
  {{- fail (printf "%s cannot name the Services. Use a release name or fullnameOverride of at most 50 letters, digits and hyphens, starting with a letter." (include "raftlog.name" .)) }}
{{- end }}
{{- if not .Values.image.repository }}
  {{- fail "image.repository is required. Push the RaftLog image to your registry, and set its name." }}
{{- end }}
{{- if and (gt $replicas 0) (lt $replicas $seeds) }}
  {{- fail (printf "replicas is %d, but must be at least seeds (%d). To stop the cluster, set stopped=true." $replicas $seeds) }}
{{- end }}
{{- range .Values.drainedBrokers }}
  {{- if lt (int .) (max $replicas $seeds) }}
    {{- fail (printf "drainedBrokers contains %d, but the cluster keeps brokers 0 to %d. Lower replicas, or remove the id, for example with --set-json 'drainedBrokers=[]'." (int .) (sub (max $replicas $seeds) 1)) }}
  {{- end }}
{{- end }}
{{- if and (.Values.objectStore).keys (not (.Values.objectStore).secret) }}
  {{- fail "objectStore.keys requires objectStore.secret, the Secret that has these keys." }}
{{- end }}
{{- range $name, $listener := .Values.listeners }}
  {{- if and (eq $name "public") (not $.Values.external.host) }}
    {{- fail "listeners.public requires external.host, which enables that listener." }}
  {{- end }}
  {{- if has $name (list "external" "public") }}
    {{- if $listener.port }}{{ fail (printf "listeners.%s.port is managed by the chart. Remove it, or add a listener with another name." $name) }}{{ end }}
  {{- else if not $listener.port }}
    {{- fail (printf "listeners.%s.port is required for a new listener. The chart's own listeners are named external and public." $name) }}
  {{- end }}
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
  {{- fail "config.listeners is managed by the chart. Remove it, and use the tls, sasl, external and listeners values." }}
{{- end }}
{{- range list "node.id" "node.rack" "node.dataDir" "cluster.seeds" "cluster.listener.port" "admin.address" "admin.port" "admin.tls" }}
  {{- $path := splitList "." . }}
  {{- $section := $.Values.config }}
  {{- range initial $path }}{{ $section = ternary (get $section .) dict (kindIs "map" (get $section .)) }}{{ end }}
  {{- if hasKey $section (last $path) }}
    {{- fail (printf "config.%s is managed by the chart. Remove it; values.yaml lists the supported values." .) }}
  {{- end }}
  {{- $variable := printf "RAFTLOG__%s" (replace "." "__" . | upper) }}
  {{- range $.Values.extraEnv }}
    {{- if hasPrefix $variable (upper .name) }}
      {{- fail (printf "extraEnv sets %s, which is managed by the chart. Remove it." .name) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
