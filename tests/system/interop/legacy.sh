#!/usr/bin/env bash
# Clients of the protocol versions that Kafka 4 has removed: kcat as for Kafka 0.9, kafka-python at each old api_version,
# and kafka-node. Each exchanges records with a current kcat.
#   tests/system/interop/legacy.sh BROKER
set -u
broker=${1:?usage: legacy.sh BROKER}
. "$(dirname "$0")/kafka.sh"
needs kcat
require "the broker starts" start_broker --set groups.group.initial.rebalance.delay.ms=0
seq 1 2000 | awk '{ print "key-" $1 % 7 ":value-" $1 }' >"$work/records"

current() { timeout 60 kcat -b "$servers" "$@"; }
old() { current -X api.version.request=false -X broker.version.fallback=0.9.0 "$@"; }

# exchanges WRITER READER CODEC
exchanges() {
  "$1" -P -t "$1-$2-$3" -p 0 -K: -z "$3" -l "$work/records" &&
    "$2" -C -t "$1-$2-$3" -p 0 -o beginning -e -q -f '%k:%s\n' | cmp - "$work/records"
}

resumes_in_a_group() {
  local read=(old -G old-kcat -e -q -X auto.offset.reset=earliest -f '%k:%s\n' old-current-none)
  "${read[@]}" | cmp - "$work/records" && echo later:on | old -P -t old-current-none -K: && [ "$("${read[@]}")" = later:on ]
}

for codec in none gzip snappy lz4; do
  check "kcat 0.9 writes with $codec, and a current client reads" exchanges old current "$codec"
  check "kcat 0.9 reads what a current client wrote with $codec" exchanges current old "$codec"
done
check "kcat 0.9 resumes from its group's commits" resumes_in_a_group
check "kcat 0.9 starts within a compressed batch" expect '^1999 value-2000$' old -C -t current-old-gzip -p 0 -o -1 -e -q -f '%o %s\n'

include kafka-python /usr/bin/python3 "$interop/legacy.py" "$servers"
if [ -d "$interop/kafka-node/node_modules/kafka-node" ]; then
  include kafka-node env -C "$interop/kafka-node" node run.js "$servers"
else
  missing_tool kafka-node "not installed (npm install in tests/system/interop/kafka-node)"
fi

check "a metric names the legacy clients" expect '^raftlog_kafka_legacy_requests_total.client_id="rdkafka",host="127.0.0.1"' curl -s "$admin_url/metrics"
logs_no_problem() { ! grep -E '"level":"(warn|error)"' "$work/broker.log"; }
check "the broker logs no problem" logs_no_problem
finish
