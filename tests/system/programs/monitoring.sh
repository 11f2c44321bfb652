#!/usr/bin/env bash
# Tests the dashboards and alert rules of docs/deploy/monitoring with Prometheus scraping three active brokers.
#   tests/system/programs/monitoring.sh BROKER CLI
# Needs prometheus, promtool, kcat, jq, curl, openssl and python3.
set -u
broker=${1:?usage: monitoring.sh BROKER CLI} cli=${2:?usage: monitoring.sh BROKER CLI}
. "$(dirname "$0")/../lib.sh"
here=$repository/tests/system/programs
docs=$repository/docs
. "$here/prometheus.sh"
needs prometheus promtool kcat jq curl openssl python3

# has_series: each expression on the standard input parses and gives at least one series.
has_series() {
  local expression answer asked=0 wrong=0
  while read -r expression; do
    asked=$((asked + 1))
    answer=$(ask query --data-urlencode "query=$expression")
    [[ $answer == *'"result":[{'* ]] || { echo "$expression: $answer"; wrong=1; }
  done
  [ "$asked" -gt 0 ] && [ "$wrong" -eq 0 ]
}
holds() { printf '%s\n' "$@" | has_series; }

selectors() { grep -oE '\b((raftlog|process)_[a-z_]+(\{[^}]*\})?|up\{[^}]*\})' | sort -u; }

# A healthy cluster has no series of offline partitions. incidents.sh checks that panel.
panels_show_something() {
  jq -r '.panels[].targets[]?.expr' "$1" | filled | tee "$work/panels" | has_series &&
    selectors <"$work/panels" | grep -v '^raftlog_cluster_offline_partitions' | has_series
}
variables_have_values() {
  jq -r '.templating.list[] | select(.type == "query").query' "$1" | filled | sed -E 's/^label_values\((.*), (\w+)\)$/count by (\2) (\1) unless on (\2) vector(1)/' | has_series
}
rules_select_something() { ask rules | jq -r '.data.groups[].rules[].query' | selectors | sed 's/.*/last_over_time(&[1h])/' | has_series; }
rules_are_sound() { ask rules | jq -e '[.data.groups[].rules[] | select(.health != "ok" or (.type == "alerting" and (.annotations | .summary == null or .description == null)))] | debug | length == 0'; }
alert_names() { sed -n 's/.*- alert: //p' "$monitoring/alerts.yaml" | sort; }
each_rule_has_a_test() { diff <(alert_names) <(sed -n 's/.*alertname="\([^"]*\)".*/\1/p' "$here/alerts.test.yaml" | sort -u); }
# shellcheck disable=SC2016 # The backticks are Markdown.
page_lists_each_alert() { diff <(alert_names) <(sed -nE 's/^\| `(\w+)` \|.*\| (critical|warning) \|$/RaftLog\1/p' "$docs/operating/monitoring.md" | sort); }
rolling_restart_is_quiet() { python3 "$here/rolling-restart.py" "$monitoring/alerts.yaml" >"$work/rolling.yaml" && promtool test rules "$work/rolling.yaml"; }
# shellcheck disable=SC2016 # The backticks are Markdown.
page_names_what_is_there() { grep -oE '`kafka_[a-z_]+`' "$docs/operating/monitoring.md" | tr -d '`' | sort -u | has_series; }

# alerts_are NAME...: asserts that exactly these alerts are firing or pending. Ignores the disk usage and latency
# alerts, which depend on the machine.
alerts_are() {
  diff <(ask alerts | jq -r '.data.alerts[].labels.alertname' | grep -vxE 'RaftLogDisk(Filling|Slow)' | sort -u) <(for name; do echo "$name"; done)
}

register_schema() {
  local registry
  registry=$(curl -sS --noproxy '*' "$admin/api/v1/brokers/1/configs" | jq -r '.items[] | select(.name == "raftlog.schema.registry.url").value')
  curl -fsS --noproxy '*' -m 30 "$registry/subjects/orders-value/versions" -H 'Content-Type: application/json' -d '{"schema": "\"string\""}'
}

check "promtool takes the configuration and the rules" promtool check config --lint-fatal "$monitoring/prometheus.yaml"
check "each alert has a test" each_rule_has_a_test
check "each alert fires when it should, and not before" promtool test rules "$here/alerts.test.yaml"
check "no alert fires during a rolling restart" rolling_restart_is_quiet
check "the manual lists each alert" page_lists_each_alert

post() { curl -sS --noproxy '*' --fail-with-body -H 'Content-Type: application/json' "$1/api/v1/$2" -d "$3"; }
delete_topic() { curl -sS --noproxy '*' --fail-with-body -X DELETE "$1/api/v1/topics/$2"; }

# Leaves one mirror stopped, and gives the other a deleted source topic and a promoted topic whose source has moved on.
upset_mirrors() {
  local topic
  for topic in paused deleted promoted; do echo 1 | timeout 60 kcat -b "$source" -P -t $topic || return; done
  post "$admin" mirrors/idle/start '{"settings": {"topics": ["paused"]}}' && post "$admin" mirrors/idle/stop '{}' &&
    post "$admin" mirrors/busy/start '{"settings": {"topics": ["deleted", "promoted"]}}' &&
    post "$admin" mirrors/busy/promote '{"topics": ["promoted"], "force": true}' && delete_topic "$source_admin" deleted &&
    echo 2 | timeout 60 kcat -b "$source" -P -t promoted
}
remove_mirrors() { post "$admin" mirrors/busy/stop '{}' && delete_topic "$admin" deleted && delete_topic "$admin" promoted; }

require "the source of the mirrors starts" start_broker --set logging.level=warn
source=$servers source_admin=$admin_url
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 -subj /CN=localhost -keyout "$work/key" -out "$work/certificate" 2>/dev/null
mkdir "$work/bucket"
cat >"$work/broker.yaml" <<END
cluster: { electionTimeout: 2s }
listeners:
  - { name: plain, address: 127.0.0.1 }
  - { name: secure, address: 127.0.0.1, port: 0, security: tls, tls: { certificate: "$work/certificate", key: "$work/key" } }
admin: { address: 127.0.0.1 }
topicDefaults: { num.partitions: 3, default.replication.factor: 3, min.insync.replicas: 2 }
groups: { group.initial.rebalance.delay.ms: 0, offsets.topic.num.partitions: 3 }
storage: { minFreeDisk: 0 }
tiering: { url: "file://$work/bucket" }
schemaRegistry: { port: 0 }
metrics: { kafkaNames: true }
mirrorSources: [{ name: idle, bootstrapServers: "$source" }, { name: busy, bootstrapServers: "$source" }]
END
plan_cluster --config "$work/broker.yaml"
require "the brokers start" start_nodes 1 2 3
admin=http://127.0.0.1:${admin_ports[1]}
require "Prometheus starts" start_prometheus "$monitoring/alerts.yaml"

# Produce 30 records, consume 10 in a group, and request something that does not exist.
check "records are written" timeout 60 kcat -b "$servers" -P -t orders -p 0 -X enable.idempotence=true < <(seq 30)
check "a group reads some" timeout 60 kcat -b "$servers" -G billing -X auto.offset.reset=earliest -c 10 orders
check "a queue is created" "$cli" -b "$servers" queue create mailers orders
check "a schema is registered" soon register_schema
timeout 10 kcat -b "$servers" -L -t 'no such topic' >/dev/null 2>&1

for dashboard in "$monitoring"/*.json; do
  check "each panel of ${dashboard##*/} shows something" soon panels_show_something "$dashboard"
  check "each variable of ${dashboard##*/} has values" soon variables_have_values "$dashboard"
done
check "each rule is evaluated, and has a sentence and a next step" soon rules_are_sound
check "a healthy cluster has no alert" soon alerts_are
check "Kafka's names that the page lists have series" soon page_names_what_is_there
check "under Kafka's names, sums over the brokers count everything once" soon holds \
  'sum(kafka_brokers) == 3' \
  'sum(kafka_topic_partitions{topic="orders"}) == 3' \
  'sum(kafka_topic_partition_current_offset{topic="orders"}) == 30' \
  'sum(kafka_topic_partition_in_sync_replica{topic="orders"}) == 9' \
  'sum(kafka_consumergroup_current_offset_sum{consumergroup="billing"}) == 10' \
  'sum(kafka_consumergroup_lag_sum{consumergroup="billing"}) == 20' \
  'sum(kafka_server_brokertopicmetrics_messagesin_total{topic=""}) == sum(raftlog_topic_records_in_total)' \
  'sum(kafka_controller_kafkacontroller_activecontrollercount) == 1'

check "only the controller exports the balancer's state" soon holds \
  'count(raftlog_cluster_balancer_state) == 1' \
  'raftlog_cluster_balancer_state{state="off"} and on (instance) raftlog_cluster_active_controller == 1'

check "mirrors get problems" upset_mirrors
check "the mirrors' problems are noticed" soon alerts_are RaftLogMirrorFails RaftLogMirrorSourceAhead
check "the mirrors' problems are removed" remove_mirrors

# No running broker has a replica of the partition that goes offline.
check "each broker gets a partition with one replica" post "$admin" topics '{"name": "single", "partitions": 3, "replicationFactor": 1}'
crash broker-3
check "the loss of a broker is noticed" soon alerts_are RaftLogBrokerDown RaftLogBrokerFenced RaftLogPartitionsUnderReplicated RaftLogPartitionsWithoutLeader
check "what the rules select has had series" soon rules_select_something
check "the offline partition is deleted" soon delete_topic "$admin" single

# discover TARGETS: replaces the targets, as service discovery does when pods are deleted.
discover() {
  sed -i "s|targets: .*|targets: [$1]|" "$work/prometheus.yaml"
  kill -HUP "${pids[prometheus]}"
}
discover "${targets%,*}"
check "a vanished target is noticed" soon alerts_are RaftLogBrokerFenced RaftLogBrokerMissing RaftLogPartitionsUnderReplicated
discover ""
check "the loss of all targets is noticed" soon alerts_are RaftLogClusterDown
finish
