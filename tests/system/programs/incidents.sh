#!/usr/bin/env bash
# Causes one incident after another in three brokers. The CLI, the admin API, the metrics and the dashboard must show the
# true figure. In Prometheus, the incident's alert must fire and clear, and no other critical alert may fire.
#   tests/system/programs/incidents.sh BROKER CLI
# Needs prometheus, kcat, jq, curl and python3.
# shellcheck disable=SC2317 # The table names the functions.
set -u
broker=${1:?usage: incidents.sh BROKER CLI} cli=${2:?usage: incidents.sh BROKER CLI}
. "$(dirname "$0")/../lib.sh"
. "$repository/tests/system/programs/prometheus.sh"
needs prometheus kcat jq curl python3

# An incident has the functions cause_NAME and cure_NAME. An age is compared in minutes, rounded down to ten.
# NAME ; true figure ; alert ; CLI command ; its field ; admin API route ; its field ; series ; dashboard panel
incidents='
stuck_member;20100;GroupFallsBehind;group describe billing;.item | select(.lag == null).lagMax;groups/billing;select(.lag == null).lagRange.max;raftlog_group_lag_max_bound{group="billing",bound="upper"};Largest lag of a partition
trimmed_backlog;5000;;group describe reports;.item.lag;groups?search=reports;.items[0].lag;raftlog_group_lag_max{group="reports"};Lag
old_records;500;GroupNearRetention;group list;.items[0].lagTimeMs / 60000 | floor - floor % 10;groups/archive;.lagMs.max / 60000 | floor - floor % 10;raftlog_group_lag_seconds{group="archive",exact="true"};Oldest unread record
dead_letters;37;DeadLettersWaiting;queue list;.items[0].deadLetters;groups?type=share;.items[0].deadLetters.waiting.min;raftlog_share_dead_letters_waiting;Waiting dead letters
offline_partition;1;PartitionsWithoutLeader;topic list;[.items[] | select(.state == "offline")] | length;overview;.counts.leaderless;raftlog_cluster_offline_partitions;Offline partitions
isolated_broker;0;BrokerFenced;topic list;[.items[] | select(.state == "offline")] | length;overview;.counts.leaderless;raftlog_partitions_leaderless;Offline partitions'

raftlog() { "$cli" -b "$servers" --admin-url "$admin" "$@"; }
api() { curl -sS --noproxy '*' --fail-with-body -m 30 -H 'Content-Type: application/json' "$admin/api/v1/$1" "${@:2}"; }
produce() { timeout 60 kcat -b "$servers" -P -t "$1" -p 0 "${@:2}"; }
query() { ask query --data-urlencode "query=$1"; }

# The member commits nothing. Its lag grows until the alert has fired.
cause_stuck_member() {
  raftlog topic create orders -p 1 && seq 20000 | produce orders || return
  launch member kcat -b "$servers" -G billing -q -X auto.offset.reset=earliest -X enable.auto.offset.store=false -X enable.auto.commit=false orders
  local sent=0
  until is_firing GroupFallsBehind || ((sent == 100)); do ((++sent)) && produce orders <<<"$sent" && sleep 1; done
  is_firing GroupFallsBehind && seq "$((100 - sent))" | produce orders
}
cure_stuck_member() { crash member; raftlog topic delete orders --yes; }

cause_trimmed_backlog() {
  raftlog topic create clicks -p 1 && seq 20000 | produce clicks && raftlog consume clicks -g reports -n 10 && raftlog topic trim clicks --before @15000 --yes
}
cure_trimmed_backlog() { raftlog group delete reports --yes; }

cause_old_records() {
  raftlog topic create events -p 1 --config retention.ms=10h &&
    echo "{\"value\": \"old\", \"timestamp\": \"$(date -u -d '-500 minutes' +%FT%TZ)\"}" | raftlog produce events --format json &&
    raftlog group seek archive -t events --to start --yes
}
cure_old_records() { raftlog group seek archive --to end --yes; }

# kcat has no share consumer, so it writes the letters itself. QueueTests has a worker that rejects its jobs.
cause_dead_letters() {
  raftlog queue create mailers mails &&
    seq 37 | produce dlq.mailers -H __dlq.errors.group=mailers -H __dlq.errors.topic=mails -H __dlq.errors.partition=0 -H __dlq.errors.offset=0
}
cure_dead_letters() { api groups/mailers/redrive -d '{}' | jq -e '.letters == 37'; }

cause_offline_partition() { raftlog topic create single -p 3 -r 1 && crash broker-3; }
cure_offline_partition() { start_nodes 3 && raftlog topic delete single --yes; }

# A rotation of the secret misses broker 3.
cause_isolated_broker() {
  echo another-secret-0123456789 | tee "$work/secret-1" >"$work/secret-2" && soon has_value 'raftlog_partitions_leader_unknown > bool 0' 1
}
cure_isolated_broker() { cp "$work/secret-1" "$work/secret-3" && raftlog cluster health --wait --timeout 60s; }

is_firing() { has_value "count(ALERTS{alertname=\"RaftLog$1\",alertstate=\"firing\"}) > bool 0" 1; }
is_clear() { has_value "absent(ALERTS{alertname=\"RaftLog$1\"})" 1; }
has_value() { [ "$(query "max($1)" | jq -r '.data.result[0].value[1]')" = "$2" ]; }
equals() { tee /dev/stderr | grep -qx "$truth"; }

cli_is_true() { eval "raftlog $command -o json" | jq "$command_field" | equals; }
api_is_true() { api "$route" | jq "$route_field" | equals; }
query_is_true() {
  local expression="max($1)"
  [[ $1 != *_seconds* ]] || expression="floor($expression / 600) * 10"
  query "$expression" | jq -r '.data.result[0].value[1]' | equals
}
panel_is_true() { query_is_true "$(jq -r --arg title "$panel" '.panels[] | select(.title == $title).targets[0].expr' "$monitoring"/*.json | filled)"; }

# no_other_critical SECONDS: over that time.
no_other_critical() {
  query "last_over_time(ALERTS{severity=\"critical\",alertstate=\"firing\",alertname!=\"RaftLog$alert\"}[$1s])" | jq -e '.data.result | debug | length == 0'
}

for id in 1 2 3; do echo shared-secret-0123456789 >"$work/secret-$id"; done
cat >"$work/broker.yaml" <<END
cluster: { electionTimeout: 2s, secretOverlap: 5s, secretFile: "$work/secret-{node.id}" }
listeners: [{ name: plain, address: 127.0.0.1 }]
admin: { address: 127.0.0.1 }
topicDefaults: { default.replication.factor: 3 }
groups: { group.initial.rebalance.delay.ms: 0, offsets.topic.num.partitions: 3 }
storage: { minFreeDisk: 0 }
END
plan_cluster --config "$work/broker.yaml"
require "the brokers start" start_nodes 1 2 3
servers=127.0.0.1:${client_ports[1]} admin=http://127.0.0.1:${admin_ports[1]}

# A minute of the rules becomes a second, but a critical alert still outlasts an election.
sed -E 's/for: 1m$/for: 20s/; s/(for: |offset |\[)([0-9]+)m/\1\2s/g' "$monitoring/alerts.yaml" >"$work/alerts.yaml"
require "Prometheus starts" start_prometheus "$work/alerts.yaml"

while IFS=';' read -r -u 3 name truth alert command command_field route route_field series panel; do
  began=$SECONDS title=${name//_/ }
  require "$title: the incident happens" "cause_$name"
  [ -z "$alert" ] || check "$title: $alert fires" soon is_firing "$alert"
  check "$title: raftlog $command shows $truth" soon cli_is_true
  check "$title: the admin API shows $truth" soon api_is_true
  check "$title: the metric shows $truth" soon query_is_true "$series"
  check "$title: the dashboard shows $truth" soon panel_is_true
  require "$title: the incident ends" "cure_$name"
  [ -z "$alert" ] || check "$title: $alert clears" soon is_clear "$alert"
  check "$title: no other critical alert has fired" no_other_critical "$((SECONDS - began))"
done 3<<<"${incidents#$'\n'}"
finish
