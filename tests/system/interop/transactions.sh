#!/usr/bin/env bash
# Tests transactions and compaction with third-party clients, Kafka's tools and a stream processor. The broker's log
# cleaner is configured to run promptly.
#   tests/system/interop/transactions.sh BROKER
# RAFTLOG_KAFKA may name a folder with Kafka's jars in libs/, RAFTLOG_PYTHON a Python with kafka-python 2.2 or newer.
# The solution has to be built (`dotnet build -c Release`).
set -u
broker=${1:?usage: transactions.sh BROKER}
. "$(dirname "$0")/kafka.sh"
require "the broker starts" start_broker --set logging.level=warn \
  --set topicDefaults.log.cleaner.backoff.ms=500 --set groups.group.min.session.timeout.ms=1000
include transactions exchange transactions "$servers"
[ "$failed" -eq 0 ] || tail -20 "$work/broker.log"
finish
