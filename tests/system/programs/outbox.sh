#!/usr/bin/env bash
# Runs the tests of the outbox and the inbox with PostgreSQL and MariaDB.
# With PostgreSQL, two services of two instances each move transfers and their receipts,
# while instances, brokers and the database are killed or paused. A shorter run uses Apache Kafka.
#   tests/system/programs/outbox.sh BROKER CLI [TRANSFERS]
# The solution has to be built (`dotnet build -c Release`).
set -u
broker=$(realpath "${1:?usage: outbox.sh BROKER CLI [TRANSFERS]}") cli=$(realpath "${2:?name the CLI: raftlog}") transfers=${3:-50000}
. "$(dirname "$0")/../interop/kafka.sh"
. "$(dirname "$0")/postgres.sh"
. "$(dirname "$0")/mariadb.sh"
cd "$work" || exit
built() { echo "$repository/tests/$1/$2/bin/Release/net11.0/$2"; }
instances=(payments-1 payments-2 ledger-1 ledger-2) accounts=100

sql() { psql -X -A -t -d "${run}_$1" -c "$2"; }

start_instance() {
  local service=${1%-*}
  [ ! -e "$1.log" ] || cat "$1.log" >>"$run.log"
  launch "$1" "$(built system RaftLog.Transfers)" "$service" "$postgres;Database=${run}_$service" "$bootstrap" $((transfers / accounts))
  await_line "$1" 'Application started'
}

start_services() {
  local instance
  soon "$cli" topic create transfers receipts -p 6 -b "$bootstrap" "$@" || return
  for instance in "${instances[@]}"; do start_instance "$instance" || return; done
}

receipts() { sql payments 'SELECT count(*) FROM "Effect"'; }
has_receipts() { [ "$(receipts)" -ge "$1" ]; }

# active_relay SERVICE: prints the instance that has the lease, or else the first.
active_relay() {
  if sql "$1" 'SELECT "Owner" FROM "RaftLogOutboxLease"' | grep -q "/${pids[$1-2]}/"; then echo "$1-2"; else echo "$1-1"; fi
}

has_other_relay() { [ "$(active_relay "${1%-*}")" != "$1" ]; }

kill_relay() { crash "$1" && start_instance "$1"; }

pause_relay() {
  kill -STOP "${pids[$1]}"
  within 30 has_other_relay "$1"
  local status=$?
  kill -CONT "${pids[$1]}"
  return $status
}

# The pauses outlast a lease, and a Raft election.
pause_for() { "${@:2}" STOP && sleep "$1" && "${@:2}" CONT; }
signal_broker() { kill "-$2" "${pids[$1]}"; }

fault() {
  case $1 in
    kill-payments | kill-ledger) kill_relay "$(active_relay "${1#*-}")" ;;
    pause-payments | pause-ledger) pause_relay "$(active_relay "${1#*-}")" ;;
    kill-broker) crash "broker-$2" && start_nodes "$2" ;;
    pause-broker) pause_for 4 signal_broker "broker-$2" ;;
    kill-kafka) crash kafka && restart_kafka ;;
    kill-database) signal_postgres KILL && ! wait "${pids[postgres]}" 2>/dev/null && within 30 restart_postgres ;;
    pause-database) pause_for 4 signal_postgres ;;
  esac
}

# inject FAULT...: spreads the faults evenly over the receipts, and waits for the last receipt.
inject() {
  local n=0 kind
  for kind; do
    n=$((n + 1))
    within 300 has_receipts $((transfers * n / ($# + 1))) && echo "$kind at $(receipts) receipts" && fault "$kind" $((n % 3 + 1)) || return
  done
  within 300 has_receipts "$transfers"
}

is_drained() { [ "$(sql payments 'SELECT count(*) FROM "RaftLogOutbox"')$(sql ledger 'SELECT count(*) FROM "RaftLogOutbox"')" = 00 ]; }
has_no_lag() { "$cli" group lag -b "$bootstrap" -o json | jq -e '.items | length > 0 and all(.lag == 0)'; }
stop_services() { for instance in "${instances[@]}"; do stop "$instance" || return; done; }

rows() { sql "$1" "SELECT \"Account\", \"Token\" FROM \"$2\" ORDER BY \"Account\", \"Id\""; }
has_each_transfer_once() { rows payments Transfer >committed && [ "$(wc -l <committed)" = "$transfers" ] && rows "$1" Effect | cmp committed -; }

# move RUN FAULT...
move() {
  run=$1
  require "$run: the services start" start_services
  check "$run: $transfers transfers get their receipts through $(($# - 1)) faults" inject "${@:2}"
  check "$run: the outboxes are empty" soon is_drained
  check "$run: the groups have read all repeats" soon has_no_lag
  check "$run: the instances stop" stop_services
  check "$run: each committed transfer, and no other, has one effect, in order" has_each_transfer_once ledger
  check "$run: and one receipt, in order" has_each_transfer_once payments
}

require "PostgreSQL starts" start_postgres max_connections=200 idle_in_transaction_session_timeout=20s
package_tests=(--filter-namespace '*.EntityFrameworkCore*')
check "the package's tests pass with PostgreSQL" env RAFTLOG_POSTGRES="$postgres" "$(built server RaftLog.Client.Tests)" "${package_tests[@]}"
# MariaDB's provider has no release for EF Core 11.
require "the tests build for EF Core 10" dotnet build "$repository/tests/server/RaftLog.Client.Tests" -c Release -v q -nologo \
  -p:EfCore=10 --artifacts-path "$work/efcore10"
require "MariaDB starts" start_mariadb
check "the package's tests pass with MariaDB and EF Core 10" env RAFTLOG_MARIADB="$mariadb" efcore10/bin/RaftLog.Client.Tests/release/RaftLog.Client.Tests "${package_tests[@]}"
stop mariadb

plan_cluster --set topicDefaults.default.replication.factor=3
require "the brokers start" start_nodes 1 2 3
faults=({kill,pause}-{payments,broker,ledger,database})
move raftlog "${faults[@]}" "${faults[@]}"
crash broker-{1,2,3}

if has_kafka; then
  require "Kafka starts" start_kafka transaction.state.log.{replication.factor,min.isr,num.partitions}=1 offsets.topic.num.partitions=1
  bootstrap=$kafka_address transfers=$((transfers / 10 / accounts * accounts))
  move kafka pause-payments kill-ledger kill-kafka
else
  skip "with Apache Kafka" "$no_kafka"
fi
finish
