#!/usr/bin/env bash
# The interop suites against one fresh broker: all of them, or those named (the labels in run_suite).
#   tests/system/interop/run.sh BROKER [RECORDS [SUITE...]]
# BROKER is the executable (`dotnet publish broker -c Release -o DIR` creates DIR/raftlog-broker). RAFTLOG_KAFKA may
# name a directory with Apache Kafka's jars in libs/; the malformed batch checks then also run against Apache Kafka.
# Suites are skipped if they need the jars, kcat, python3-kafka or Node and these are missing.
# The suites exchange and transactions need the solution to be built (`dotnet build -c Release`).
set -u
broker=${1:?usage: run.sh BROKER [RECORDS [SUITE...]]}
records=${2:-10000}
suites=("${@:3}")
[ $# -gt 2 ] || suites=(kcat kafka-python kafkajs compaction exchange refusals kafka-tools transactions logins tokens permissions)
. "$(dirname "$0")/kafka.sh"
require "the broker starts" start_broker --set logging.level=warn

run_suite() {
  case $1 in
    kcat) include "$1" bash "$interop/kcat.sh" "$servers" "$records" ;;
    kafka-python) include "$1" /usr/bin/python3 "$interop/kafka_python.py" "$servers" "$records" ;;
    kafkajs) kafkajs_suite "$servers" "$records" ;;
    compaction) include "$1" /usr/bin/python3 "$interop/compaction.py" "$servers" ;;
    exchange) include "$1" exchange "$servers" ;;
    refusals) include "$1" bash "$interop/refusals.sh" "$servers" ;;
    kafka-tools) include "$1" bash "$interop/kafka_tools.sh" "$servers" ;;
    transactions | logins | tokens | permissions) include "$1" bash "$interop/$1.sh" "$broker" ;;
    *) fail "$1: there is no such suite" /dev/null ;;
  esac
}

for suite in "${suites[@]}"; do run_suite "$suite"; done
is_running broker || fail "the broker died" "$work/broker.log"
finish
