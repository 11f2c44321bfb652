#!/usr/bin/env bash
# Checks the Helm chart and the plain manifest, and runs their pods as processes in network namespaces.
#   tests/programs/kubernetes.sh BROKER CLI
# VARIANTS selects the clusters that run; the default is "manifest default tls secure".
# Needs helm, jq and Debian's python3-yaml. The pods also need root, iproute2, kcat, curl and openssl.
set -u
# The bridge and the replaced /etc/hosts exist only in these namespaces, which have no route to the machine's network.
if [ "${3:-}" != isolated ] && unshare --net --mount sh -c \
  'ip link add pods type bridge && ip link add type veth && mount --bind /etc/hosts /etc/hosts' 2>/dev/null; then
  exec unshare --net --mount bash "$0" "${1:-}" "${2:-}" isolated
fi
. "$(dirname "$0")/common.sh"
cli=${2:?name the CLI: raftlog}
docs=$(cd "$(dirname "$0")/../../docs" && pwd)
chart=$docs/deploy/helm/raftlog manual=$docs/operating/kubernetes.md
domain=raftlog-brokers.shop.svc.cluster.local
needs helm jq
/usr/bin/python3 -c 'import yaml' 2>/dev/null || { skip "everything: python3-yaml is missing" && finish; }

to_json() { /usr/bin/python3 -c 'import json, sys, yaml; json.dump([d for d in yaml.safe_load_all(sys.stdin) if d], sys.stdout)'; }
template() { helm template raftlog "$chart" --namespace shop --kube-version 1.28.0 --set image.repository=raftlog "$@"; }
# render VARIANT [HELM_OPTION...]: writes the chart's objects to VARIANT.json.
render() { template "${@:2}" >"$work/rendered" && to_json <"$work/rendered" >"$work/$1.json"; }
# query VARIANT FILTER: fails if the result is false or null.
query() {
  jq -erS 'def kind(k): .[] | select(.kind == k); def spec: kind("StatefulSet").spec; def pod: spec.template.spec;
    def container: pod.containers[0]; def config: kind("ConfigMap").data["broker.yaml"]; '"$2" "$work/$1.json"
}
same() { query "$1" "$3" >"$work/expected" && query "$2" "$3" | diff "$work/expected" -; }
rejects() { ! template "${@:2}" >"$work/error" 2>&1 && grep -F "$1" "$work/error"; }
# code_block HEADING LANGUAGE: prints the first such block after a heading of the manual.
code_block() { sed -n "/^#* $1/,\$p" "$manual" | sed "1,/^\`\`\`$2/d" | sed '/^```/,$d'; }

code_block TLS yaml >"$work/values.yaml"
code_block "Schema registry" yaml >"$work/registry.yaml"
secure=(-f "$work/values.yaml" -f "$work/registry.yaml" --set podMonitor.enabled=true)
to_json <"$docs/deploy/kubernetes.yaml" >"$work/manifest.json"
echo 'config: { topicDefaults: { retention.ms: 604800000 } }' >"$work/retention.yaml"

check "helm lint: defaults" helm lint --strict "$chart" --set image.repository=raftlog
check "helm lint: TLS and SASL" helm lint --strict "$chart" --set image.repository=raftlog "${secure[@]}"
check "helm template: defaults" render default
check "helm template: TLS" render tls --set tls.secret=raftlog-tls
check "helm template: TLS and SASL" render secure "${secure[@]}"
check "helm template: four brokers" render four "${secure[@]}" --set replicas=4
check "helm template: node ports" render nodeport "${secure[@]}" --set external.type=NodePort
check "helm template: other values" render other -f "$work/retention.yaml" --set antiAffinity=preferred,networkPolicy.enabled=false,config.admin.anonymousLoopback=false
check "helm template: object store" render store --set serviceAccountName=backup,podLabels.identity=use,objectStore.secret=keys
[ "$failed" -eq 0 ] || finish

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
END

check "scaling restarts no broker" same secure four 'spec.template, config'
check "the chart has the manifest's immutable fields" same manifest secure 'spec | del(.replicas, .template)'
check "the chart has the manifest's resources, security contexts and NetworkPolicy" same manifest default \
  'pod.securityContext, container.securityContext, container.resources, kind("NetworkPolicy").spec'
check "large numbers are not in scientific notation" query other 'config | contains("604800000")'
check "config overrides the chart's defaults" query other 'config | contains("anonymousLoopback: false")'
check "the pods get the object store's identity and secret" query store \
  'pod.serviceAccountName == "backup" and spec.template.metadata.labels == {app: "raftlog", identity: "use"}
    and any(pod.volumes[]; .secret.secretName == "keys") and any(container.volumeMounts[]; .mountPath == "/run/secrets/object-store")'
check "the node ports are the advertised ports" query nodeport \
  '[kind("Service").spec.ports[].nodePort | values] == [30090, 30091, 30092] and (config | contains(":3009{node.id}"))'
check "the registry's port is in both Services, and open to the Kafka clients" query secure \
  '[kind("Service") | select(any(.spec.ports[]; .port == 8081)).metadata.name] == ["raftlog-brokers", "raftlog"]
    and any(kind("NetworkPolicy").spec.ingress[]; .ports == [{port: 9092}, {port: 8081}])'
check "every Service port is a container port" query secure '[kind("Service").spec.ports[].port] - [container.ports[].containerPort] == []'

[ "${3:-}" = isolated ] || { skip "pods: cannot create network namespaces" && finish; }
needs nsenter kcat curl openssl

create_network() {
  local id
  ip link set lo up && ip link add pods type bridge && ip address add 192.0.2.1/24 dev pods && ip link set pods up || return
  echo "127.0.0.1 localhost" >"$work/hosts"
  for id in 0 1 2 3; do
    echo "192.0.2.1$id raftlog-$id.$domain raftlog-$id.raftlog-brokers kafka-$id.example.com" >>"$work/hosts"
    unshare --net sh -c 'ip link set lo up && echo created && exec sleep 3600' >"$work/network-$id" 2>&1 &
    networks[id]=$!
    await $! "$work/network-$id" '^created$' &&
      ip link add "pod$id" type veth peer name eth0 netns $! && ip link set "pod$id" master pods up &&
      nsenter --target $! --net sh -c "ip address add 192.0.2.1$id/24 dev eth0 && ip link set eth0 up" || return
  done
  mount --bind "$work/hosts" /etc/hosts
}

create_secrets() (
  mkdir -p "$secrets"/raftlog{,-tls,-sasl} && cd "$secrets" || exit
  for file in raftlog/cluster.secret raftlog-sasl/{admin.password,metrics.token}; do openssl rand -hex 32 >"$file"; done
  new=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90)
  "${new[@]}" -subj /CN=ca -keyout ca.key -out raftlog-tls/ca.crt &&
    "${new[@]}" -subj /CN=raftlog -CA raftlog-tls/ca.crt -CAkey ca.key -keyout raftlog-tls/tls.key -out raftlog-tls/tls.crt \
      -addext basicConstraints=critical,CA:FALSE -addext "subjectAltName=DNS:*.$domain,DNS:*.example.com"
)

# localize ID: moves the container paths on stdin below the pod's directory.
localize() { sed -E "s#/(var/lib/raftlog|etc/raftlog|run/secrets)#$work/$variant-$1&#g; s#^/usr/local/bin/##"; }

# enter ID: sets $entering to a command prefix for the pod's network and environment. Pod 3 has no zone label.
enter() {
  local variables zones=(a b c "")
  mapfile -t variables < <(query "$variant" 'container.env[] | "\(.name)=\(.value // .valueFrom.fieldRef.fieldPath)"' |
    sed "s#=metadata.*/pod-index.*#=$1#; s#=metadata.*/zone.*#=${zones[$1]}#" | localize "$1")
  entering=(nsenter --target "${networks[$1]}" --net env -i PATH="$work/bin" HOME="$work" "${runtime[@]}"
    RAFTLOG_KAFKA_VARIABLES=true "${variables[@]}")
}
inside() { enter "$1" && timeout 120 "${entering[@]}" "${@:2}"; }

start_pod() {
  local root=$work/$variant-$1 path secret command
  while read -r path secret; do
    mkdir -p "$root$path"
    [ "$secret" = null ] || cp "$secrets/$secret"/* "$root$path"
  done < <(query "$variant" '(pod.volumes | INDEX(.name)) as $v | container.volumeMounts[] | "\(.mountPath) \($v[.name].secret.secretName)"')
  query "$variant" config | localize "$1" >"$root/etc/raftlog/broker.yaml"
  mapfile -t command < <(query "$variant" 'container.command[]' | localize "$1")
  enter "$1"
  "${entering[@]}" "${command[@]}" >"$root/log" 2>&1 &
  pods[$1]=$!
}

stop_pod() {
  inside "$1" sh -c "$(query "$variant" 'container.lifecycle.preStop.exec.command[2]')" &&
    kill "${pods[$1]}" && wait "${pods[$1]}" && unset "pods[$1]"
}

scale() {
  while [ ${#pods[@]} -lt "$1" ]; do start_pod ${#pods[@]}; done
  while [ ${#pods[@]} -gt "$1" ]; do stop_pod $((${#pods[@]} - 1)) || return; done
}

# responds STATUS ID PATH [CURL_OPTION...]: calls a pod's admin endpoint from outside the pod.
responds() {
  local scheme
  scheme=$(query "$variant" 'container.readinessProbe.httpGet.scheme // "HTTP" | ascii_downcase')
  curl -ksS --noproxy '*' -m 5 -o /dev/null -w '%{http_code}\n' "$scheme://192.0.2.1$2:9644$3" "${@:4}" | diff <(echo "$1") -
}

probes_pass() {
  local id path
  for id in "${!pods[@]}"; do
    for path in $(query "$variant" 'container | (.startupProbe, .livenessProbe, .readinessProbe).httpGet.path'); do
      soon responds 200 "$id" "$path" || { cat "$work/$variant-$id/log" && return 1; }
    done
  done
}

# follow HEADING: emulates the kubectl commands of a section of the manual.
follow() {
  local lines line words
  mapfile -t lines < <(code_block "$1" sh)
  for line in "${lines[@]}"; do
    echo "$line"
    read -r -a words <<<"${line#* -- }"
    case $line in
      "kubectl exec raftlog-0 -- "*) inside 0 "${words[@]}" ;;
      "kubectl scale statefulset raftlog --replicas="*) scale "${line##*=}" ;;
      "kubectl rollout status statefulset raftlog") probes_pass ;;
      "kubectl delete pvc data-raftlog-"*) rm -r "$work/$variant-${line##*-}/var/lib/raftlog" ;;
      *) false ;;
    esac || return
  done
  [ ${#lines[@]} -gt 0 ]
}

produce() { inside 0 raftlog topic create orders -p 4 && seq 100 | inside 0 raftlog produce orders; }
prints_all_records() { "$@" | sort -n | diff <(seq 100) -; }
has_brokers() { inside 0 raftlog cluster nodes -o json | jq -en "input.items | length == $1"; }
external_kcat() {
  timeout 60 kcat -b kafka-0.example.com:9094 -X security.protocol=sasl_ssl -X ssl.ca.location="$secrets/raftlog-tls/ca.crt" \
    -X sasl.mechanism=SCRAM-SHA-512 -X sasl.username=admin -X sasl.password="$(<"$secrets/raftlog-sasl/admin.password")" "$@"
}
new_broker_is_advertised() {
  external_kcat -L -J -t orders | jq -en 'input | any(.brokers[]; .name == "kafka-3.example.com:9094") and any(.topics[].partitions[].replicas[]; .id == 3)'
}

denial_has_usable_advice() { inside 1 raftlog explain slow --admin-url http://192.0.2.10:9644 2>&1 | tee /dev/stderr | grep 'try: Set admin.tls'; }
isolation_ends_readiness() {
  ip link set pod2 nomaster
  soon readiness_shows 2 '^\[-\] network' && ! inside 2 curl -sf localhost:9644/readyz && responds 200 0 /readyz && responds 200 1 /readyz
  local result=$?
  ip link set pod2 master pods && probes_pass && return $result
}
survivor_stays_ready() { kill -9 "${pods[1]}" "${pods[2]}" && unset 'pods[1]' 'pods[2]' && soon readiness_shows 0 'network: too many' && responds 200 0 /readyz; }
readiness_shows() { inside "$1" curl -s 'localhost:9644/readyz?verbose' | tee /dev/stderr | grep "$2"; }

check_cluster() {
  local token=(-H "Authorization: Bearer $(<"$secrets/raftlog-sasl/metrics.token")")
  check "$variant: records are produced" produce
  check "$variant: explain works inside a pod" inside 1 raftlog explain slow --for 1s
  check "$variant: the manual adds a broker" follow "Add a broker"
  check "$variant: four brokers are registered" soon has_brokers 4
  if [ "$variant" = secure ]; then
    check "secure: the token reads metrics" responds 200 0 /metrics "${token[@]}"
    check "secure: the admin API rejects the token" responds 403 0 /api/v1/overview "${token[@]}"
    check "secure: the admin API requires authentication" responds 401 0 /api/v1/overview
    check "secure: the CLI finds the schema registry" inside 1 raftlog schema list
    check "secure: the new broker has replicas and an external address" soon new_broker_is_advertised
    check "secure: an external client reads all records" prints_all_records external_kcat -C -t orders -o beginning -e
  else
    check "$variant: metrics are served" responds 200 0 /metrics
    check "$variant: the admin API rejects other pods" responds "$([ "$variant" = tls ] && echo 401 || echo 403)" 0 /api/v1/overview
  fi
  check "$variant: the manual removes the broker" follow "Remove a broker"
  check "$variant: three brokers are registered" soon has_brokers 3
  check "$variant: the cluster is healthy" soon inside 0 raftlog cluster health
  check "$variant: no record is lost" prints_all_records inside 2 raftlog consume orders --until end
  [ "$variant" = manifest ] || return 0
  check "manifest: the CLI's advice after a denial offers no password" denial_has_usable_advice
  check "manifest: a pod that is cut off becomes unready, and recovers" isolation_ends_readiness
  check "manifest: the last running pod stays ready" survivor_stays_ready
}

# A pod's PATH has only the image's programs.
mkdir "$work/bin"
for program in sh env sleep timeout curl; do ln -s "$(command -v $program)" "$work/bin"; done
ln -s "$(realpath "$broker")" "$work/bin/raftlog-broker"
ln -s "$(realpath "$cli")" "$work/bin/raftlog"
secrets=$work/secrets
mapfile -t runtime < <(env | grep ^DOTNET_)
{ create_network && create_secrets; } >"$work/setup" 2>&1 || { fail "the network and the secrets are created" "$work/setup" && finish; }

for variant in ${VARIANTS:-manifest default tls secure}; do
  pods=() failed_before=$failed
  scale 3
  check "$variant: three pods pass their probes" probes_pass
  [ "$failed" -gt "$failed_before" ] || check_cluster
  { kill -9 "${pods[@]}"; wait "${pods[@]}"; } 2>/dev/null
done
finish
