#!/usr/bin/env bash
# Runs the raftlog commands of the operations manual that the runbook suites do not: users, ACLs, quotas, features, a
# rolling restart, and the recovery from a lost only replica and from a lost majority.
#   tests/system/programs/manual.sh BROKER CLI
set -u
broker=$(realpath "${1:?usage: manual.sh BROKER CLI}") cli=$(realpath "${2:?name the CLI: raftlog}")
. "$(dirname "$0")/../lib.sh"
manual=$repository/docs/operating
needs jq python3
cd "$work" || exit
plan_cluster
echo admin-secret-of-the-manual >admin.password
echo billing-secret >billing.password
cat >broker.yaml <<END
node: { dataDir: "data-{node.id}" }
cluster: { seeds: "$seeds" }
listeners: [{ address: 127.0.0.1, security: saslPlaintext }]
security: { authorizer: acl, administrator: { name: admin, passwordFile: admin.password } }
END

# --yes answers the prompts.
raftlog() {
  timeout 120 "$cli" "$@" --yes -b "127.0.0.1:${client_ports[1]},127.0.0.1:${client_ports[2]}" \
    --admin-url "http://127.0.0.1:${admin_ports[1]}" --sasl-user admin --sasl-password-file admin.password
}
gives() { raftlog "${@:2}" -o json | tee /dev/stderr | jq -en "input | $1"; }

# follow PAGE VERB: runs each command of the page's code blocks that starts with VERB.
follow() {
  local lines line
  mapfile -t lines < <(grep "^ *raftlog $2" "$manual/$1")
  for line in "${lines[@]}"; do echo "$line" && eval "$line" || return; done
  [ ${#lines[@]} -gt 0 ]
}

# Stands in for "ssh nodeN sudo systemctl restart raftlog-broker". It does not wait until the broker is ready.
ssh() { local id=${1#node}; stop "broker-$id" && launch_node "$id" && restarted+=$id; }

# Applies the page's commands for broker 2 to each broker in turn.
restart_all() {
  local restarted='' id line
  for id in 1 2 3; do
    while read -r line; do eval "${line//2/$id}" </dev/null || return; done < <(block sh "$manual/maintenance.md")
  done
  [ "$restarted" = 123 ] && soon gives 'all(.items[]; .safeToStop and (.maintenance | not))' cluster maintenance status
}

needs_no_java_tool() { ! grep -rnE '^ *(\w+=")?kafka-[a-z-]+|kafka-[a-z-]+\.sh' "$manual" --include='*.md'; }
fill() { raftlog topic create orders -r 3 && soon raftlog partition transfer-leader orders-0 --to 1 && seq 100 | raftlog produce orders; }
has_all_records() { raftlog consume orders --until end | diff <(seq 100) -; }

check "no command of the manual is one of Kafka's tools" needs_no_java_tool
require "the brokers start" start_nodes 1 2 3
check "a topic has records on broker 1" fill
check "authentication.md" follow security/authentication.md user
check "acls.md" follow security/acls.md acl
check "the producer's ACLs are gone" soon gives '[.items[].principal] | unique == ["Group:finance", "User:billing"]' acl list
check "quotas.md" follow security/quotas.md quota
check "upgrading.md" follow upgrading.md "cluster features"
check "maintenance.md" restart_all

require "a topic has its only replica on broker 3" eval 'raftlog topic create clicks -p 1 -r 1 && raftlog partition reassign clicks-0 --to 3'
crash broker-3
rm -r data-3
require "broker 3 starts without its data" start_nodes 3
check "runbook.md: the partition restarts empty" soon follow runbook.md "partition elect-leader"
check "the cluster is healthy again" raftlog cluster health --wait
require "the topic is deleted" raftlog topic delete clicks

# Broker 2 loses its disk, and broker 3 is never replaced.
crash broker-{1,2,3}
check "lost-majority.md: the metadata is recovered" follow lost-majority.md "broker metadata"
rm -r data-2 data-3
require "broker 1 starts alone" start_nodes 1
require "broker 2 starts without its data" start_nodes 2
check "lost-majority.md: the lost voter is removed" follow lost-majority.md "cluster node remove"
check "the two remaining brokers vote" soon gives '[.items[] | [.id, .votes]] == [[1, true], [2, true]]' cluster nodes
check "lost-majority.md: the unclean election" soon follow lost-majority.md "partition elect-leader"
check "lost-majority.md: the reassignment" follow lost-majority.md "partition reassign"
check "no record of broker 1 is lost" has_all_records
finish
