#!/usr/bin/env bash
# Tests reassignments, rollbacks and leader elections with Apache Kafka's tools on a new three-broker cluster.
#   tests/system/interop/cluster.sh BROKER [KAFKA]
# BROKER is the executable; KAFKA (or RAFTLOG_KAFKA) a folder with Kafka's jars in libs/. Needs Java 17 or newer.
set -u
broker=${1:?usage: cluster.sh BROKER [KAFKA]}
kafka=${2:-}
. "$(dirname "$0")/kafka.sh"
needs_kafka
plan_cluster --set logging.level=info

topics() { tool org.apache.kafka.tools.TopicCommand --bootstrap-server "$bootstrap" "$@"; }
reassign() { tool org.apache.kafka.tools.reassign.ReassignPartitionsCommand --bootstrap-server "$bootstrap" "$@"; }
elect() { tool org.apache.kafka.tools.LeaderElectionCommand --bootstrap-server "$bootstrap" "$@"; }
quorum() { tool org.apache.kafka.tools.MetadataQuorumCommand --bootstrap-server "$bootstrap" "$@"; }

produce() { # TOPIC COUNT [BYTES]
  seq 1 "$2" | awk -v bytes="${3:-0}" 'BEGIN { pad = sprintf("%" bytes "s", "") } { print "line-" $0 pad }' | tool org.apache.kafka.tools.ConsoleProducer --bootstrap-server "$bootstrap" --topic "$1" --producer-property acks=all
}

holds() { # TOPIC COUNT: asserts that the only partition has exactly these lines
  expect "^$1:0:$2$" tool org.apache.kafka.tools.GetOffsetShell --bootstrap-server "$bootstrap" --topic "$1" || return
  tool org.apache.kafka.tools.consumer.ConsoleConsumer --bootstrap-server "$bootstrap" --topic "$1" --partition 0 --offset earliest \
    --max-messages "$2" --timeout-ms 60000 >"$work/read"
  [[ $(grep -c '^line-' "$work/read") == "$2" && $(grep '^line-' "$work/read" | sort -u | wc -l) == "$2" ]] || { tail -5 "$work/read"; return 1; }
}

plan() { # FILE TOPIC REPLICAS
  echo "{\"version\":1,\"partitions\":[{\"topic\":\"$2\",\"partition\":0,\"replicas\":[$3]}]}" >"$work/$1"
}

execute() { # FILE ROLLBACK [OPTION...]: starts the reassignment in FILE and saves the rollback plan
  local file=$1 rollback=$2
  shift 2
  reassign --reassignment-json-file "$work/$file" --execute "$@" >"$work/executed" || { cat "$work/executed"; return 1; }
  grep '^{' "$work/executed" | head -1 >"$work/$rollback"
  expect "Successfully started partition reassignment" cat "$work/executed"
}

completed() { until_expect "Reassignment of partition $2-0 is completed" reassign --reassignment-json-file "$work/$1" --verify; }

moves() {
  topics --create --topic moved --replica-assignment 1:2 || return 1
  produce moved 1000 4000 || return 1
  plan there moved 2,3
  execute there back --throttle 50000000 || return 1
  completed there moved || return 1
  until_expect "Leader: 2.*Replicas: 2,3.*Isr: [23],[23]" topics --describe --topic moved || return 1
  holds moved 1000
}

rolls_back() {
  expect '"replicas":\[1,2\]' cat "$work/back" || return 1
  execute back again || return 1
  completed back moved || return 1
  until_expect "Leader: 1.*Replicas: 1,2" topics --describe --topic moved || return 1
  holds moved 1000
}

# Keep the throttles while a broker is down: to remove them, the tool would wait for that broker.
pending() { expect "still in progress" reassign --reassignment-json-file "$work/$1" --verify --preserve-throttles; }

# The tool rejects a fenced target broker, so a throttle delays the reassignment until that broker is down.
cancels() {
  plan stuck moved 1,3
  execute stuck back --throttle 1 || return 1
  crash broker-3
  pending stuck || return 1
  expect "Successfully cancelled" reassign --reassignment-json-file "$work/stuck" --cancel --preserve-throttles || return 1
  start_nodes 3 || return 1
  until_expect "No partition reassignments found" reassign --list || return 1
  expect "Replicas: 1,2" topics --describe --topic moved || return 1
  completed back moved
}

# The only replica's broker goes down during a throttled rollback. No other broker may become leader, especially not the
# former replica, which now has only part of the log.
rolls_back_to_an_empty_broker() {
  topics --create --topic alone --replica-assignment 1 || return 1
  produce alone 1000 4000 || return 1
  plan there alone 3
  execute there back || return 1
  completed there alone || return 1
  until_expect "to other brokers" grep -h "alone-0 was reassigned" "$work/broker-1.log" || return 1
  execute back again --throttle 1 || return 1
  crash broker-3
  pending back || return 1
  crash broker-1
  start_nodes 1 || return 1
  pending back || return 1
  start_nodes 3 || return 1
  execute back again --additional --throttle 100000000 || return 1
  completed back alone || return 1
  holds alone 1000
}

elects_the_preferred() {
  topics --create --topic led --replica-assignment 2:1:3 || return 1
  produce led 10 || return 1
  crash broker-2
  until_expect "Leader: [13]" topics --describe --topic led || return 1
  start_nodes 2 || return 1
  until_expect "Isr: [123],[123],[123]" topics --describe --topic led || return 1

  # Automatic leader rebalancing may already have elected the preferred leader.
  until_expect "Successfully completed leader election|Valid replica already elected" elect --election-type preferred --topic led --partition 0 || return 1
  until_expect "Leader: 2" topics --describe --topic led || return 1
  holds led 10
}

changes_voters() { # a seed that was removed stays out until it is added
  local directory
  directory=$(sed -n 's/^directory.id=//p' "$work/data-3/meta.properties")
  expect "Removed +KRaft controller 3" quorum remove-controller --controller-id 3 --controller-directory-id "$directory" || return 1
  expect "^3 .*Observer" quorum describe --replication || return 1
  expect "Added controller 3" quorum --command-config "$work/data-3/meta.properties" add-controller || return 1
  expect "^3 .*(Follower|Leader)" quorum describe --replication
}

check "three brokers form a cluster" start_nodes 1 2 3
check "kafka-metadata-quorum names three voters" until_expect "CurrentVoters:.*1.*2.*3" quorum describe --status
check "kafka-metadata-quorum remove-controller, add-controller" changes_voters
check "kafka-reassign-partitions --execute with a throttle, --verify" moves
check "kafka-reassign-partitions takes it back with what it had printed" rolls_back
check "kafka-reassign-partitions --cancel, --list" cancels
check "a partition that goes back to a broker without its records waits for them" rolls_back_to_an_empty_broker
check "kafka-leader-election --election-type preferred" elects_the_preferred
finish
