{{/*
Sets .live to the installation's current state. Without access to the cluster, as in "helm template", it is empty.
  set         the StatefulSet
  pods        its pods, which outlive "kubectl delete --cascade=orphan"
  brokers     the number of broker ids in use, whether the brokers run or not
  claims      the uid of each broker's claim, by id
  configMaps  the release's broker configurations, by name
  revisions   the { config, secrets, running } of the pod template and of each pod
*/}}
{{- define "raftlog.loadLive" -}}
{{- $name := include "raftlog.name" . }}
{{- $namespace := .Release.Namespace }}
{{- $set := lookup "apps/v1" "StatefulSet" $namespace $name }}
{{- $replicas := dig "spec" "replicas" 0 $set | int }}

{{- $claims := dict }}
{{- range (lookup "v1" "PersistentVolumeClaim" $namespace "").items }}
  {{- if and (regexMatch (printf "^data-%s-[0-9]+$" $name) .metadata.name) (not .metadata.deletionTimestamp) }}
    {{- $_ := set $claims (splitList "-" .metadata.name | last) .metadata.uid }}
  {{- end }}
{{- end }}
{{- /* Ids have few gaps. A claim with a much higher number, such as a date, is not a broker's. */}}
{{- $brokers := max $replicas (dig "metadata" "annotations" "raftlog/brokers" 0 $set) }}
{{- range until (add $brokers (len $claims) .Values.seeds | int) }}
  {{- if hasKey $claims (toString .) }}{{ $brokers = max $brokers (add1 .) }}{{ end }}
{{- end }}

{{- $configMaps := dict }}
{{- range (lookup "v1" "ConfigMap" $namespace "").items }}
  {{- if and (regexMatch (printf "^%s-config-[0-9a-f]{10}$" $name) .metadata.name) (dig "data" "broker.yaml" "" .)
    (eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" .) $.Release.Name) }}
    {{- $_ := set $configMaps .metadata.name . }}
  {{- end }}
{{- end }}

{{- $pods := list }}
{{- $revisions := list }}
{{- with $set }}{{ $revisions = list (dict "volumes" .spec.template.spec.volumes "running" (gt $replicas 0)) }}{{ end }}
{{- range until (int $brokers) }}
  {{- with lookup "v1" "Pod" $namespace (printf "%s-%d" $name .) }}
    {{- $pods = append $pods . }}
    {{- $revisions = append $revisions (dict "volumes" .spec.volumes "running" true) }}
  {{- end }}
{{- end }}
{{- range $revision := $revisions }}
  {{- $_ := merge $revision (dict "config" dict "secrets" dict) }}
  {{- range .volumes }}
    {{- if eq .name "configuration" }}
      {{- $_ := set $revision "config" (dig (dig "configMap" "name" "" .) "data" "broker.yaml" "{}" $configMaps | fromYaml) }}
    {{- else if and .secret (hasPrefix "secret-" .name) }}
      {{- $_ := set $revision.secrets (trimPrefix "secret-" .name) .secret.secretName }}
    {{- end }}
  {{- end }}
{{- end }}
{{- $_ := set . "live" (dict "set" $set "pods" $pods "brokers" $brokers "claims" $claims "configMaps" $configMaps "revisions" $revisions) }}
{{- end }}

{{/* The number of brokers after this upgrade. With replicas=0, the brokers are stopped but remain members. */}}
{{- define "raftlog.brokers" -}}
{{- $brokers := int .Values.replicas }}
{{- if eq $brokers 0 }}
  {{- $brokers = int .Values.seeds }}
  {{- range untilStep $brokers (int .live.brokers) 1 }}
    {{- if not (has (toString .) (toStrings ($.Values.drainedBrokers | default list))) }}{{ $brokers = add1 . }}{{ end }}
  {{- end }}
{{- end }}
{{- $brokers }}
{{- end }}
