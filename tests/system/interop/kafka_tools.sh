#!/usr/bin/env bash
# Apache Kafka's own command-line tools against a broker.
#   tests/system/interop/kafka_tools.sh BOOTSTRAP [KAFKA]
# KAFKA (or RAFTLOG_KAFKA) is a folder with Kafka's jars in libs/, such as an unpacked Apache Kafka 4.x release.
# Needs Java 17 or newer.
set -u
bootstrap=${1:?usage: kafka_tools.sh BOOTSTRAP [KAFKA]}
kafka=${2:-}
. "$(dirname "$0")/kafka.sh"
needs_kafka
run=$(date +%s)-$$
topic=tools-$run

topics() { tool org.apache.kafka.tools.TopicCommand --bootstrap-server "$bootstrap" "$@"; }
configs() { tool kafka.admin.ConfigCommand --bootstrap-server "$bootstrap" "$@"; }

describes_configs() {
  configs --describe --topic "$topic" --all >"$work/configs" || return 1
  expect "retention.ms=70000 .*DYNAMIC_TOPIC_CONFIG:retention.ms=70000" cat "$work/configs" || return 1
  expect "segment.bytes=1073741824" cat "$work/configs"
}

alters_topic_configs() {
  configs --alter --topic "$topic" --add-config 'retention.ms=70000,cleanup.policy=[compact,delete]' || return 1
  describes_configs || return 1
  configs --alter --topic "$topic" --delete-config cleanup.policy || return 1
  configs --describe --topic "$topic" >"$work/configs" && ! grep -q cleanup.policy "$work/configs"
}

refuses_an_existing_topic() {
  ! topics --create --topic "$topic" --partitions 1 >"$work/out" && grep -q "Topic '$topic' already exists." "$work/out"
}

adds_partitions() {
  topics --alter --topic "$topic" --partitions 4 || return 1
  expect "PartitionCount: 4" topics --describe --topic "$topic"
}

refuses_a_bad_config() { ! configs --alter --topic "$topic" --add-config retention.ms=soon >"$work/out" && grep -qi "retention.ms" "$work/out"; }

sets_quotas() { # the quota allows a 10 s burst, then the rest takes 5 s; only the minimum duration is checked
  local client=(--entity-type clients --entity-name "$topic") start=$SECONDS
  configs --alter "${client[@]}" --add-config producer_byte_rate=20000,request_percentage=200 || return 1
  expect "client-id '$topic' are producer_byte_rate=20000.0, request_percentage=200.0" configs --describe "${client[@]}" || return 1
  expect "300 records sent" tool org.apache.kafka.tools.ProducerPerformance --topic "$topic-quota" --num-records 300 --record-size 1000 \
    --throughput -1 --producer-props bootstrap.servers="$bootstrap" client.id="$topic" || return 1
  [ $((SECONDS - start)) -ge 4 ] || { echo "nobody was held back"; return 1; }
  configs --alter "${client[@]}" --delete-config producer_byte_rate,request_percentage || return 1
  ! configs --describe "${client[@]}" | grep rate
}

broker_id() { topics --describe --topic "$topic" | grep -oE 'Leader: [0-9]+' | head -1 | cut -d' ' -f2; }
broker_configs() { expect "num.partitions=" configs --describe --entity-type brokers --entity-name "$(broker_id)" --all; }

console_round_trip() {
  seq 1 100 | sed 's/^/line-/' >"$work/in"
  tool org.apache.kafka.tools.ConsoleProducer --bootstrap-server "$bootstrap" --topic "$topic-console" <"$work/in" || return 1
  tool org.apache.kafka.tools.consumer.ConsoleConsumer --bootstrap-server "$bootstrap" --topic "$topic-console" --partition 0 \
    --offset earliest --max-messages 100 --timeout-ms 20000 >"$work/out" || return 1
  grep '^line-' "$work/out" | cmp - "$work/in"
}

perf_test() {
  expect "20000 records sent" tool org.apache.kafka.tools.ProducerPerformance --topic "$topic" --num-records 20000 --record-size 200 \
    --throughput -1 --producer-props bootstrap.servers="$bootstrap" acks=all enable.idempotence=true || return 1
  local sum
  sum=$(tool org.apache.kafka.tools.GetOffsetShell --bootstrap-server "$bootstrap" --topic "$topic" | grep "^$topic:" | awk -F: '{ s += $3 } END { print s }')
  [ "$sum" = 20000 ] || { echo "end offsets add up to $sum"; return 1; }
}

delete_records() {
  echo "{\"partitions\":[{\"topic\":\"$topic\",\"partition\":0,\"offset\":10}],\"version\":1}" >"$work/delete.json"
  expect "low_watermark: 10" tool org.apache.kafka.tools.DeleteRecordsCommand --bootstrap-server "$bootstrap" --offset-json-file "$work/delete.json" || return 1
  expect "^$topic:0:10$" tool org.apache.kafka.tools.GetOffsetShell --bootstrap-server "$bootstrap" --topic "$topic" --time -2
}

groups() { tool org.apache.kafka.tools.consumer.group.ConsumerGroupCommand --bootstrap-server "$bootstrap" "$@"; }
group=tools-group-$run

console_group() { # a console consumer with --group reads what is new to the group, and commits
  tool org.apache.kafka.tools.consumer.ConsoleConsumer --bootstrap-server "$bootstrap" --topic "$topic-console" --group "$group" \
    --from-beginning --max-messages "$1" --timeout-ms 30000 >"$work/group-out"
  [ "$(grep -c '^line-' "$work/group-out")" = "$1" ] || { cat "$work/group-out"; return 1; }
}

resets_offsets() {
  expect "$topic-console +0 +40" groups --reset-offsets --group "$group" --topic "$topic-console" --to-offset 40 --execute || return 1
  expect "$topic-console +0 +40 +100 +60" groups --describe --group "$group" || return 1
  console_group 60
}

deletes_offsets_and_group() {
  expect "Successful" groups --delete-offsets --group "$group" --topic "$topic-console" || return 1
  expect "was successful" groups --delete --group "$group" || return 1
  ! groups --list | grep -q "^$group$"
}

formats() { # FORMATTER PATTERN: the formatter prints such a line for a record of __consumer_offsets
  launch formatter become_tool org.apache.kafka.tools.consumer.ConsoleConsumer --bootstrap-server "$bootstrap" --topic __consumer_offsets \
    --from-beginning --formatter "org.apache.kafka.tools.consumer.$1"
  await_line formatter "$2"
  local status=$?
  stop formatter 2>/dev/null
  return $status
}

reads_the_offsets_topic() {
  formats OffsetsMessageFormatter "\"group\":\"$group\",\"topic\":\"$topic-console\",\"partition\":0.*\"offset\":100" &&
    formats GroupMetadataMessageFormatter "\"group\":\"$group\".*\"protocolType\":\"consumer\""
}

# Groups of the consumer protocol (KIP-848).
new_group=tools-new-group-$run

produce_lines() { # FROM TO
  seq "$1" "$2" | sed 's/^/line-/' | tool org.apache.kafka.tools.ConsoleProducer --bootstrap-server "$bootstrap" --topic "$topic-new"
}

readers=()
reader() { # NAME PROTOCOL: starts a console consumer
  launch "$1" become_tool org.apache.kafka.tools.consumer.ConsoleConsumer --bootstrap-server "$bootstrap" --topic "$topic-new" --group "$new_group" \
    --from-beginning --consumer-property "group.protocol=$2"
  readers+=("$1")
}

stop_readers() { # console consumers commit and leave at SIGTERM
  local name
  for name in "${readers[@]}"; do stop "$name" 2>/dev/null; done
  readers=()
}

readers_have() { [ "$(cat "$work"/reader-* | grep -c '^line-')" -ge "$1" ] && [ "$(cat "$work"/reader-* | grep '^line-' | sort -u | wc -l)" -eq "$1" ]; }

reads_in_a_new_group() {
  topics --create --topic "$topic-new" --partitions 4 --replication-factor 1 || return 1
  produce_lines 1 100 || return 1
  reader reader-1 consumer
  until_expect "$new_group +[0-9]* *.* Stable +1$" groups --describe --group "$new_group" --state || return 1
  until_expect "" readers_have 100
}

describes_members() {
  groups --describe --group "$new_group" --members --verbose >"$work/members" || return 1
  expect "CURRENT-EPOCH" cat "$work/members" || return 1
  expect "$topic-new:0,1,2,3 .*$topic-new:0,1,2,3" cat "$work/members"
}

upgrades_and_downgrades() { # classic and KIP-848 members share a group, which downgrades when the latter leaves
  stop_readers
  until_expect "$new_group .*Empty +0$" groups --describe --group "$new_group" --state || return 1
  groups --delete --group "$new_group" || return 1
  rm -f "$work"/reader-*
  reader reader-1 classic
  until_expect "$new_group +Classic +consumer" tool org.apache.kafka.tools.GroupsCommand --bootstrap-server "$bootstrap" --list || return 1
  until_expect "" readers_have 100 || return 1
  reader reader-2 consumer
  until_expect "$new_group +Consumer +consumer" tool org.apache.kafka.tools.GroupsCommand --bootstrap-server "$bootstrap" --list || return 1
  until_expect "$new_group +[0-9]* *.* Stable +2$" groups --describe --group "$new_group" --state || return 1
  produce_lines 101 200 || return 1
  until_expect "" readers_have 200 || return 1
  stop reader-2
  until_expect "$new_group +Classic +consumer" tool org.apache.kafka.tools.GroupsCommand --bootstrap-server "$bootstrap" --list || return 1
  produce_lines 201 300 || return 1
  until_expect "" readers_have 300
}

resumes_in_the_new_group() { # nothing is left to read: all consumed offsets were committed
  stop_readers
  tool org.apache.kafka.tools.consumer.ConsoleConsumer --bootstrap-server "$bootstrap" --topic "$topic-new" --group "$new_group" \
    --consumer-property group.protocol=consumer --timeout-ms 15000 >"$work/again"
  ! grep '^line-' "$work/again"
}

check "kafka-topics --create" expect "Created topic" topics --create --topic "$topic" --partitions 3 --replication-factor 1 --config retention.ms=60000
check "kafka-topics --create refuses an existing topic with Kafka's text" refuses_an_existing_topic
check "kafka-topics --list" expect "^$topic$" topics --list
check "kafka-topics --describe" expect "PartitionCount: 3.*ReplicationFactor: 1.*retention.ms=60000" topics --describe --topic "$topic"
check "kafka-topics --alter adds partitions" adds_partitions
check "kafka-configs alters and describes topic configs with sources and synonyms" alters_topic_configs
check "kafka-configs refuses a value that is not one" refuses_a_bad_config
check "kafka-configs describes a broker" broker_configs
check "kafka-configs sets quotas, which hold a producer back" sets_quotas
check "kafka-producer-perf-test, idempotent; kafka-get-offsets" perf_test
check "kafka-delete-records, then the earliest offset" delete_records
check "kafka-get-offsets --time max-timestamp" expect "^$topic:0:[0-9]+" tool org.apache.kafka.tools.GetOffsetShell --bootstrap-server "$bootstrap" --topic "$topic" --time -3
check "kafka-log-dirs" expect "\"partition\":\"$topic-0\"" tool org.apache.kafka.tools.LogDirsCommand --bootstrap-server "$bootstrap" --describe --topic-list "$topic"
check "kafka-broker-api-versions" expect "Produce\(0\): 0 to 13" tool org.apache.kafka.tools.BrokerApiVersionsCommand --bootstrap-server "$bootstrap"
check "kafka-features" expect "Feature: metadata.version" tool org.apache.kafka.tools.FeatureCommand --bootstrap-server "$bootstrap" describe
check "kafka-metadata-quorum --status" expect "LeaderId" tool org.apache.kafka.tools.MetadataQuorumCommand --bootstrap-server "$bootstrap" describe --status
check "kafka-metadata-quorum --replication" expect "Leader" tool org.apache.kafka.tools.MetadataQuorumCommand --bootstrap-server "$bootstrap" describe --replication
check "kafka-cluster cluster-id" expect "Cluster ID: .{22}" tool org.apache.kafka.tools.ClusterTool cluster-id --bootstrap-server "$bootstrap"
check "console producer, and console consumer by partition" console_round_trip
check "console consumer in a group" console_group 100
check "kafka-consumer-groups --describe: offsets and lag" expect "$topic-console +0 +100 +100 +0" groups --describe --group "$group"
check "kafka-consumer-groups --describe --state" expect "$group .*Empty" groups --describe --group "$group" --state
check "kafka-consumer-groups --list --state" expect "$group +Empty" groups --list --state Empty
check "kafka-consumer-groups --list --type" expect "$group +Classic" groups --list --type classic
check "kafka-consumer-groups --reset-offsets, and the group goes on from there" resets_offsets
check "the offsets and group formatters read __consumer_offsets" reads_the_offsets_topic
check "kafka-groups --list" expect "$group +Classic +consumer" tool org.apache.kafka.tools.GroupsCommand --bootstrap-server "$bootstrap" --list
check "kafka-consumer-groups --delete-offsets, --delete" deletes_offsets_and_group
check "kafka-features: group.version" expect "Feature: group.version.*FinalizedVersionLevel: 1" tool org.apache.kafka.tools.FeatureCommand --bootstrap-server "$bootstrap" describe
check "console consumer with group.protocol=consumer" reads_in_a_new_group
check "kafka-consumer-groups --describe --members --verbose of a consumer group" describes_members
check "kafka-consumer-groups --describe: offsets and lag of a consumer group" until_expect "$topic-new +0 +[0-9]+ +[0-9]+ +0" groups --describe --group "$new_group"
check "kafka-groups --list: a consumer group" expect "$new_group +Consumer +consumer" tool org.apache.kafka.tools.GroupsCommand --bootstrap-server "$bootstrap" --list
check "a group changes its protocol with its members, and no record is skipped" upgrades_and_downgrades
check "a consumer group goes on from its commits" resumes_in_the_new_group
stop_readers
check "kafka-topics --delete" topics --delete --topic "$topic"
finish
