#!/usr/bin/env bash
# Mirrors a new Apache Kafka broker into three RaftLog brokers while brokers of both are killed, and runs the commands of
# docs/operating/moving-from-kafka.md as written.
#   RAFTLOG_KAFKA=FOLDER tests/system/interop/moving.sh BROKER CLI [KILLS]
set -u
broker=$(realpath "${1:?usage: moving.sh BROKER CLI [KILLS]}") cli=$(realpath "${2:?name the CLI: raftlog}") kills=${3:-20}
. "$(dirname "$0")/moving-guide.sh"
open_to_everyone=false
read -r -a kafka_ports < <(free_ports 3)
old=127.0.0.1:${kafka_ports[0]} secured=127.0.0.1:${kafka_ports[1]}
codecs=(none gzip snappy lz4 zstd) protocols=(classic consumer)

has_problem() { gives "any(.items[].problems[]; .code == \"$1\" and .resources == [\"$2\"])" mirror status --profile new; }

start_source() {
  local controller=127.0.0.1:${kafka_ports[2]}
  kafka_address=$old
  start_kafka "listeners=PLAINTEXT://$old,SASL_SSL://$secured,CONTROLLER://$controller" "advertised.listeners=PLAINTEXT://$old,SASL_SSL://$secured" \
    "controller.quorum.voters=1@$controller" listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL \
    "${kafka_security[@]}" \
    transaction.state.log.{replication.factor,min.isr,num.partitions}=1 offsets.topic.num.partitions=1 group.initial.rebalance.delay.ms=0 \
    log.cleaner.backoff.ms=200 broker.session.timeout.ms=2000 broker.heartbeat.interval.ms=500
}

# records SERVERS TOPIC ISOLATION: prints every field of every record, as librdkafka reads them.
records() { timeout 120 kcat -C -b "$1" -t "$2" -e -q -Z -X isolation.level="$3" -f '%p %o %T %k %h %s\n' | sort -k1,1n -k2,2n; }

is_equal() {
  local topic isolation
  for topic; do
    for isolation in read_committed read_uncommitted; do
      records "$old" "$topic" $isolation >expected && [ -s expected ] && records "$new" "$topic" $isolation | cmp expected - || return
    done
  done
}

last_values() { records "$1" prices read_committed | awk '{ last[$4] = $0 } END { for (key in last) if (last[key] !~ /NULL$/) print last[key] }' | sort; }
has_equal_last_values() { last_values "$old" >expected && [ -s expected ] && last_values "$new" | cmp expected -; }
is_compacted() { echo "filler:$SECONDS" | kcat -P -b "$old" -t prices -K: && [ "$(records "$old" prices read_committed | wc -l)" -lt 300 ]; }

# open_transaction TOPIC: leaves a transaction of the id "open" at the source.
open_transaction() {
  launch producer become_tool org.apache.kafka.tools.ProducerPerformance --topic "$1" --num-records 10000 --record-size 10 --throughput 20 --transactional-id open \
    --transaction-duration-ms 600000 --producer-props bootstrap.servers="$old" transaction.timeout.ms=600000
  soon gives '[.items[].transactionalId] | index("open")' txn list --topic "$1" --profile old
  local status=$?
  crash producer
  return $status
}

fill() {
  local codec round
  soon raftlog topic create orders stream -p 3 --profile old && raftlog topic create trimmed transactions --profile old &&
    raftlog topic create wide -p 100 --profile old &&
    raftlog topic create prices -c cleanup.policy=compact -c segment.ms=100 -c min.cleanable.dirty.ratio=0.01 --profile old || return
  for codec in "${codecs[@]}"; do
    seq 200 | sed 's/.*/k&:order &/' | kcat -P -b "$old" -t orders -K: -H "codec=$codec" -z "$codec" &&
      seq 200 | kcat -P -b "$old" -t trimmed -z "$codec" &&
      seq 200 | kcat -P -b "$old" -t transactions -z "$codec" -X transactional.id=committed || return
    for round in 1 2 3; do
      { seq $((100 - round)) | sed "s/.*/k&:$codec $round/" && echo k1:; } | kcat -P -b "$old" -t prices -K: -Z -z "$codec" -X transactional.id=prices || return
    done
  done
  open_transaction transactions && raftlog txn abort open --profile old && seq 1000 | sed 's/.*/&:&/' | kcat -P -b "$old" -t wide -K: &&
    raftlog topic trim trimmed --before @333 --profile old && soon is_compacted &&
    echo "$RAFTLOG_PASSWORD_BILLING" | raftlog user add billing --profile old &&
    raftlog acl add --user billing --consumer --topic orders --group billing --profile old &&
    raftlog quota set --user billing consumer_byte_rate=1MiB --profile old &&
    raftlog group config set billing consumer.session.timeout.ms=50000 --profile old
}

# consume SERVERS COUNT: each client's group reads COUNT further records of orders, and appends them to its file.
consume() {
  local protocol
  for protocol in "${protocols[@]}"; do
    tool org.apache.kafka.tools.consumer.ConsoleConsumer --bootstrap-server "$1" --topic orders --group "java-$protocol" --from-beginning --max-messages "$2" \
      --timeout-ms 60000 --command-property group.protocol="$protocol" | grep '^order' >>"java-$protocol.read" || return
  done
  timeout 120 kcat -b "$1" -G librdkafka -X auto.offset.reset=earliest -c "$2" -q orders >>librdkafka.read &&
    raftlog consume orders -g billing -n "$2" -b "$1" >>billing.read
}

has_read_everything_once() {
  local file
  for file in *.read; do sort "$file" | cmp - <(kcat -C -b "$new" -t orders -e -q | sort) || return; done
}

# An idempotent producer writes throughout. Every fifth kill is Kafka's, which takes longest to restart.
kill_brokers() {
  local n id
  launch producer become_tool org.apache.kafka.tools.ProducerPerformance --topic stream --num-records 100000000 --record-size 100 --throughput 500 \
    --producer-props bootstrap.servers="$old" compression.type=lz4
  for n in $(seq "$kills"); do
    if [ $((n % 5)) = 0 ]; then
      crash kafka
      restart_kafka || return
    else
      id=$((n % 3 + 1))
      crash "broker-$id"
      start_nodes "$id" || return
    fi
    soon gives '.items[0].state == "copying"' mirror status --profile new || return
  done
  crash producer
  soon is_caught_up
}

# Kafka's throttled responses list no partitions. It admits 2 MB about every 17 s, so this copy needs 50 s.
copies_under_a_quota() {
  raftlog quota set --client-id raftlog-mirror consumer_byte_rate=200KiB --profile old && raftlog topic create throttled --profile old &&
    head -c 4500000 /dev/urandom | base64 -w 10000 | kcat -P -b "$old" -t throttled -X batch.size=50000 && within 120 is_equal throttled &&
    ! grep UNKNOWN_SERVER_ERROR broker-?.log && raftlog quota unset --client-id raftlog-mirror consumer_byte_rate --profile old
}

promotes_quickly() {
  local start=$SECONDS
  raftlog mirror promote kafka --topics wide --profile new && echo "$((SECONDS - start)) s" && [ $((SECONDS - start)) -lt 15 ]
}

# A mirror that has not yet seen the deletion may report "diverged" instead.
stops_at_a_recreated_topic() {
  raftlog topic delete trimmed --profile old && soon has_problem deleted trimmed-0 &&
    soon raftlog topic create trimmed --profile old && echo other | kcat -P -b "$old" -t trimmed || return
  local start=$SECONDS
  soon has_problem recreated trimmed-0 && [ $((SECONDS - start)) -lt 30 ] &&
    gives 'any(.item.causes[]; .code == "mirrorFailed")' explain partition trimmed-0 --profile new &&
    raftlog topic delete trimmed --profile new && soon is_equal trimmed
}

# Kafka cuts its log at the torn batch when it starts, and then appends other records.
stops_at_a_truncated_log() {
  crash kafka
  truncate -s -1 kafka/logs/trimmed-0/*.log && restart_kafka && soon gives .item topic describe trimmed --profile old && seq 5 | kcat -P -b "$old" -t trimmed || return
  local start=$SECONDS
  soon has_problem diverged trimmed-0 && [ $((SECONDS - start)) -lt 30 ] &&
    gives 'any(.item.causes[]; .code == "mirrorFailed")' explain partition trimmed-0 --profile new &&
    raftlog topic delete trimmed --profile new && soon is_equal trimmed
}

forces_a_promotion() {
  open_transaction transactions && soon is_caught_up &&
    gives '.item.partitions[0].abortedTransactions == 1' mirror promote kafka --topics transactions --force --profile new &&
    echo last | kcat -P -b "$new" -t transactions && records "$new" transactions read_committed | tail -1 | grep last
}

# A new producer must not be taken for one of the source.
keeps_new_producers() {
  local n before
  before=$(records "$new" stream read_committed | wc -l)
  for n in $(seq 20); do echo "new $n" | raftlog produce stream --profile new || return; done
  [ "$(records "$new" stream read_committed | wc -l)" = $((before + 20)) ]
}

exports_the_same() {
  raftlog cluster export --profile old >kafka.yaml && raftlog cluster apply kafka.yaml -b "$servers" &&
    raftlog cluster export -b "$servers" | diff kafka.yaml - && gives '.items == []' cluster apply kafka.yaml -b "$servers"
}

require "Kafka starts" start_source
require "the brokers start" start_target
check "the profiles" follow "# Moving from Kafka"
check "Kafka has plain, compacted, trimmed and transactional topics in every codec" fill
check "the groups read a part at the source" consume "$old" 400
check "Prepare" follow "## Prepare"
check "Copy" follow "## Copy"
check "the mirror catches up" soon is_caught_up
check "both isolation levels give equal records" is_equal orders trimmed transactions wide
check "a compacted topic has equal last values" has_equal_last_values
check "$kills brokers are killed" kill_brokers
check "the records are still equal" is_equal stream orders transactions
check "a quota at the source only slows the copy" copies_under_a_quota
check "a recreated topic stops its partition" stops_at_a_recreated_topic
check "a truncated log stops its partition" stops_at_a_truncated_log
check "100 partitions are promoted within 15 s" promotes_quickly
check "no transaction hangs after a forced promotion" forces_a_promotion
check "the groups read a further part at the source" consume "$old" 100
check "Switch" follow "## Switch"
check "the groups read the rest" consume "$new" 500
check "no group has missed or repeated a record" has_read_everything_once
check "producers with mirrored ids lose nothing" keeps_new_producers
seq 10 | sed 's/.*/new&:order new &/' | raftlog produce orders -f '%k:%v' --profile new >/dev/null
check "The way back" follow "## The way back"
check "Kafka has the new records" is_equal orders

require "an empty broker starts" start_broker
check "an export of Kafka, applied to an empty RaftLog, exports the same file" exports_the_same
finish
