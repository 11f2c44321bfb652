#!/usr/bin/env bash
# Tests transactions and compaction with third-party clients, Kafka's tools and a stream processor. The broker's log
# cleaner is configured to run promptly.
#   tests/interop/transactions.sh BROKER
# RAFTLOG_KAFKA may name a folder with Kafka's jars in libs/, RAFTLOG_PYTHON a Python with kafka-python 2.2 or newer.
set -u
broker=${1:?usage: transactions.sh BROKER}
here=$(cd "$(dirname "$0")" && pwd)
. "$here/lib.sh"
work=$(mktemp -d)
"$broker" --set node.dataDir="$work/data" --set listeners.0.port=0 --set admin.port=0 --set logging.level=warn \
  --set topicDefaults.log.cleaner.backoff.ms=500 --set groups.group.min.session.timeout.ms=1000 >"$work/out" 2>"$work/err" &
pid=$!
trap 'kill "$pid" 2>/dev/null; wait "$pid" 2>/dev/null; rm -rf "$work"' EXIT
await_broker "$pid" "$work/out" "$work/err" || exit 1
dotnet run -c Release --project "$here/../RaftLog.Exchange" -- transactions "127.0.0.1:$port" "$here" || { tail -20 "$work/err"; exit 1; }
