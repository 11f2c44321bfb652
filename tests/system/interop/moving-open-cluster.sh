#!/usr/bin/env bash
# Runs the commands of docs/operating/moving-from-kafka.md against three Apache Kafka brokers with
# allow.everyone.if.no.acl.found=true, as on Amazon MSK, while clients with and without ACLs keep running.
#   RAFTLOG_KAFKA=FOLDER tests/system/interop/moving-open-cluster.sh BROKER CLI
set -u
broker=$(realpath "${1:?usage: moving-open-cluster.sh BROKER CLI}") cli=$(realpath "${2:?name the CLI: raftlog}")
. "$(dirname "$0")/moving-guide.sh"
open_to_everyone=true
read -r -a ports < <(free_ports 9)
old=127.0.0.1:${ports[0]} secured=127.0.0.1:${ports[3]}

# The user shop relies on the setting. The user billing has a literal and a prefixed ACL.
declare -A topic_of=([shop]=orders [billing]=billing.invoices)

# Kafka 4 rejects the SCRAM of librdkafka before 2.6.1, so the clients use PLAIN.
plain_users='org.apache.kafka.common.security.plain.PlainLoginModule required user_shop="shop-secret" user_billing="billing-secret";'

start_source() {
  local id listeners
  for id in 0 1 2; do
    listeners=PLAINTEXT://127.0.0.1:${ports[id]},SASL_SSL://127.0.0.1:${ports[id + 3]}
    printf '%s\n' process.roles=broker,controller "node.id=$id" "log.dirs=$work/kafka-$id" controller.listener.names=CONTROLLER \
      "controller.quorum.voters=0@127.0.0.1:${ports[6]},1@127.0.0.1:${ports[7]},2@127.0.0.1:${ports[8]}" \
      "listeners=$listeners,CONTROLLER://127.0.0.1:${ports[id + 6]}" "advertised.listeners=$listeners" \
      listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL "${kafka_security[@]}" \
      allow.everyone.if.no.acl.found=true default.replication.factor=3 min.insync.replicas=2 offsets.topic.num.partitions=3 \
      sasl.enabled.mechanisms=SCRAM-SHA-512,PLAIN "listener.name.sasl_ssl.plain.sasl.jaas.config=$plain_users" \
      offsets.retention.minutes=43200 group.initial.rebalance.delay.ms=0 >"kafka-$id.properties"
    format_kafka "kafka-$id.properties" && launch_kafka "kafka-$id" "kafka-$id.properties" || return
  done
  for id in 0 1 2; do await "kafka-$id" accepts_connections "127.0.0.1:${ports[id]}" || return; done
}

# with_login USER COMMAND...: adds kcat's flags for the source's secured listener.
with_login() {
  exec "${@:2}" -b "$secured" -X security.protocol=SASL_SSL -X ssl.ca.location=kafka-ca.crt -X sasl.mechanism=PLAIN \
    -X "sasl.username=$1" -X "sasl.password=$1-secret"
}

can_write() { (echo 0 | with_login "$1" kcat -P -t probe -X message.timeout.ms=3000); }

prepare_source() {
  local user
  soon raftlog topic create "${topic_of[@]}" probe -p 3 --profile old &&
    raftlog acl add --user billing --producer --consumer --topic billing. --group billing. --prefixed --profile old &&
    raftlog acl add --user billing --consumer --topic probe-billing --group billing --profile old || return
  for user in "${!topic_of[@]}"; do soon can_write "$user" || return; done
}

# Each record is a request of its own client, so that a missing ACL shows at once, and no record is in flight at the end.
produce_until_switch() {
  local n=0
  until [ -e switch ]; do
    n=$((n + 1))
    (echo "$n" | with_login "$1" kcat -P -t "${topic_of[$1]}" -X enable.idempotence=true -X log_level=3) || echo "ERROR: record $n"
  done
}

consume_at_source() { with_login "$1" kcat -G "$1" -X auto.offset.reset=earliest -u -q "${topic_of[$1]}" >"$1.read"; }

start_clients() {
  local user
  for user in "${!topic_of[@]}"; do
    launch "$user-producer" produce_until_switch "$user"
    launch "$user-consumer" consume_at_source "$user"
  done
  clients_advance
}

has_read_more() { [ "$(wc -l <"$1.read")" -gt "$2" ]; }
clients_advance() {
  local user
  for user in "${!topic_of[@]}"; do soon has_read_more "$user" $(($(wc -l 2>/dev/null <"$user.read") + 3)) || return; done
}

has_read_all() { [ "$(wc -l <"$1.read")" = "$(kcat -C -b "$old" -t "${topic_of[$1]}" -e -q | wc -l)" ]; }

# A consumer stops only when it is idle, because kcat commits a record that arrives with SIGTERM without printing it.
# More records follow, so that its group has some left to read in RaftLog.
stop_clients() {
  local user
  touch switch
  for user in "${!topic_of[@]}"; do
    wait "${pids[$user-producer]}" && soon has_read_all "$user" && stop "$user-consumer" &&
      (printf 'last-%s\n' {1..9} | with_login "$user" kcat -P -t "${topic_of[$user]}" -X sticky.partitioning.linger.ms=0) || return
  done
}

saw_no_error() { ! grep . ./*-producer.log ./*-consumer.log; }

reads_the_rest_once() {
  local user
  for user in "${!topic_of[@]}"; do
    timeout 120 kcat -b "$new" -G "$user" -X auto.offset.reset=earliest -e -q "${topic_of[$user]}" >>"$user.read" &&
      sort "$user.read" | cmp - <(kcat -C -b "$old" -t "${topic_of[$user]}" -e -q | sort) || return
  done
}

check_warns_of() { gives "any(.item.problems[]; .code == \"$1\" and (tostring | contains(\"$2\")))" mirror start kafka --dry-run --profile new; }

require "Kafka starts" start_source
require "the brokers start" start_target
check "the profiles" follow "# Moving from Kafka"
require "Kafka has users with and without ACLs" prepare_source
require "the clients run" start_clients
check "Prepare" follow "## Prepare"
check "the clients continue" clients_advance
check "the check names the shorter offset retention" check_warns_of lowerLimit offsets.retention.minutes
check "the check names the missing APIs" check_warns_of missingApis StreamsGroupHeartbeat
check "Copy" follow "## Copy"
check "a checkpoint completes" soon gives '.items[0] | .checkpointAt and .groups == 2' mirror status --profile new
check "the copies have three replicas" gives 'all(.items[]; .replicas == 3)' topic list --profile new
check "the clients still continue" clients_advance
check "the clients stop" stop_clients
check "no client has seen an error" saw_no_error
check "Switch" follow "## Switch"
check "each group reads the rest once" reads_the_rest_once
finish
