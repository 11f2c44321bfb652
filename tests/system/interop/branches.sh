#!/usr/bin/env bash
# Tests that Java and librdkafka groups with auto.offset.reset=latest skip no record after a restore or an unclean election.
#   tests/system/interop/branches.sh BROKER CLI [KAFKA]
# BROKER and CLI are the executables; KAFKA (or RAFTLOG_KAFKA) a folder with Kafka's jars in libs/. Needs Java 17 and kcat.
set -u
broker=${1:?usage: branches.sh BROKER CLI [KAFKA]} cli=${2:?usage: branches.sh BROKER CLI [KAFKA]}
kafka=${3:-}
. "$(dirname "$0")/kafka.sh"
needs_kafka
needs kcat
export XDG_CONFIG_HOME=$work/config XDG_STATE_HOME=$work/state
plan_cluster --set tiering.url="file://$work/bucket" --set groups.offsets.topic.num.partitions=1 \
  --set groups.group.initial.rebalance.delay.ms=0 --set autoCreateTopics=false
groups=(classic consumer kcat)

raftlog() { "$cli" "$@" -b "127.0.0.1:${client_ports[3]}" --admin-url "http://127.0.0.1:${admin_ports[3]}"; }
produce() { seq -f "$2-%g" "$3" | raftlog produce "$1"; } # TOPIC TAG COUNT

become_consumer() { # GROUP TOPIC
  [ "$1" != kcat ] || exec kcat -b "$bootstrap" -u -G "$1" "$2"
  become_tool org.apache.kafka.tools.consumer.ConsoleConsumer --bootstrap-server "$bootstrap" --topic "$2" --group "$1" \
    --command-property group.protocol="$1"
}

read_all() { # TOPIC TAG COUNT: runs each group until it has the last of these records, and asserts that it has them all
  local group
  for group in "${groups[@]}"; do launch "$group" become_consumer "$group" "$1"; done
  for group in "${groups[@]}"; do
    await_line "$group" "^$2-$3\$" || return
    stop "$group"
    expect "^$3\$" grep -c "^$2-" "$work/$group.log" || return
  done
}

create() { # TOPIC [OPTION...]: creates a topic whose first 10 records all groups have read
  local group
  tool org.apache.kafka.tools.TopicCommand --bootstrap-server "$bootstrap" --create --topic "$@" --config remote.storage.enable=true &&
    produce "$1" old 10 || return
  for group in "${groups[@]}"; do raftlog group seek "$group" -t "$1" --to end --yes || return; done
}

read_lost() { produce "$1" lost 10 && read_all "$1" lost 10; }
read_new() { produce "$1" new 15 && read_all "$1" new 15; }

replacement() {
  local before
  create replaced && raftlog cluster backup || return
  before=$(date -u +%FT%T.%3NZ)
  read_lost replaced && raftlog topic restore replaced --replace --before "$before" --yes && read_new replaced
}

deletion() {
  create deleted && produce deleted unread 5 && raftlog cluster backup || return
  raftlog topic delete deleted --yes && raftlog topic restore deleted && read_all deleted unread 5
}

has_isr() { expect "Isr: $2" tool org.apache.kafka.tools.TopicCommand --bootstrap-server "$bootstrap" --describe --topic "$1"; }

unclean_election() {
  create elected --replica-assignment 1:2 --config min.insync.replicas=1 && soon has_isr elected "[12],[12]" || return
  stop broker-2
  read_lost elected || return
  crash broker-1
  start_nodes 2 && soon raftlog partition elect-leader elected-0 --unclean --yes && read_new elected && start_nodes 1
}

lost_cluster() {
  create restored && soon raftlog cluster backup && read_lost restored || return
  crash broker-{1,2,3}
  rm -r "$work"/data-*
  start_nodes 1 2 3 && raftlog cluster restore --yes && read_new restored
}

require "three brokers form a cluster" start_nodes 1 2 3
check "groups read the new records after topic restore --replace" replacement
check "groups read their backlog in a deleted topic that is restored" deletion
check "groups read the new records after an unclean election" unclean_election
check "groups read the new records after cluster restore" lost_cluster
finish
