{{/* Compares the values with the live installation. Helm runs these checks before it changes any object. */}}
{{- define "raftlog.checkUpgrade" -}}
{{- include "raftlog.checkName" . }}
{{- include "raftlog.checkSelectors" . }}
{{- include "raftlog.checkStorage" . }}
{{- include "raftlog.checkScaleDown" . }}
{{- include "raftlog.checkIdentity" . }}
{{- range .live.revisions }}
  {{- if and .running .config (ne (include "raftlog.replicas" $) "0") }}
    {{- include "raftlog.checkRollingRestart" (list $ .) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* The headless Service shows the installed name, also while the StatefulSet is being replaced. */}}
{{- define "raftlog.checkName" -}}
{{- if and .Release.IsUpgrade (not .live.set) }}
  {{- range (lookup "v1" "Service" .Release.Namespace "").items }}
    {{- $installed := trimSuffix "-brokers" .metadata.name }}
    {{- $selectsByApp := and (eq $installed $.Release.Name) (eq (dig "spec" "selector" "app" "" .) $installed) }}
    {{- if and (hasSuffix "-brokers" .metadata.name) (eq (toString .spec.clusterIP) "None") (ne $installed (include "raftlog.name" $))
      (or $selectsByApp (include "raftlog.hasStandardLabels" (list $ .))) }}
      {{- fail (printf "The cluster %s would be replaced by %s, an empty cluster with new volumes. Set fullnameOverride=%s." $installed (include "raftlog.name" $) $installed) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{/* The volumes store the seeds and the cluster id. After "helm uninstall", only the kept ConfigMaps show them. */}}
{{- define "raftlog.checkIdentity" -}}
{{- $configs := list }}
{{- range .live.revisions }}{{ $configs = append $configs .config }}{{ end }}
{{- if and (not $configs) (hasKey .live.claims "0") }}
  {{- range .live.configMaps }}{{ $configs = append $configs (get .data "broker.yaml" | fromYaml) }}{{ end }}
{{- end }}
{{- $seeds := list }}
{{- $ids := list }}
{{- range $configs }}
  {{- with (.cluster).seeds }}{{ $seeds = append $seeds (len .) }}{{ end }}
  {{- with (.cluster).id }}{{ $ids = append $ids . }}{{ end }}
{{- end }}
{{- if and $seeds (not (has (int .Values.seeds) $seeds)) }}
  {{- fail (printf "seeds is %d, but the cluster was formed with %d. Restore the value. To add metadata voters, run raftlog cluster node promote." (int .Values.seeds) (first $seeds)) }}
{{- end }}
{{- $id := .config.cluster.id }}
{{- if and $id $ids (not (has $id $ids)) (not (has "config.cluster.id" (.Values.skipChecks | default list))) }}
  {{- fail (printf "config.cluster.id is %v, but the volumes belong to cluster %v. Restore the value. To correct a wrong id, add config.cluster.id to skipChecks." $id (first $ids)) }}
{{- end }}
{{- end }}

{{/* A StatefulSet's selector is immutable, and a pod without the labels would leave the Services. */}}
{{- define "raftlog.checkSelectors" -}}
{{- $labels := include "raftlog.standardLabels" . }}
{{- $remedy := "Follow \"Helm releases that select by app\" in CHANGELOG.md." }}
{{- range .live.pods }}
  {{- if not (include "raftlog.hasStandardLabels" (list $ .)) }}
    {{- fail (printf "Pod %s lacks the labels %s, and would leave the Services. %s" .metadata.name $labels $remedy) }}
  {{- end }}
{{- end }}
{{- with .live.set }}
  {{- if ne (toJson .spec.selector.matchLabels) $labels }}
    {{- fail (printf "The selector of the StatefulSet is %s, and cannot change to %s. %s" (toJson .spec.selector.matchLabels) $labels $remedy) }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "raftlog.checkStorage" -}}
{{- range dig "spec" "volumeClaimTemplates" list .live.set }}
  {{- $size := .spec.resources.requests.storage }}
  {{- $class := .spec.storageClassName | default "" }}
  {{- if or (ne (include "raftlog.bytes" $size) (include "raftlog.bytes" $.Values.storage.size)) (ne $class ($.Values.storage.className | default "")) }}
    {{- fail (printf "storage cannot change, because the StatefulSet's volume template is immutable. Restore size %s and className %q, or see \"Grow the volumes\" in docs/operating/kubernetes.md." $size $class) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* The bytes of a quantity. The API server normalizes quantities, such as 1.5Ti to 1536Gi. */}}
{{- define "raftlog.bytes" -}}
{{- $bytes := regexFind "^[0-9.]+" . | float64 }}
{{- $unit := regexFind "[a-zA-Z]*$" . }}
{{- if eq $unit "m" }}{{ $bytes = divf $bytes 1000 }}{{ end }}
{{- range until (get (dict "k" 1 "K" 1 "M" 2 "G" 3 "T" 4 "P" 5 "E" 6) (trimSuffix "i" $unit) | int) }}
  {{- $bytes = mulf $bytes (ternary 1024 1000 (hasSuffix "i" $unit)) }}
{{- end }}
{{- ceil $bytes | int64 }}
{{- end }}

{{- define "raftlog.checkScaleDown" -}}
{{- $name := include "raftlog.name" . }}
{{- $confirmed := dig "metadata" "annotations" "raftlog/drained-claims" "{}" .live.set | fromJson }}
{{- range untilStep (include "raftlog.brokers" . | int) (int .live.brokers) 1 }}
  {{- if not (has (toString .) (toStrings ($.Values.drainedBrokers | default list))) }}
    {{- fail (printf "replicas is %d, which removes broker %d and its replicas. First run: kubectl exec %s-0 -- raftlog cluster node drain %d --yes. Then add %d to drainedBrokers. If the broker was removed earlier, delete the claim data-%s-%d." (int $.Values.replicas) . $name . . $name .) }}
  {{- end }}
  {{- $claim := get $.live.claims (toString .) }}
  {{- $hasReturned := or (lt . (dig "spec" "replicas" 0 $.live.set | int)) (and $claim (ne $claim (get $confirmed (toString .)))) }}
  {{- if and (hasKey $confirmed (toString .)) $hasReturned }}
    {{- fail (printf "Broker %d was added again after drainedBrokers confirmed its drain, and this upgrade would remove it. First upgrade with --set replicas=%d --set-json 'drainedBrokers=[]'." . (int $.live.brokers)) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* (list ROOT REVISION): checks that brokers with the new values can form a cluster with a running revision. */}}
{{- define "raftlog.checkRollingRestart" -}}
{{- $root := first . }}
{{- $old := last . }}
{{- $problems := dict }}

{{- $modes := list (include "raftlog.peerTlsMode" $old.config) (include "raftlog.peerTlsMode" $root.config) }}
{{- if and (has "off" $modes) (has "required" $modes) }}
  {{- $_ := set $problems "tls.secret" "Brokers that require TLS reject brokers without TLS. Upgrade first with tls.secret and config.cluster.listener.tls.required=false, and wait for the rollout." }}
{{- end }}

{{- $secrets := include "raftlog.secrets" $root | fromJson }}
{{- range list (list "clusterSecret" "raftlog" "cluster.secret") (list "tls.secret" "tls" "ca.crt") }}
  {{- $before := get $old.secrets (index . 1) }}
  {{- $after := get $secrets (index . 1) }}
  {{- if and $before $after (ne $before $after) }}
    {{- $content := lookup "v1" "Secret" $root.Release.Namespace $before | dig "data" (last .) "" }}
    {{- if and $content (ne $content (lookup "v1" "Secret" $root.Release.Namespace $after | dig "data" (last .) "")) }}
      {{- $_ := set $problems (first .) (printf "The Secrets %s and %s differ in %s, so old and new brokers would reject each other. Give both the same %s." $before $after (last .) (last .)) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- if ne (($old.config.cluster).secretFile | default "") $root.config.cluster.secretFile }}
  {{- $_ := set $problems "clusterSecret" "config.cluster.secretFile names another file, so old and new brokers could reject each other. Restore the value." }}
{{- end }}

{{- if ($old.config.tiering).url }}
  {{- range $key := list "url" "endpoint" }}
    {{- if ne (get $old.config.tiering $key | default "" | trimSuffix "/") (get ($root.config.tiering | default dict) $key | trimSuffix "/") }}
      {{- $_ := set $problems (print "config.tiering." $key) "All brokers must use the same store, and a new store needs a copy of all objects. Restore the value." }}
    {{- end }}
  {{- end }}
{{- end }}

{{- range $value, $problem := $problems }}
  {{- if not (has $value ($root.Values.skipChecks | default list)) }}
    {{- fail (printf "A rolling restart cannot make this change of %s. %s Or stop the cluster with stopped=true, and change the value after its pods are gone." $value $problem) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* The inter-broker TLS of a broker.yaml: off, optional or required. */}}
{{- define "raftlog.peerTlsMode" -}}
{{- $tls := ((.cluster).listener).tls | default dict -}}
{{ if not $tls.certificate }}off{{ else if eq (toString $tls.required | lower) "false" }}optional{{ else }}required{{ end }}
{{- end }}
