#!/usr/bin/env bash
# Tests share groups with Apache Kafka's own tools.
#   tests/system/interop/shares.sh BROKER [RECORDS]
# RAFTLOG_KAFKA names a folder with Kafka's jars in libs/.
set -u
broker=${1:?usage: shares.sh BROKER [RECORDS]} records=${2:-20000}
. "$(dirname "$0")/kafka.sh"
needs_kafka
require "the broker starts" start_broker --set topicDefaults.num.partitions=3

run() { tool "org.apache.kafka.tools.$1" --bootstrap-server "$servers" "${@:2}"; }
configs() { tool kafka.admin.ConfigCommand --bootstrap-server "$servers" --entity-type groups "$@"; }
groups() { run consumer.group.ShareGroupCommand "$@"; }
metrics() { curl -sf --noproxy '*' "http://127.0.0.1:${admin_url##*:}/metrics"; }

check "kafka-producer-perf-test" expect "^$records records sent" run ProducerPerformance --topic jobs --num-records "$records" --record-size 20 --throughput -1
check "kafka-configs --alter" configs --entity-name workers --alter --add-config 'share.auto.offset.reset=earliest,raftlog.share.retry.backoff.ms=[10,20]'
check "kafka-configs --describe" expect 'DYNAMIC_GROUP_CONFIG:share.auto.offset.reset=earliest' configs --describe
check "kafka-console-share-consumer" expect "total of $records messages" run consumer.ConsoleShareConsumer --topic jobs --group workers --max-messages "$records" --timeout-ms 60000
check "metrics count the accepted records" expect "^raftlog_share_records_total\{group=\"workers\",topic=\"jobs\",event=\"accepted\"\} $records\$" metrics
check "kafka-share-groups --list" expect 'workers +Empty' groups --list --state
check "kafka-share-groups --describe" expect 'workers +jobs +0 +[0-9]+ +0' groups --describe --group workers
check "kafka-share-groups --reset-offsets" expect 'workers +jobs +2 +0' groups --reset-offsets --group workers --topic jobs --to-earliest --execute
check "kafka-share-consumer-perf-test" expect ", $records, [0-9]+\$" run ShareConsumerPerformance --topic jobs --group workers --num-records "$records" --threads 2 --timeout 60000
check "VerifiableShareConsumer" expect '"name":"offsets_acknowledged".*"success":true' run VerifiableShareConsumer --topic jobs --group-id verified --max-messages "$records" --acknowledgement-mode sync --offset-reset-strategy earliest
check "kafka-share-groups --delete-offsets" expect 'jobs +Successful' groups --delete-offsets --group workers --topic jobs
check "kafka-share-groups --delete" expect 'was successful' groups --delete --group verified
finish
