#!/usr/bin/env bash
# Tests the CLI against a new Apache Kafka broker: commands from every group, and the errors of RaftLog-only commands.
#   tests/system/interop/command-kafka.sh RAFTLOG [KAFKA]
# RAFTLOG is the executable; KAFKA (or RAFTLOG_KAFKA) a folder with Kafka's jars in libs/. Needs Java 17 or newer, and
# jq.
set -u
executable=$(realpath "${1:?usage: command-kafka.sh RAFTLOG [KAFKA]}")
kafka=${2:-}
. "$(dirname "$0")/kafka.sh"
needs_kafka
needs jq
unset "${!RAFTLOG_@}"

require "Kafka starts" start_kafka authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer super.users=User:ANONYMOUS \
  transaction.state.log.{replication.factor,min.isr,num.partitions}=1 offsets.topic.num.partitions=1 group.initial.rebalance.delay.ms=0

# Kafka has no admin endpoint, so use its client port: an unrelated broker may be listening on the default admin port.
raftlog() { XDG_CONFIG_HOME=$work "$executable" -b "$kafka_address" --admin-url "http://$kafka_address" --timeout 60s "$@"; }

# gives FILTER VALUE WORD... : asserts that raftlog succeeds and that the jq FILTER yields VALUE from its JSON.
# Kafka's broker applies a change after its controller has responded, so a check of a change needs `soon`.
gives() {
  local out
  out=$(raftlog "${@:3}" -o json) && [ "$(jq -c "$1" <<<"$out")" = "$2" ] && return
  echo "raftlog ${*:3}: $1 is not $2 in: $out"
  return 1
}

# refuses CODE TEXT WORD... : asserts that raftlog exits with CODE and prints TEXT.
refuses() {
  local out
  out=$(raftlog "${@:3}" 2>&1)
  [ $? = "$1" ] && grep -qF -- "$2" <<<"$out" && return
  echo "raftlog ${*:3}: not $1 and '$2': $out"
  return 1
}

cluster() {
  soon gives '.item | [.clusterId, .controller, .brokers[0].state]' '["MkU3OEVBNTcwNTJENDM2Qg",1,"up"]' cluster status &&
    gives '[.item.members[0] | .id, .role]' '[1,"leader"]' cluster raft &&
    gives 'any(.items[]; .name == "metadata.version" and .level > 0)' true cluster features list &&
    gives '.items[0].status' '"done"' cluster reassignments throttle 200MiB
}

topics() {
  raftlog topic create orders archive -p 2 -c retention.ms=7d &&
    raftlog topic config set orders max.message.bytes=2MiB &&
    soon gives '[.item.configs[] | .name + "=" + .value]' '["max.message.bytes=2097152","retention.ms=604800000"]' topic describe orders &&
    refuses 6 TOPIC_ALREADY_EXISTS topic create orders
}

records() {
  printf '%s\n' 0:a:one 0:b:two 1:c:three | raftlog produce orders -f '%p:%k:%v' -H from=shop -z zstd &&
    gives '[.items[] | [.partition, .offset, .key, .value]] | sort' '[[0,0,"a","one"],[0,1,"b","two"],[1,0,"c","three"]]' consume orders --until end &&
    gives .item.records 3 topic copy orders archive &&
    raftlog topic trim archive --before @1 --yes &&
    gives '[.items[].value]' '["two"]' consume archive --until end
}

groups() {
  gives '.items | length' 3 consume orders -g billing -n 3 &&
    soon gives '.item | [.state, .lag]' '["Empty",0]' group describe billing &&
    raftlog group seek billing --to start --yes &&
    soon gives '[.items[].lag]' '[2,1]' group lag &&
    raftlog group delete billing --yes &&
    refuses 5 GROUP_ID_NOT_FOUND group describe billing
}

transactions() {
  soon gives '[.items[] | .transactionalId, .state] | unique' '["Ongoing","checkout"]' txn list --topic payments &&
    expect 'blocks? read_committed consumers of payments-0 at offset 0' eval 'raftlog consume payments --until end 2>&1' &&
    raftlog txn abort checkout --yes &&
    soon gives '.items' '[]' txn list --topic payments &&
    gives .item.transactionalId '"checkout"' txn describe checkout
}

users() {
  echo open-sesame | raftlog user add alice &&
    soon gives '[.items[] | .name, .mechanisms]' '["alice",["SCRAM-SHA-256","SCRAM-SHA-512"]]' user list &&
    raftlog user remove alice --yes &&
    soon gives .items '[]' user list
}

permissions() {
  raftlog acl add --user alice --consumer --topic orders --group billing &&
    soon gives '[.items[] | .operation] | sort' '["describe","read"]' acl list --topic orders &&
    raftlog acl remove --user alice --yes &&
    soon gives .items '[]' acl list
}

quotas() {
  raftlog quota set --user alice producer_byte_rate=1MiB &&
    soon gives '[.items[] | .user, .quota, .value]' '["alice","producer_byte_rate",1048576]' quota list
}

benchmarks() {
  gives .item.records 50 bench roundtrip --records 50 &&
    raftlog topic delete archive --yes &&
    soon gives '[.items[].name]' '["orders","payments"]' topic list
}

debugging() {
  gives '[.items[] | .id, .answers]' '[1,2]' debug ping -n 2 &&
    gives '[.items[0].gaps[].missing | sub(".*/"; "")]' '["metrics.txt","readyz.txt","restartz.txt"]' debug bundle --file "$work/bundle.zip"
}

configs_and_partitions() {
  raftlog cluster config set log.cleaner.backoff.ms=30s &&
    soon gives '[.items[] | .value, .source]' '["30000","cluster"]' cluster config get log.cleaner.backoff.ms &&
    raftlog cluster config unset log.cleaner.backoff.ms &&
    raftlog partition reassign orders-0 --to 1 --yes &&
    gives '[.items[0].partitions[].result]' '["not-needed"]' partition elect-leader orders-0 &&
    gives '[.items[0].topics[].topic]' '["orders"]' top orders --interval 100ms
}

check "cluster" cluster

# The producer writes until it is fenced, and never commits.
check "a topic for transactions" raftlog topic create payments
launch producer become_tool org.apache.kafka.tools.ProducerPerformance --topic payments --num-records 1000 --record-size 10 --throughput 1 \
  --transactional-id checkout --transaction-duration-ms 600000 --producer-props bootstrap.servers="$kafka_address" transaction.timeout.ms=600000

check "topic" topics
check "produce, consume, copy and trim" records
check "group" groups
check "cluster config, partition and top" configs_and_partitions
check "txn" transactions
check "user" users
check "acl" permissions
check "quota" quotas
check "bench, which leaves no topic" benchmarks
check "debug, whose bundle lacks only the admin endpoint" debugging
check "explain says that it needs RaftLog" refuses 3 "Apache Kafka does not" explain slow
finish
