#!/usr/bin/env bash
# Checks the objects that the Helm chart renders without a cluster, and the plain manifest.
#   tests/system/programs/kubernetes-templates.sh BROKER CLI
set -u
. "$(dirname "$0")/kubernetes-common.sh"
needs openssl

same() { query "$1" "$3" >"$work/expected" && query "$2" "$3" | diff "$work/expected" -; }
# rejects MESSAGE HELM_OPTION...: the error must not repeat a credential, which is "hidden" in these checks.
rejects() { ! template "${@:2}" 2>&1 >/dev/null | tee "$work/error" | grep hidden && grep -F "$1" "$work/error"; }

# accepted VARIANT: the broker's own check accepts the rendered configuration, with the files that the pod mounts.
accepted() { mount_volumes "$1" "$work/pod-$1" && "$cli" broker config check --config "$work/pod-$1/etc/raftlog/broker.yaml" --set node.id=0; }
schema_is_current() {
  mkdir "$work/schema" && bash "$(dirname "$0")/kubernetes-schema.sh" "$broker" "$cli" "$work/schema" &&
    diff "$work/schema" "$chart" | { ! grep -v "^Only in $chart"; }
}
has_checksum_name() {
  query "$1" "kind(\"ConfigMap\").metadata.name as \$name | \$name == \"raftlog-config-$(printf '%s\n' "$(query "$1" config)" | sha256sum | cut -c 1-10)\"
    and any(pod.volumes[]; .configMap.name == \$name)" || { echo "Name the ConfigMap by the first 10 digits of broker.yaml's SHA-256." && false; }
}
# subchart HELM_OPTION...: renders the chart as a dependency of the chart "shop", which has an object of its own.
subchart() {
  mkdir -p "$work/shop"/{charts,templates} && cp -r "$chart" "$work/shop/charts"
  echo '{ apiVersion: v2, name: shop, version: 1.0.0, dependencies: [{ name: raftlog, version: "*", condition: raftlog.enabled }] }' >"$work/shop/Chart.yaml"
  echo '{ apiVersion: v1, kind: Service, metadata: { name: shop } }' >"$work/shop/templates/service.yaml"
  helm template shop "$work/shop" --kube-version 1.28.0 --set raftlog.image.repository=raftlog "$@" | to_json >"$work/subchart.json"
}

require "the secrets are created" create_secrets
mkdir "$secrets/raftlog-inline" && for key in tiering.{accessKey,secretKey} security.administrator.password; do echo value >"$secrets/raftlog-inline/$key"; done
echo 'config: { topicDefaults: { retention.ms: 604800000, retention.bytes: "9223372036854775807", segment.ms: 9007199254740991 } }' >"$work/retention.yaml"
echo 'config: { topicDefaults: { retention.ms: 9223372036854775807 } }' >"$work/rounded.yaml"
echo 'config: { node: null, cluster: null, admin: null, security: null, tiering: null, topicDefaults: null }' >"$work/empty-sections.yaml"
echo 'config: { cluster: { listener: { tls: null }, secretFile: null }, security: { authorizer: null }, logging: { level: null } }' >"$work/empty-keys.yaml"
cat >"$work/pod.yaml" <<'END'
serviceAccount: { create: true, annotations: { role: backup } }
priorityClassName: critical
runAsUser: 1000660000
podLabels: { team: data, app.kubernetes.io/name: other }
podAnnotations: { prometheus.io/scrape: "false" }
extraEnv: [{ name: AWS_REGION, value: eu-west-1 }]
extraEnvFrom: [{ configMapRef: { name: proxy } }]
extraVolumes: [{ name: trust, configMap: { name: trust } }]
extraVolumeMounts: [{ name: trust, mountPath: /etc/trust }]
END
inline=(--set 'config.tiering.url=s3://bucket,config.tiering.accessKey=hidden1,config.security.administrator.name=admin'
  --set 'config.security.administrator.password=hidden2,tls.secret=raftlog-tls,listeners.external.security=saslTls,config.admin.anonymousLoopback=false')
# Every key with its default, except those that the chart manages.
"$cli" broker config show --all --config /dev/null -o json |
  jq 'reduce .items[] as $i ({}; setpath($i.key | split("."); $i.value | try fromjson catch $i.value))' |
  jq '{config: (del(.node, .listeners, .admin.address, .admin.port, .admin.tls, .admin.insecure,
  .cluster.seeds, .cluster.listener, .cluster.secretFile))}' >"$work/every-key.yaml"

check "helm lint: defaults" helm lint --strict "$chart" --set image.repository=raftlog
check "helm lint: TLS and SASL" helm lint --strict "$chart" --set image.repository=raftlog "${secure[@]}"
check "helm template: defaults" render default
check "helm template: TLS" render tls --set tls.secret=raftlog-tls
check "helm template: TLS and SASL" render secure "${secure[@]}"
check "helm template: four brokers" render four "${secure[@]}" --set replicas=4
check "helm template: node ports" render nodeport "${secure[@]}" --set external.type=NodePort
check "helm template: other values" render other -f "$work/retention.yaml" --set antiAffinity=preferred,networkPolicy.enabled=false,config.admin.anonymousLoopback=false
check "helm template: object store" render store --set serviceAccount.name=backup,podLabels.identity=use,objectStore.secret=keys
check "helm template: pod options" render pod -f "$work/pod.yaml"
check "helm template: an assigned user" render assigned --set runAsUser=assigned
check "helm template: OIDC and mutual TLS" render listeners "${secure[@]}" -f "$work/listeners.yaml"
check "helm template: S3 keys" render s3 -f "$work/store.yaml"
check "helm template: an Azure SAS" render azure --set objectStore.secret=raftlog-store,objectStore.keys.sasToken=AWS_SECRET_ACCESS_KEY,config.tiering.url=azure://account/container
check "helm template: credentials under config" render inline "${inline[@]}" --set config.tiering.secretKey=hidden3
check "helm template: another credential" render rotated "${inline[@]}" --set config.tiering.secretKey=hidden4
check "helm template: every config key" render every -f "$work/every-key.yaml"
check "helm template: replicas=0" render zero "${secure[@]}" --set replicas=0
check "helm template: four stopped brokers" render stopped "${secure[@]}" --set replicas=4,stopped=true
check "helm template: a limit for preStop" render limited --set safeRestartTimeoutSeconds=600
check "helm template: a key of a newer broker" render newer --set 'config.futureKey=1,skipChecks={config}'
check "helm template: empty sections" render empty-sections "${secure[@]}" -f "$work/empty-sections.yaml"
check "helm template: empty keys" render empty-keys "${secure[@]}" -f "$work/empty-keys.yaml"
check "helm template: empty strings as sections" render empty-strings "${secure[@]}" --set config.security=,config.cluster.listener=
check "helm template: no hold" render unheld --set holdFormatLevel=false,config.cluster.holdFormatLevel=true
check "helm template: the hold's value is absent, as with --reuse-values" render reused --set holdFormatLevel=null
exit_if_failed

for variant in manifest default tls secure nodeport other listeners s3 azure inline every; do
  check "the broker accepts the configuration: $variant" accepted $variant
done
check "the chart's copy of the schema is current (tests/system/programs/kubernetes-schema.sh updates it)" schema_is_current

while read -r values message; do
  check "$values is rejected" rejects "$message" "${secure[@]}" --set "$values"
done <<'END'
replicaCount=4 replicaCount
replicas=2 at least seeds (3)
seeds=4 seeds
storage.size=100GB size
image.repository= image.repository is required
tls.secret= requires tls.secret
sasl.secret= requires sasl.secret
external.host=kafka.example.com must contain {node.id}
external.type=NodePort,replicas=11 at most 10
config.admin.port=1 managed by the chart
config.cluster.listener.port=9193 managed by the chart
extraEnv[0].name=RAFTLOG__CLUSTER__LISTENER__PORT managed by the chart
extraEnv[0].name=RAFTLOG__CLUSTER__SEEDS managed by the chart
fullnameOverride=a.b cannot name the Services
drainedBrokers={2} keeps brokers 0 to 2
runAsUser=0 runAsUser
serviceAccountName=a serviceAccountName
selectors=legacy selectors
objectStore.keys.secretKey=key requires objectStore.secret
config.autoCreateTopic=true config.autoCreateTopic is not a known key
config.cluster.balancer.enable=true config.cluster.balancer.enable is not a known key
config.topicDefaults.retention\.mss=1 config.topicDefaults.retention.mss is not a known key
config.topicDefaults.retention.ms=1 config.topicDefaults.retention is not a known key
config.groups.retention\.ms=1 config.groups.retention.ms is not a known key
config.logging.level=verbose must be one of trace
config.memory=2GB config.memory must match
config.deleteTopics=never must be of type boolean
config.storage=1 must be of type object
config.tiering.concurrentUploads=17 at most 16
config.tiering.url=s3://id:hidden@bucket contains a user or a query
config.tiering.endpoint=https://store?sig=hidden contains a user or a query
config.security.administrator.password=hidden conflicts with security.administrator.passwordFile
listeners.extra.security=tls port is required
listeners.extra.port=9644 already used by the admin endpoint
listeners.external.port=9000 managed by the chart
listeners.external.sasl.mechanism=PLAIN listeners.external.sasl.mechanism is not a known key
listeners.external.tls.clientAuth=require requires tls.clientCaSecret
listeners.external.security=tls,listeners.external.sasl.sessionLifetime=1h has no effect
listeners.public.security=tls must encrypt and authenticate
listeners.public.security=saslPlaintext must encrypt and authenticate
listeners.public.security=saslTls,external.host= requires external.host
END
check "a TLS listener without a certificate is rejected" rejects "has no certificate" --set listeners.external.security=tls
check "an authenticating listener beside an anonymous admin API is rejected" rejects "Set sasl.secret" \
  --set tls.secret=raftlog-tls,listeners.external.security=saslTls
check "a number that Helm would round is rejected" rejects "Quote it" -f "$work/rounded.yaml"

for variant in manifest default secure reused; do
  check "the format level is held: $variant" query $variant 'config | test("\n  holdFormatLevel: true\n")'
done
check "holdFormatLevel=false omits the key" query unheld 'config | contains("holdFormatLevel") | not'
for variant in empty-{sections,keys,strings}; do
  check "the chart's own keys remain: $variant" same secure "$variant" 'config | sub("logging: {}\n"; "")'
done
check "scaling restarts no broker" same secure four 'spec.template, config'
check "the chart has the manifest's immutable fields" same manifest default 'spec | del(.replicas, .selector, .template)'
check "the chart has the manifest's resources, security contexts, preStop and NetworkPolicy" same manifest default \
  'pod.securityContext, container.securityContext, container.resources, container.lifecycle, pod.terminationGracePeriodSeconds,
    (kind("NetworkPolicy").spec | del(.podSelector, .ingress[0].from[0].podSelector))'
check "large numbers are exact" query other 'config | contains("604800000") and contains("9007199254740991") and contains("9223372036854775807")'
check "config overrides the chart's defaults" query other 'config | contains("anonymousLoopback: false")'
check "the pods get the object store's identity and secret" query store \
  'pod.serviceAccountName == "backup" and spec.template.metadata.labels.identity == "use"
    and any(pod.volumes[]; .secret.secretName == "keys") and any(container.volumeMounts[]; .mountPath == "/run/secrets/object-store")'
check "the node ports are the advertised ports" query nodeport \
  '[kind("Service").spec.ports[].nodePort | values] == [30090, 30091, 30092] and (config | contains(":3009{node.id}"))'
check "the registry's port is in both Services, and open to the Kafka clients" query secure \
  '[kind("Service") | select(any(.spec.ports[]; .port == 8081)).metadata.name] == ["raftlog-brokers", "raftlog"]
    and any(kind("NetworkPolicy").spec.ingress[]; .ports == [{port: 9092}, {port: 8081}])'
check "every Service port is a container port" query secure '[kind("Service").spec.ports[].port] - [container.ports[].containerPort] == []'

standard='{"app.kubernetes.io/name": "raftlog", "app.kubernetes.io/instance": "raftlog", "app.kubernetes.io/component": "broker"}'
for variant in manifest secure inline pod; do
  check "every object and pod has the standard labels: $variant" query $variant "all(.[], spec.template; .metadata.labels | contains($standard))"
done
check "every selector of brokers has the standard labels" query secure \
  "[.. | .matchLabels? // empty, .selector? // empty | del(.matchLabels, .[\"kubernetes.io/metadata.name\", \"statefulset.kubernetes.io/pod-name\"])] - [{}] | unique == [$standard]"
check "the manifest's ConfigMap is named by its checksum" has_checksum_name manifest
check "another configuration has another ConfigMap" test "$(query default 'kind("ConfigMap").metadata.name')" != "$(query other 'kind("ConfigMap").metadata.name')"
check "replicas=0 keeps the load balancers" same secure zero '[kind("Service")]'
check "stopped=true keeps the load balancers of all brokers" same four stopped '[kind("Service")], spec.template'
check "stopped=true runs no pod" query stopped 'spec.replicas == 0'
check "the grace period is below that of an EKS Auto Mode node" query default 'pod.terminationGracePeriodSeconds < 86400'
check "a limit for preStop sets the grace period" query limited \
  'pod.terminationGracePeriodSeconds == 630 and (container.lifecycle.preStop.exec.command[2] | startswith("timeout 600 "))'
check "the pod options reach the pod" query pod \
  'kind("ServiceAccount").metadata.annotations.role == "backup" and pod.serviceAccountName == kind("ServiceAccount").metadata.name
    and pod.priorityClassName == "critical" and (pod.securityContext | [.runAsUser, .fsGroup]) == [1000660000, 1000660000]
    and (spec.template.metadata | .labels.team == "data" and .annotations["prometheus.io/scrape"] == "false")
    and container.env[-1].name == "AWS_REGION" and container.envFrom[0].configMapRef.name == "proxy"
    and pod.volumes[-1].name == "trust" and container.volumeMounts[-1].mountPath == "/etc/trust"'
check "the cluster autoscaler may not evict a broker" query pod \
  'spec.template.metadata.annotations["cluster-autoscaler.kubernetes.io/safe-to-evict"] == "false"'
check "an assigned user is left to the platform" query assigned 'pod.securityContext | .runAsNonRoot and .runAsUser == null and .fsGroup == null'
check "added listeners are in both Services, and open to the Kafka clients" query listeners \
  '[kind("Service") | select([.spec.ports[].port] | contains([9095, 9096])).metadata.name] == ["raftlog-brokers", "raftlog"]
    and any(kind("NetworkPolicy").spec.ingress[]; [.ports[]?.port] == [9092, 9095, 9096, 8081])'
check "credentials under config are only in a Secret" query inline \
  '(tostring | contains("hidden") | not) and ([kind("Secret").data[] | @base64d] | sort) == ["hidden1", "hidden2", "hidden3"]'
check "changing a credential restarts no broker" same inline rotated 'spec.template, config'
check "no mount has a subPath, which the kubelet would not update" query listeners 'all(container.volumeMounts[]; .subPath == null)'
check "a subchart is omitted by its condition" subchart --set raftlog.enabled=false
check "only its parent's object remains" query subchart 'length == 1'
check "a subchart renders with its condition" subchart --set raftlog.enabled=true,raftlog.fullnameOverride=shop-log
check "a subchart's names and labels differ from its parent's" query subchart \
  '[.[].metadata.name | select(startswith("shop-log") | not)] == ["shop"] and (spec.template.metadata.labels | .app == null and .["app.kubernetes.io/name"] == "raftlog")'
finish
