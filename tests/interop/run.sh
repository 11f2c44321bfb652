#!/usr/bin/env bash
# Every interop suite against one fresh broker.
#   tests/interop/run.sh BROKER [RECORDS]
# BROKER is the executable (`dotnet publish broker -c Release -o DIR` makes DIR/raftlog-broker). RAFTLOG_KAFKA may name a folder with
# Apache Kafka's jars in libs/; without it, and without kcat, python3-kafka or Node, those suites are skipped. With it, Kafka's own broker is asked what it refuses, too.
set -u
broker=${1:?usage: run.sh BROKER [RECORDS]}
records=${2:-10000}
here=$(cd "$(dirname "$0")" && pwd)
. "$here/lib.sh"
work=$(mktemp -d)
"$broker" --set node.dataDir="$work/data" --set listeners.0.port=0 --set admin.port=0 --set logging.level=warn >"$work/out" 2>"$work/err" &
pid=$!
trap 'kill "$pid" 2>/dev/null; wait "$pid" 2>/dev/null; rm -rf "$work"' EXIT
if ! await_broker "$pid" "$work/out" "$work/err"; then
  echo "0 passed, 1 failed, 0 skipped"
  exit 1
fi

suites() {
  bash "$here/kcat.sh" "127.0.0.1:$port" "$records"
  /usr/bin/python3 "$here/kafka_python.py" "127.0.0.1:$port" "$records" || true
  if [ -d "$here/kafkajs/node_modules/kafkajs" ]; then
    (cd "$here/kafkajs" && node run.js "127.0.0.1:$port" "$records")
  else
    echo "skip kafkajs: not installed (npm install in tests/interop/kafkajs)"
    echo "0 passed, 0 failed, 1 skipped"
  fi
  /usr/bin/python3 "$here/compaction.py" "127.0.0.1:$port" || true
  dotnet run -c Release --project "$here/../RaftLog.Exchange" -- "127.0.0.1:$port" "$here"
  bash "$here/refusals.sh" "127.0.0.1:$port" "${RAFTLOG_KAFKA:-}"
  bash "$here/kafka_tools.sh" "127.0.0.1:$port" "${RAFTLOG_KAFKA:-}"
  bash "$here/transactions.sh" "$broker"
  bash "$here/logins.sh" "$broker" "${RAFTLOG_KAFKA:-}"
  bash "$here/tokens.sh" "$broker" "${RAFTLOG_KAFKA:-}"
  bash "$here/permissions.sh" "$broker" "${RAFTLOG_KAFKA:-}"
}

suites 2>&1 | tee "$work/suites"
kill -0 "$pid" 2>/dev/null || printf 'FAIL the broker died: %s\n0 passed, 1 failed, 0 skipped\n' "$(tail -1 "$work/err")" | tee -a "$work/suites"
add_up 11 "$work/suites"
