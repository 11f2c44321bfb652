{{/*
Sets .config to broker.yaml, and .inlineSecrets to the credentials that were moved out of it.
The configuration must not depend on replicas or on a credential, or changing those would restart every broker.
*/}}
{{- define "raftlog.loadConfig" -}}
{{- $config := include "raftlog.baseConfig" . | fromYaml }}
{{- $overrides := deepCopy .Values.config }}
{{- include "raftlog.dropEmpty" (list $overrides $config) }}
{{- $config = mergeOverwrite $config $overrides }}
{{- if eq (toString .Values.holdFormatLevel) "false" }}{{ $_ := unset $config.cluster "holdFormatLevel" }}{{ end }}
{{- $_ := set . "config" $config }}
{{- include "raftlog.loadListeners" . }}
{{- $secrets := dict }}
{{- range $setting := list "tiering.accessKey" "tiering.secretKey" "security.administrator.password" }}
  {{- $key := splitList "." $setting | last }}
  {{- $section := $config }}
  {{- range splitList "." $setting | initial }}
    {{- $section = ternary (get $section .) dict (kindIs "map" (get $section .)) }}
  {{- end }}
  {{- with get $section $key }}
    {{- if not (kindIs "string" .) }}
      {{- fail (printf "config.%s must be a string. Quote it, or use --set-string." $setting) }}
    {{- end }}
    {{- if get $section (print $key "File") }}
      {{- fail (printf "config.%s conflicts with %sFile, which is set by config, sasl.secret or objectStore.keys. Remove one of them." $setting $setting) }}
    {{- end }}
    {{- $_ := set $secrets $setting . }}
    {{- $_ := set $section (print $key "File") (print "/run/secrets/inline/" $setting) }}
  {{- end }}
  {{- $_ := unset $section $key }}
{{- end }}
{{- $_ := set . "inlineSecrets" $secrets }}
{{- end }}

{{/* (list OVERRIDES BASE): removes nulls, and empty strings in place of a section. A merge would replace BASE's keys with them. */}}
{{- define "raftlog.dropEmpty" -}}
{{- $overrides := first . }}
{{- $base := last . }}
{{- range $key, $value := $overrides }}
  {{- $hasSection := kindIs "map" (get $base $key) }}
  {{- if kindIs "map" $value }}
    {{- include "raftlog.dropEmpty" (list $value (ternary (get $base $key) dict $hasSection)) }}
  {{- else if or (kindIs "invalid" $value) (and $hasSection (eq (toString $value) "")) }}
    {{- $_ := unset $overrides $key }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "raftlog.configMapName" -}}
{{ include "raftlog.name" . }}-config-{{ toYaml .config | sha256sum | trunc 10 }}
{{- end }}

{{- define "raftlog.keyPair" -}}
certificate: /run/secrets/tls/tls.crt, key: /run/secrets/tls/tls.key
{{- end }}

{{- define "raftlog.baseConfig" -}}
{{- $name := include "raftlog.name" . }}
{{- $keyPair := include "raftlog.keyPair" . }}
node:
  dataDir: /var/lib/raftlog/data
cluster:
  secretFile: /run/secrets/raftlog/cluster.secret
  holdFormatLevel: true
  listener:
    address: "::"
    advertised: "{{ $name }}-{node.id}.{{ $name }}-brokers:9093"
    {{- if .Values.tls.secret }}
    tls: { {{ $keyPair }}, ca: /run/secrets/tls/ca.crt }
    {{- end }}
  seeds:
    {{- range until (int .Values.seeds) }}
    - { id: {{ . }}, address: "{{ $name }}-{{ . }}.{{ $name }}-brokers:9093" }
    {{- end }}
admin:
  address: "::"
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
{{- /* For an empty section, Helm has discarded these defaults of values.yaml. */}}
{{- if not (kindIs "map" .Values.config.topicDefaults) }}
topicDefaults: { default.replication.factor: 3, min.insync.replicas: 2 }
{{- end }}
{{- with (.Values.objectStore).keys }}
tiering:
  {{- range $setting, $key := . }}
  {{ $setting }}File: /run/secrets/object-store/{{ $key }}
  {{- end }}
{{- end }}
{{- end }}
