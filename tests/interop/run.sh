#!/usr/bin/env bash
# The interop suites against one fresh broker: all of them, or those named (the labels in run_suite).
#   tests/interop/run.sh BROKER [RECORDS [SUITE...]]
# BROKER is the executable (`dotnet publish broker -c Release -o DIR` creates DIR/raftlog-broker). RAFTLOG_KAFKA may
# name a directory with Apache Kafka's jars in libs/; the malformed batch checks then also run against Apache Kafka.
# Suites are skipped if they need the jars, kcat, python3-kafka or Node and these are missing.
set -u
broker=${1:?usage: run.sh BROKER [RECORDS [SUITE...]]}
records=${2:-10000}
suites=("${@:3}")
[ $# -gt 2 ] || suites=(kcat kafka-python kafkajs compaction exchange refusals kafka-tools transactions logins tokens permissions)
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

run_suite() {
  case $1 in
    kcat) bash "$here/kcat.sh" "127.0.0.1:$port" "$records" ;;
    kafka-python) /usr/bin/python3 "$here/kafka_python.py" "127.0.0.1:$port" "$records" ;;
    kafkajs)
      if [ -d "$here/kafkajs/node_modules/kafkajs" ]; then
        (cd "$here/kafkajs" && node run.js "127.0.0.1:$port" "$records")
      else
        echo "skip kafkajs: not installed (npm install in tests/interop/kafkajs)"
        echo "0 passed, 0 failed, 1 skipped"
      fi
      ;;
    compaction) /usr/bin/python3 "$here/compaction.py" "127.0.0.1:$port" ;;
    exchange) dotnet run -c Release --project "$here/../RaftLog.Exchange" -- "127.0.0.1:$port" "$here" ;;
    refusals) bash "$here/refusals.sh" "127.0.0.1:$port" "${RAFTLOG_KAFKA:-}" ;;
    kafka-tools) bash "$here/kafka_tools.sh" "127.0.0.1:$port" "${RAFTLOG_KAFKA:-}" ;;
    transactions) bash "$here/transactions.sh" "$broker" ;;
    logins | tokens | permissions) bash "$here/$1.sh" "$broker" "${RAFTLOG_KAFKA:-}" ;;
    *) echo "FAIL $1: there is no such suite" ;;
  esac
}

for suite in "${suites[@]}"; do run_suite "$suite"; done 2>&1 | tee "$work/suites"
kill -0 "$pid" 2>/dev/null || printf 'FAIL the broker died: %s\n0 passed, 1 failed, 0 skipped\n' "$(tail -1 "$work/err")" | tee -a "$work/suites"
add_up "${#suites[@]}" "$work/suites"
