#!/usr/bin/env bash
# Runs the pods of the Helm chart and the plain manifest as processes in network namespaces.
#   tests/system/programs/kubernetes.sh BROKER CLI
# VARIANTS selects the clusters that run; the default is "manifest default tls secure".
# PREVIOUS_BROKER is the executable of the previous release, for the upgrade and the downgrade.
# Needs root, iproute2, kcat, curl and openssl.
set -u
# The bridge and the replaced /etc/hosts exist only in these namespaces, which have no route to the machine's network.
if [ "${3:-}" != isolated ] && unshare --net --mount sh -c \
  'ip link add pods type bridge && ip link add type veth && mount --bind /etc/hosts /etc/hosts' 2>/dev/null; then
  exec unshare --net --mount bash "$0" "${1:-}" "${2:-}" isolated
fi
. "$(dirname "$0")/kubernetes-common.sh"
[ "${3:-}" = isolated ] || skip_suite "cannot create network namespaces"
needs nsenter kcat curl openssl

check "the chart renders: defaults" render default
check "the chart renders: TLS" render tls --set tls.secret=raftlog-tls
check "the chart renders: TLS and SASL" render secure "${secure[@]}" -f "$work/listeners.yaml" \
  --set 'config.security.superUsers={User:CN=billing}' --set listeners.oidc.sasl.oauth.jwksFile=/run/secrets/client-ca/jwks.json
check "the chart renders: a limit for preStop" render limited --set safeRestartTimeoutSeconds=2
exit_if_failed

create_network() {
  local id
  ip link set lo up && ip link add pods type bridge && ip address add 192.0.2.1/24 dev pods && ip link set pods up || return
  echo "127.0.0.1 localhost" >"$work/hosts"
  for id in 0 1 2 3; do
    echo "192.0.2.1$id raftlog-$id.$domain raftlog-$id.raftlog-brokers kafka-$id.example.com" >>"$work/hosts"
    launch "network-$id" unshare --net sh -c 'ip link set lo up && echo created && exec sleep 3600'
    await_line "network-$id" '^created$' &&
      ip link add "pod$id" type veth peer name eth0 netns "${pids[network-$id]}" && ip link set "pod$id" master pods up &&
      nsenter --target "${pids[network-$id]}" --net sh -c "ip address add 192.0.2.1$id/24 dev eth0 && ip link set eth0 up" || return
  done
  mount --bind "$work/hosts" /etc/hosts
}

# enter ID: sets $entering to a command prefix for the pod's network and environment. Pod 3 has no zone label.
enter() {
  local variables zones=(a b c "")
  mapfile -t variables < <(query "$variant" 'container.env[] | "\(.name)=\(.value // .valueFrom.fieldRef.fieldPath)"' |
    sed "s#=metadata.*/pod-index.*#=$1#; s#=metadata.*/zone.*#=${zones[$1]}#" | localize "$work/$variant-$1")
  entering=(nsenter --target "${pids[network-$1]}" --net env -i PATH="$work/bin" HOME="$work" "${runtime[@]}"
    RAFTLOG_KAFKA_VARIABLES=true "${variables[@]}")
}
inside() { enter "$1" && timeout 120 "${entering[@]}" "${@:2}"; }

start_pod() {
  local root=$work/$variant-$1 command
  mount_volumes "$variant" "$root"
  mapfile -t command < <(query "$variant" 'container.command[]' | localize "$root")
  [ "$variant" != previous ] || command[0]=$PREVIOUS_BROKER
  enter "$1"
  launch "pod-$1" "${entering[@]}" "${command[@]}"
  pods[$1]=pod-$1
}

# pre_stop ID [VARIANT]: runs the preStop hook in a pod.
pre_stop() { inside "$1" sh -c "$(query "${2:-$variant}" 'container.lifecycle.preStop.exec.command[2]' | localize "$work/$variant-$1")"; }
stop_pod() { pre_stop "$1" && stop "pod-$1" && unset "pods[$1]"; }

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
      soon responds 200 "$id" "$path" || { cat "$work/pod-$id.log" && return 1; }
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

mutual_tls_kcat() { timeout 60 kcat -b "raftlog-0.$domain:9095" -X security.protocol=ssl -X ssl.ca.location="$secrets/raftlog-tls/ca.crt" "$@"; }
# A broker's certificate is from another CA than the clients'.
rejects_broker_certificate() {
  ! mutual_tls_kcat -X ssl.certificate.location="$secrets/raftlog-tls/tls.crt" -X ssl.key.location="$secrets/raftlog-tls/tls.key" -L -m 2 &&
    grep 'client certificate was rejected' "$work/pod-0.log"
}

base64url() { basenc --base64url -w 0 | tr -d =; }
# Creates the issuer's key set, and a token for the administrator.
create_token() (
  cd "$secrets" && openssl genrsa -out issuer.key 2048 || exit
  jq -n --arg n "$(openssl rsa -in issuer.key -noout -modulus | cut -d = -f 2 | basenc --base16 -d | base64url)" \
    '{keys: [{kty: "RSA", e: "AQAB", $n}]}' >raftlog-client-ca/jwks.json
  claims=$(jq -cjn '{iss: "https://login.example/realms/acme", aud: "kafka", sub: "admin", exp: (now + 3600 | floor)}' | base64url)
  signed=$(printf '{"alg":"RS256"}' | base64url).$claims
  echo "$signed.$(printf %s "$signed" | openssl dgst -sha256 -sign issuer.key | base64url)" >token
)

# The hook must outlast the one with a limit, which starts later.
pre_stop_waits_until_released() {
  pre_stop 0 >"$work/hook" 2>&1 &
  local hook=$!
  pre_stop 0 limited
  [ $? = 124 ] && kill -0 $hook || return
  inside 0 sh -c "$(code_block "Upgrades and restarts" sh | sed "s/.* sh -c '\(.*\)'/\1/" | localize "$work/$variant-0")" && wait $hook
}

# Without the other seeds, a broker cannot join.
pre_stop_skips_starting_broker() { scale 1 && soon responds 503 0 /startupz && pre_stop 0; }

denial_has_usable_advice() { inside 1 raftlog explain slow --admin-url http://192.0.2.10:9644 2>&1 | tee /dev/stderr | grep 'try: Set admin.tls'; }
isolation_ends_readiness() {
  ip link set pod2 nomaster
  soon readiness_shows 2 '^\[-\] network' && ! inside 2 curl -sf localhost:9644/readyz && responds 200 0 /readyz && responds 200 1 /readyz
  local result=$?
  ip link set pod2 master pods && probes_pass && return $result
}
survivor_stays_ready() { crash pod-1 pod-2 && unset 'pods[1]' 'pods[2]' && soon readiness_shows 0 'network: too many' && responds 200 0 /readyz; }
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
    check "secure: a client with a certificate reads all records" prints_all_records mutual_tls_kcat \
      -X ssl.certificate.location="$secrets/billing.crt" -X ssl.key.location="$secrets/billing.key" -C -t orders -o beginning -e
    check "secure: the mutual TLS listener rejects another CA's certificate" rejects_broker_certificate
    check "secure: a client with an OIDC token reads all records" prints_all_records timeout 60 "$cli" consume orders --until end \
      -b "raftlog-0.$domain:9096" --tls-ca "$secrets/raftlog-tls/ca.crt" --sasl-token-file "$secrets/token"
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
  check "manifest: preStop waits while a restart is unsafe, until the operator ends the wait" pre_stop_waits_until_released
  check "manifest: preStop does not wait for a broker that is down" pre_stop 1
}

# roll_to VARIANT: restarts one pod at a time. The pods of the variants "previous" and "upgraded" share their volumes.
roll_to() {
  local id
  variant=$1
  for id in 2 1 0; do stop_pod $id && start_pod $id && probes_pass || return; done
}
# Health reports a hold exactly if this release has a higher format level than the cluster.
reports_hold() {
  inside 0 raftlog cluster features list -o json >"$work/features" || return
  if jq -e '.items[] | select(.name == "raftlog.format.level") | .level == .levelMax' "$work/features"; then
    has_no_hold
  else
    inside 0 raftlog cluster health -o json | tee /dev/stderr | grep formatLevelHeld
  fi
}
has_no_hold() { inside 0 raftlog cluster health -o json >"$work/health" && ! grep formatLevelHeld "$work/health"; }

check_downgrade() {
  local id
  cp "$work/default.json" "$work/previous.json"
  cp "$work/default.json" "$work/upgraded.json"
  for id in 0 1 2; do mkdir "$work/previous-$id" && ln -s "previous-$id" "$work/upgraded-$id"; done
  pods=() variant=previous
  scale 3
  check "downgrade: the previous release starts" probes_pass
  check "downgrade: records are produced" produce
  check "downgrade: all pods are upgraded" roll_to upgraded
  check "downgrade: the format level is held" soon reports_hold
  check "downgrade: all pods are downgraded" roll_to previous
  check "downgrade: no record is lost" prints_all_records inside 2 raftlog consume orders --until end
  check "downgrade: all pods are upgraded again" roll_to upgraded
  check "downgrade: the format level is held again" soon reports_hold
  check "downgrade: the manual raises the format level" follow "Upgrade RaftLog"
  check "downgrade: the hold is no longer reported" soon has_no_hold
}

# A pod's PATH has only the image's programs.
mkdir "$work/bin"
for program in sh env sleep timeout curl; do ln -s "$(command -v $program)" "$work/bin"; done
ln -s "$(realpath "$broker")" "$work/bin/raftlog-broker"
ln -s "$(realpath "$cli")" "$work/bin/raftlog"
mapfile -t runtime < <(env | grep ^DOTNET_)
require "the network is created" create_network
require "the secrets are created" create_secrets
require "the token is created" create_token

for variant in ${VARIANTS:-manifest default tls secure}; do
  pods=() failed_before=$failed
  check "$variant: preStop does not wait for a broker that cannot join" pre_stop_skips_starting_broker
  scale 3
  check "$variant: three pods pass their probes" probes_pass
  [ "$failed" -gt "$failed_before" ] || check_cluster
  crash "${pods[@]}"
done
if [ -n "${PREVIOUS_BROKER:-}" ]; then check_downgrade; else skip "downgrade" "needs PREVIOUS_BROKER"; fi
finish
