# Runs Prometheus for the brokers of plan_cluster. Source this file after lib.sh.
# shellcheck shell=bash disable=SC2154 # lib.sh sets the variables.
monitoring=$repository/docs/deploy/monitoring

# start_prometheus RULES: scrapes every second. Sets $targets, and $prometheus to its address.
start_prometheus() {
  targets=$(printf '"127.0.0.1:%s"\n' "${admin_ports[@]:1}" | paste -sd ,)
  sed "s|15s|1s|; s|targets: .*|targets: [$targets]|; s|alerts.yaml|\"$1\"|" "$monitoring/prometheus.yaml" >"$work/prometheus.yaml"
  launch prometheus prometheus --config.file="$work/prometheus.yaml" --storage.tsdb.path="$work/series" --web.listen-address=127.0.0.1:0
  await_line prometheus 'Server is ready' && prometheus=$(sed -n 's/.*msg="Listening on" address=//p' "$work/prometheus.log")
}

ask() { curl -sS --noproxy '*' -m 30 "http://$prometheus/api/v1/$1" "${@:2}"; }

# Substitutes the default values of the Grafana variables.
# shellcheck disable=SC2016 # The shell must not expand them.
filled() { sed -E 's/\$job/raftlog/g; s/\$(instance|topic|group)/.+/g; s/\$__rate_interval/5m/g'; }
