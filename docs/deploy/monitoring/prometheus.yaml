# Prometheus for the three brokers of docs/deploy/three-brokers.yaml:
#   prometheus --config.file=docs/deploy/monitoring/prometheus.yaml
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [alerts.yaml]

scrape_configs:
  # One job for each cluster: raftlog, raftlog-staging, ...
  - job_name: raftlog
    static_configs:
      - targets: ["localhost:9641", "localhost:9642", "localhost:9643"]
