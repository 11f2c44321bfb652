#!/usr/bin/env bash
# Tests the rejection of malformed batches. If Kafka's jars are available, runs the same checks against Apache Kafka to
# confirm the expected results.
#   tests/system/interop/refusals.sh BOOTSTRAP [KAFKA]
set -u
bootstrap=${1:?usage: refusals.sh BOOTSTRAP [KAFKA]}
kafka=${2:-}
. "$(dirname "$0")/kafka.sh"

check "refusals" /usr/bin/python3 "$interop/refusals.py" "$bootstrap"
if has_kafka; then
  require "Kafka starts" start_kafka
  check "refusals are Kafka's" /usr/bin/python3 "$interop/refusals.py" "$kafka_address" Kafka
else
  skip "refusals of Kafka's own broker" "$no_kafka"
fi
finish
