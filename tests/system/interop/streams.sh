#!/usr/bin/env bash
# Tests exactly-once processing with Kafka Streams. Two instances of OrderCounter.java run against three brokers. While
# input flows, one instance commits too late, the other is killed inside a transaction and loses its state, and then
# each broker is killed in turn.
#   tests/system/interop/streams.sh BROKER
# RAFTLOG_KAFKA names a folder with Kafka's jars in libs/, and RAFTLOG_KAFKA_STREAMS a folder with the jars of
# kafka-streams and rocksdbjni. Needs a JDK 17 or newer, and kcat.
set -u
broker=${1:?usage: streams.sh BROKER}
. "$(dirname "$0")/kafka.sh"
needs_kafka
needs javac kcat python3
streams=${RAFTLOG_KAFKA_STREAMS:-}
for jar in kafka-streams rocksdbjni; do
  compgen -G "$streams/$jar*.jar" >/dev/null || skip_suite "needs a folder with the jar of $jar in RAFTLOG_KAFKA_STREAMS"
done
classpath="$work/classes:$kafka/libs/*:$streams/*"

topics() { tool org.apache.kafka.tools.TopicCommand --bootstrap-server "$bootstrap" "$@"; }
create_topic() { topics --create --topic "$1" --partitions 6 --replication-factor 3; }

# launch_instance NAME: RocksDB unpacks its library into java.io.tmpdir, and a killed JVM leaves it there.
launch_instance() {
  launch "$1" java -Xmx256m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Djava.io.tmpdir="$work" -cp "$classpath" \
    OrderCounter "$bootstrap" "$work/$1.state" "$work/$1.pause" "$work/$1.commit"
}

# Prints "ORDER:CUSTOMER" up to 200 times a second, while the file `flowing` exists.
generate_orders() {
  local order=0
  while [ -e "$work/flowing" ]; do
    for _ in {1..20}; do echo "order-$((++order)):customer-$((RANDOM % 100))"; done
    sleep 0.1
  done
}
produce_orders() { exec kcat -P -b "$bootstrap" -t orders -K : -X enable.idempotence=true < <(generate_orders | tee "$work/orders"); }
end_input() { rm "$work/flowing" && { wait "${pids[input]}" || ! cat "$work/input.log"; }; }

# read_updates ISOLATION: saves the output topic in the file ISOLATION, as lines of "CUSTOMER COUNT ORDER".
# librdkafka reports a partition's end only after an empty fetch, so a fetch must not wait for the next commit.
read_updates() { timeout 60 kcat -C -b "$bootstrap" -t counts -e -q -X fetch.wait.max.ms=1 -X isolation.level="$1" -f '%k %s\n' >"$work/$1"; }

# has_committed N: the first N orders have a committed update.
has_committed() {
  read_updates read_committed &&
    ! head -n "$1" "$work/orders" | cut -d : -f 1 | grep -vxFf <(cut -d ' ' -f 3 "$work/read_committed") | sed 's/$/ has no update/' | grep -m 5 .
}

# catches_up: every order that has been generated so far gets a committed update.
catches_up() { within 180 has_committed "$(wc -l <"$work/orders")" || ! tail -n 10 "$work"/{first,second}.log; }

has_store() { compgen -G "$work/$1.state/counter/*/rocksdb/store/CURRENT"; }
both_process() { within 180 has_store first && within 180 has_store second && catches_up; }
has_internal_topics() {
  expect 'ReplicationFactor: 3' topics --describe --topic counter-by-customer-repartition &&
    expect 'ReplicationFactor: 3.*cleanup.policy=compact' topics --describe --topic counter-store-changelog
}

# updates_of ORDER ISOLATION: prints how many updates the order has.
updates_of() { read_updates "$2" && awk -v order="$1" '$3 == order { n++ } END { print n + 0 }' "$work/$2"; }

commits_after_the_timeout() {
  mkfifo "$work/second.commit"
  await_line second '^delaying a commit' || return
  within 90 grep -h 'Aborting the transaction of counter.*timed out' "$work"/broker-?.log && : >"$work/second.commit"
}

paused_order=none
crashes_inside_a_transaction() {
  touch "$work/first.pause"
  await_line first '^paused after ' || return
  paused_order=$(sed -n 's/^paused after //p' "$work/first.log")
  soon expect '^[1-9]' updates_of "$paused_order" read_uncommitted && crash first && expect '^0$' updates_of "$paused_order" read_committed
}

restores_its_state() {
  rm -r "$work"/first.{state,pause}
  launch_instance first
  within 180 grep '^restored [1-9]' "$work/first.log" || ! tail "$work/first.log"
}

# Each broker has its turn, so the run loses the controller and the coordinators of the group and of the transactions.
survives_crash_of() { crash "broker-$1" && catches_up && start_nodes "$1" && catches_up; }

closes_cleanly() {
  stop "$1"
  grep -qx 'state NOT_RUNNING' "$work/$1.log" && ! grep -qx 'state ERROR' "$work/$1.log" && return
  tail -30 "$work/$1.log"
  return 1
}

each_order_has_one_update() { read_updates read_committed && diff <(sort "$work/orders") <(awk '{ print $3 ":" $1 }' "$work/read_committed" | sort); }
counts_are_consecutive() { awk '$2 != ++count[$1] { print "expected " count[$1] ": " $0; exit 1 } END { if (!NR) exit 1 }' "$work/read_committed"; }
has_aborted_updates() {
  expect '^([2-9]|[0-9]{2,})$' updates_of "$paused_order" read_uncommitted &&
    [ "$(wc -l <"$work/read_uncommitted")" -gt "$(wc -l <"$work/read_committed")" ]
}

require "the application compiles" javac -proc:none -cp "$classpath" -d "$work/classes" "$interop/OrderCounter.java"
plan_cluster
require "the brokers start" start_nodes 1 2 3
for topic in orders counts; do require "the topic $topic is created" create_topic $topic; done
launch_instance first
launch_instance second
touch "$work/flowing" "$work/orders"
launch input produce_orders

check "two instances count orders in RocksDB stores" both_process
exit_if_failed
check "the repartition topic and the changelog have three replicas" has_internal_topics
check "an instance commits a transaction that has timed out" commits_after_the_timeout
check "processing continues after the late commit" catches_up
exit_if_failed
check "an instance is killed inside a transaction that has written an update" crashes_inside_a_transaction
check "without its state directory, the instance restores its stores from the changelog" restores_its_state
check "processing continues after the instance's restart" catches_up
exit_if_failed
for id in 1 2 3; do
  check "processing continues while broker $id is killed and restarted" survives_crash_of $id
  exit_if_failed
done
check "all input is acknowledged" end_input
check "all input is processed" catches_up
for instance in first second; do check "the $instance instance had no fatal error, and closes" closes_cleanly $instance; done
check "read_committed: each order has exactly one update" each_order_has_one_update
check "read_committed: each customer's counts are 1, 2, 3 and so on" counts_are_consecutive
check "read_uncommitted: there are more updates, among them that of the killed transaction" has_aborted_updates
echo "     $(wc -l <"$work/orders") orders, $(wc -l <"$work/read_committed") committed updates, $(wc -l <"$work/read_uncommitted") with the aborted ones"
finish
