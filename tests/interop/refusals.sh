#!/usr/bin/env bash
# Tests the rejection of malformed batches. If Kafka's jars are available, runs the same checks against Apache Kafka to
# confirm the expected results.
#   tests/interop/refusals.sh BOOTSTRAP [KAFKA]
set -u
bootstrap=${1:?usage: refusals.sh BOOTSTRAP [KAFKA]}
kafka=${2:-}
here=$(cd "$(dirname "$0")" && pwd)
. "$here/lib.sh"
. "$here/kafka.sh"
work=$(mktemp -d)
kafka_pid=
trap '[ -z "$kafka_pid" ] || { kill "$kafka_pid" 2>/dev/null; wait "$kafka_pid" 2>/dev/null; }; rm -rf "$work"' EXIT

check "refusals" /usr/bin/python3 "$here/refusals.py" "$bootstrap"
if has_kafka; then
  quiet_kafka
  start_kafka
  check "refusals are Kafka's" /usr/bin/python3 "$here/refusals.py" "$kafka_address" Kafka
else
  skip "refusals of Kafka's own broker" "no folder with Kafka's libs/ was given, or Java is missing"
fi
finish
