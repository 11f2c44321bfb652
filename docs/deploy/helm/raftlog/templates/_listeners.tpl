{{/*
Sets .config.listeners, and .clientPorts to the { name, port } of each endpoint for clients inside Kubernetes.
The first listener is named "external", which is the broker's default name, as in kubernetes.yaml.
*/}}
{{- define "raftlog.loadListeners" -}}
{{- $overrides := .Values.listeners | default dict }}
{{- $external := .Values.external }}
{{- $names := concat (list "external") (ternary (list "public") list (not (empty $external.host))) (keys $overrides | sortAlpha) | uniq }}
{{- $listeners := list }}
{{- $ports := list }}
{{- range $name := $names }}
  {{- $override := get $overrides $name | default dict | deepCopy }}
  {{- $port := get (dict "external" 9092 "public" 9094) $name | default $override.port | int }}
  {{- $advertised := printf "%s-{node.id}.%s:%d" (include "raftlog.name" $) (include "raftlog.domain" $) $port }}
  {{- if ne $name "public" }}
    {{- $ports = append $ports (dict "name" (ternary "kafka" $name (eq $name "external")) "port" $port) }}
  {{- else if eq $external.type "NodePort" }}
    {{- $advertised = printf "%s:%d{node.id}" $external.host (div $external.firstNodePort 10) }}
  {{- else }}
    {{- $advertised = printf "%s:%d" $external.host $port }}
  {{- end }}
  {{- $listener := dict "name" $name "address" "::" "port" $port "advertised" $advertised }}
  {{- if $.Values.tls.secret }}{{ $_ := set $listener "security" (ternary "tls" "saslTls" (empty $.Values.sasl.secret)) }}{{ end }}
  {{- $listener = mergeOverwrite $listener $override }}
  {{- if has $listener.security (list "tls" "saslTls") }}
    {{- $tls := $listener.tls | default dict }}
    {{- if and $.Values.tls.secret (not $tls.certificate) }}
      {{- $tls = merge $tls (printf "{ %s }" (include "raftlog.keyPair" $) | fromYaml) }}
    {{- end }}
    {{- if and $.Values.tls.clientCaSecret (ne ($tls.clientAuth | default "none") "none") }}
      {{- $tls = merge $tls (dict "ca" "/run/secrets/client-ca/ca.crt") }}
    {{- end }}
    {{- $_ := set $listener "tls" $tls }}
  {{- end }}
  {{- $listeners = append $listeners $listener }}
{{- end }}
{{- with (.Values.config.schemaRegistry | default dict).port }}{{ $ports = append $ports (dict "name" "schema-registry" "port" (int .)) }}{{ end }}
{{- $_ := set .config "listeners" $listeners }}
{{- $_ := set . "clientPorts" $ports }}
{{- end }}
