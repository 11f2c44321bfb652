#!/usr/bin/env bash
# Tests SASL/GSSAPI against MIT's KDC on loopback, with kcat, the Java client, raftlog and a mirror.
#   tests/system/interop/kerberos.sh BROKER CLI
set -u
broker=${1:?usage: kerberos.sh BROKER CLI} cli=${2:?name the CLI: raftlog}
. "$(dirname "$0")/kafka.sh"
PATH=$PATH:/usr/sbin
needs kcat krb5kdc kadmin.local kinit faketime
export KRB5_CONFIG=$work/krb5.conf KRB5_KDC_PROFILE=$work/krb5.conf KRB5RCACHEDIR=$work KRB5CCNAME=$work/anna.ticket
service=kafka/localhost bootstrap=localhost:$(free_ports 1)

start_kdc() {
  local port
  port=$(free_ports 1)
  cat >"$KRB5_CONFIG" <<END
[libdefaults]
  default_realm = RAFTLOG.TEST
  dns_lookup_kdc = false
  dns_canonicalize_hostname = false
  qualify_shortname = ""
  rdns = false
  udp_preference_limit = 1
[kdcdefaults]
  kdc_listen = 127.0.0.1:$port
  kdc_tcp_listen = 127.0.0.1:$port
[realms]
  RAFTLOG.TEST = {
    kdc = 127.0.0.1:$port
    database_name = $work/principals
    key_stash_file = $work/stash
  }
END
  kdb5_util create -s -P master || return
  for name in anna admin/laptop billing/app Robot http/localhost; do add_principal "$name" "${name%/*}" || return; done
  add_principal $service broker && launch kdc krb5kdc -n && await kdc accepts_connections "127.0.0.1:$port"
}
add_principal() { kadmin.local addprinc -randkey "$1" && kadmin.local ktadd -k "$work/$2.keytab" "$1"; }

# sign_in PRINCIPAL [OPTION...]: replaces the ticket cache.
sign_in() { kinit -k -t "$work/${1%/*}.keytab" "${@:2}" "$1"; }

# start_kerberos KEYTAB [WRAPPER...]: (re)starts the broker.
start_kerberos() {
  [ -z "${pids[broker]:-}" ] || crash broker
  cat >"$work/broker.yaml" <<END
node: { dataDir: $work/data }
listeners:
  - port: ${bootstrap#*:}
    advertised: $bootstrap
    security: saslPlaintext
    sasl:
      mechanisms: [GSSAPI, SCRAM-SHA-512]
      kerberos:
        keytab: $work/$1.keytab
        principalRules: ['RULE:[1:\$1](Robot)/L', 'RULE:[2:\$1/\$2](billing.*)', DEFAULT]
security: { authorizer: ${authorizer:-acl}, superUsers: [anna], administrator: { name: admin, passwordFile: $work/password } }
END
  launch broker "${@:2}" "$broker" --config "$work/broker.yaml" --set admin.port=0
  await_broker broker
}

raftlog() { "$cli" "$@" -b "$bootstrap" --sasl-mechanism GSSAPI --timeout 10s 2>&1; }
rdkafka() {
  timeout 30 kcat -b "$bootstrap" -X security.protocol=SASL_PLAINTEXT -X sasl.mechanism=GSSAPI \
    -X sasl.kerberos.min.time.before.relogin=0 -X broker.address.family=v4 "$@"
}

# rejects PATTERN COMMAND...
rejects() { ! "${@:2}" >"$work/rejected" 2>&1 && expect "$1" cat "$work/rejected"; }

echo a-password-for-the-test >"$work/password"
require "the KDC starts" start_kdc
require "the broker starts" start_kerberos broker
require "anna gets a ticket" sign_in anna

writes() { raftlog topic create orders && echo first | raftlog produce orders; }
check "raftlog authenticates with the ticket cache" writes
check "kcat authenticates" expect '^first$' rdkafka -C -t orders -e -q
check "kcat authenticates with raw tokens, as for Kafka 0.10" expect '^first$' \
  rdkafka -C -t orders -e -q -X api.version.request=false -X broker.version.fallback=0.10.0
check "kafka-python authenticates, with an empty raw token" /usr/bin/python3 -c "import kafka, sys
kafka.KafkaProducer(bootstrap_servers=sys.argv[1], security_protocol='SASL_PLAINTEXT', sasl_mechanism='GSSAPI').partitions_for('orders')" "$bootstrap"

java_lists() {
  cat >"$work/java.properties" <<END
security.protocol=SASL_PLAINTEXT
sasl.kerberos.service.name=kafka
sasl.jaas.config=com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab="$work/anna.keytab" principal=anna;
END
  JAVA_TOOL_OPTIONS=-Djava.security.krb5.conf=$KRB5_CONFIG expect '^orders$' \
    tool org.apache.kafka.tools.TopicCommand --bootstrap-server "$bootstrap" --command-config "$work/java.properties" --list
}
if has_kafka; then check "the Java client authenticates with a keytab" java_lists; else skip "the Java client" "$no_kafka"; fi

# launch_mirror CACHE [WRAPPER...]
launch_mirror() {
  launch standby env KRB5_CLIENT_KTNAME="$work/anna.keytab" KRB5CCNAME="$1" "${@:2}" "$broker" "${any_ports[@]}" \
    --set node.dataDir="$work/standby" --set mirrorSources.0.name=source --set mirrorSources.0.bootstrapServers="$bootstrap" \
    --set mirrorSources.0.security=saslPlaintext --set mirrorSources.0.sasl.mechanism=GSSAPI
  await_broker standby
}
mirrors() {
  launch_mirror MEMORY:mirror && "$cli" mirror start source -b "$servers" --admin-url "$admin_url" &&
    soon expect '^first$' timeout 10 kcat -b "$servers" -C -t orders -e -q && stop standby
}
check "a mirror authenticates at its source with a keytab" mirrors
warns_of_cache() {
  KRB5_CLIENT_KTNAME=$work/anna.keytab raftlog topic list 2>&1 | grep -F KRB5CCNAME=MEMORY && ! grep -F KRB5CCNAME "$work/standby.log" &&
    launch_mirror "$KRB5CCNAME" && grep -F KRB5CCNAME=MEMORY "$work/standby.log" && stop standby
}
check "the CLI and a mirror warn if a shared ticket cache can hide their keytab" warns_of_cache
await_broker broker

check "a Kerberos user's password opens the admin endpoint" \
  raftlog mirror status --admin-url "$admin_url" --sasl-user admin --sasl-password-file "$work/password"

is_mapped() { sign_in Robot && ! raftlog topic create other && grep -q 'User:robot ' "$work/broker.log"; }
check "a rule maps a principal to a user, whose ACLs apply" is_mapped
has_no_name() { sign_in billing/app && rejects 'no rule .* maps billing/app@RAFTLOG.TEST' raftlog topic list; }
check "a principal without a simple name is rejected" has_no_name
is_no_administrator() { sign_in admin/laptop && rejects 'maps to the name of security.administrator' raftlog topic list; }
check "a principal with the administrator's name is rejected" is_no_administrator
is_observed() {
  authorizer=observe start_kerberos broker && raftlog topic list &&
    soon grep -q 'would be rejected .* maps to the name of security.administrator' "$work/broker.log" &&
    curl -sf "$admin_url/metrics" | grep '^raftlog_kafka_missing_permissions_total.*operation="All"'
}
check "observe mode accepts that principal, and reports it" is_observed
require "the broker starts" start_kerberos broker
check "a missing ticket is named as the cause" rejects 'no Kerberos ticket' env KRB5CCNAME="$work/none" "$cli" topic list -b "$bootstrap" --sasl-mechanism GSSAPI

require "anna gets a ticket" sign_in anna
check "a replayed token is rejected" expect 'its token is a replay' /usr/bin/python3 "$interop/kerberos_replay.py" "$bootstrap"
other_service() {
  kadmin.local ktadd -norandkey -k "$work/broker.keytab" http/localhost &&
    rejects 'lacks the key' raftlog topic list --sasl-kerberos-service-name http
}
check "a ticket for another service in the keytab is rejected" other_service

rotates() {
  cp "$work/broker.keytab" "$work/stale.keytab" && cp "$KRB5CCNAME" "$work/earlier.ticket" &&
    kadmin.local ktadd -k "$work/broker.keytab" $service && sign_in anna && raftlog topic list &&
    KRB5CCNAME=$work/earlier.ticket raftlog topic list
}
check "a rotated keytab serves new and earlier tickets, without a restart" rotates
has_empty_keytab() {
  mv "$work/broker.keytab" "$work/good.keytab" && : >"$work/broker.keytab" &&
    rejects NETWORK_EXCEPTION raftlog topic list && soon grep -q 'broker.keytab has no readable key' "$work/broker.log" &&
    soon expect 'keytab .* has no readable key' curl -s "$admin_url/readyz?verbose" &&
    mv "$work/good.keytab" "$work/broker.keytab" && raftlog topic list
}
health_reports() {
  soon rejects "Kerberos authentication fails on broker.* $1" "$cli" cluster health -b "$bootstrap" --admin-url "$admin_url" \
    --sasl-user admin --sasl-password-file "$work/password"
}
health_names_keytab() {
  start_kerberos broker && mv "$work/broker.keytab" "$work/good.keytab" || return
  health_reports keytab
  local status=$?
  mv "$work/good.keytab" "$work/broker.keytab" && return $status
}
check "cluster health names a missing keytab" health_names_keytab
check "an empty keytab is logged and reported, and clients get a retriable error" has_empty_keytab
loses_replay_cache() {
  mkdir "$work/cache" && start_kerberos broker env KRB5RCACHEDIR="$work/cache" && rm -r "$work/cache" &&
    rejects NETWORK_EXCEPTION raftlog topic list && health_reports replay && mkdir "$work/cache" && raftlog topic list
}
check "a replay cache that fails later is reported, and clients get a retriable error" loses_replay_cache
has_hung_keytab() {
  mv "$work/broker.keytab" "$work/good.keytab" && mkfifo "$work/broker.keytab" || return
  health_reports 'keytab or the replay cache does not respond'
  local status=$?
  mv "$work/good.keytab" "$work/broker.keytab" && return $status
}
check "cluster health names a hung keytab" has_hung_keytab
has_stale_keytab() { start_kerberos stale && rejects 'another key version' raftlog topic list; }
check "a keytab without the current key is named as the cause" has_stale_keytab
has_other_host() {
  ! grep -q 'keytab has no key of' "$work/broker.log" && add_principal kafka/other.test other && start_kerberos other &&
    grep -q 'keytab has no key of kafka/localhost' "$work/broker.log"
}
check "the keytab of another host causes a warning" has_other_host
check "a keytab without the service's key stops the start" rejects 'kerberos.keytab: .* has no readable key of kafka/HOST' \
  timeout 30 "$broker" --config "$work/broker.yaml" --set listeners.0.sasl.kerberos.keytab="$work/anna.keytab" --set node.dataDir="$work/unused"
needs_replay_cache() {
  rejects 'cannot write its replay cache' env "$@" timeout 30 "$broker" --config "$work/broker.yaml" --set node.dataDir="$work/unused"
}
check "a replay cache that cannot be written stops the start" needs_replay_cache KRB5RCACHEDIR="$work/missing"
check "also if it follows TMPDIR" needs_replay_cache -u KRB5RCACHEDIR TMPDIR="$work/missing"

preload=$(faketime now printenv LD_PRELOAD)
# ahead OFFSET: restarts the broker with its clock ahead.
ahead() { start_kerberos broker env LD_PRELOAD="$preload" FAKETIME="$1" FAKETIME_DONT_FAKE_MONOTONIC=1; }
has_skew() { ahead +20m && rejects 'synchronize the clocks' raftlog topic list; }
check "clock skew is named as the cause" has_skew

has_expired() {
  sign_in anna -l 10m && kvno $service && rejects 'ticket has expired' faketime -f +20m "$cli" topic list -b "$bootstrap" --sasl-mechanism GSSAPI --timeout 3s
}
check "an expired ticket is named as the cause" has_expired

# The library renews a ticket after half of its lifetime, and waits 27 s for that in each request.
survives_hung_kdc() {
  local -x KRB5CCNAME=$work/mirror.ticket
  start_kerberos broker && kadmin.local modprinc -maxlife 8m anna && KRB5_CLIENT_KTNAME=$work/anna.keytab raftlog topic list &&
    echo second | raftlog produce orders && kill -STOP "${pids[kdc]}" &&
    launch_mirror "$KRB5CCNAME" env LD_PRELOAD="$preload" FAKETIME=+250s FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0 &&
    within 180 expect '^second$' timeout 10 kcat -b "$servers" -C -t orders -e -q
}
check "a mirror uses its valid ticket while the KDC hangs" survives_hung_kdc
kill -CONT "${pids[kdc]}" && crash standby

awaits_kdc() { stop kdc; KRB5_CLIENT_KTNAME=$work/anna.keytab KRB5CCNAME=MEMORY:cli rejects 'the KDC is unreachable' raftlog topic list; }
check "a client with a keytab retries a KDC that is down at its start" awaits_kdc
finish
