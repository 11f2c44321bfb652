# Tests each alert of docs/deploy/monitoring/alerts.yaml with `promtool test rules`. Samples are one minute apart, and
# the fault begins at minute 10. An alert must fire only after its `for` duration.
rule_files: [../../../docs/deploy/monitoring/alerts.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - { series: 'up{job="raftlog",instance="a"}', values: 1x9 0x60 }
      - { series: 'up{job="raftlog",instance="b"}', values: 1x70 }
      - { series: 'up{job="other",instance="c"}', values: 0x70 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 11m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 12m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogBrokerDown",alertstate="firing",severity="warning",problem="brokerDown",job="raftlog",instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'up{job="raftlog",instance="a"}', values: 1x9 0x60 }
      - { series: 'up{job="raftlog",instance="b"}', values: 1x9 0x60 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [] }
      - expr: ALERTS{alertstate="firing"}
        eval_time: 11m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogClusterDown",alertstate="firing",severity="critical",job="raftlog"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'raftlog_cluster_active_controller{job="raftlog",instance="a"}', values: 1x9 0x60 }
      - { series: 'raftlog_cluster_active_controller{job="raftlog",instance="b"}', values: 0x70 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 11m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogNoController",alertstate="firing",severity="critical",problem="noController",job="raftlog"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'raftlog_partitions_leaderless{job="raftlog",instance="a"}', values: 0x9 1x60 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 11m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogPartitionsWithoutLeader",alertstate="firing",severity="critical",problem="leaderless",job="raftlog"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'raftlog_partitions_under_min_isr{job="raftlog",instance="a"}', values: 0x9 1x60 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 11m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogPartitionsUnderMinInSync",alertstate="firing",severity="critical",problem="underMinInSync",job="raftlog"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'raftlog_disk_full{job="raftlog",instance="a"}', values: 0x9 1x60 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 11m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogDiskFull",alertstate="firing",severity="critical",problem="diskFull",job="raftlog",instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'raftlog_disk_failed{job="raftlog",instance="a"}', values: 0x9 1x60 }
      - { series: 'raftlog_disk_slow{job="raftlog",instance="a"}', values: 0x9 1x60 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 11m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogDiskFailed",alertstate="firing",severity="critical",problem="slowDisk",job="raftlog",instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'raftlog_disk_slow{job="raftlog",instance="a"}', values: 0x9 1x60 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 14m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 15m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogDisksOverloaded",alertstate="firing",severity="warning",problem="slowDisk",job="raftlog",instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'raftlog_cluster_fenced_brokers{job="raftlog",instance="a"}', values: 0x9 1x60 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 14m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 15m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogBrokerFenced",alertstate="firing",severity="warning",problem="brokerDown",job="raftlog"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'raftlog_partitions_under_replicated{job="raftlog",instance="a"}', values: 0x9 1x60 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 19m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 20m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogPartitionsUnderReplicated",alertstate="firing",severity="warning",problem="underReplicated",job="raftlog"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'raftlog_partitions_failed{job="raftlog",instance="a"}', values: 0x70 }
      - { series: 'raftlog_partitions_damaged{job="raftlog",instance="a"}', values: 0x9 1x60 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 14m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 15m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogReplicasFailed",alertstate="firing",severity="critical",problem="replicasUnsound",job="raftlog",instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'raftlog_raft_leader_changes_total{job="raftlog",instance="a"}', values: 0 20x8 100+100x60 }
      - { series: 'raftlog_raft_groups{job="raftlog",instance="a",role="leader"}', values: 4x70 }
      - { series: 'raftlog_raft_groups{job="raftlog",instance="a",role="follower"}', values: 6x70 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 14m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 15m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogElectionStorm",alertstate="firing",severity="warning",job="raftlog",instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'raftlog_disk_filling{job="raftlog",instance="a"}', values: 0x9 1x60 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 19m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 20m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogDiskFilling",alertstate="firing",severity="warning",problem="diskLow",job="raftlog",instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'raftlog_storage_fsync_duration_seconds_bucket{job="raftlog",instance="a",le="0.25"}', values: 0+100x9 900x60 }
      - { series: 'raftlog_storage_fsync_duration_seconds_bucket{job="raftlog",instance="a",le="1"}', values: 0+100x70 }
      - { series: 'raftlog_storage_fsync_duration_seconds_bucket{job="raftlog",instance="a",le="+Inf"}', values: 0+100x70 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 19m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 20m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogDiskSlow",alertstate="firing",severity="warning",job="raftlog",instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'process_open_fds{job="raftlog",instance="a"}', values: 70x9 90x60 }
      - { series: 'process_max_fds{job="raftlog",instance="a"}', values: 100x70 }
      - { series: 'raftlog_build_info{job="raftlog",instance="a"}', values: 1x70 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 14m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 15m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogFilesRunningOut",alertstate="firing",severity="warning",job="raftlog",instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'raftlog_clock_difference_seconds{job="raftlog",instance="a"}', values: 1x9 90x60 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 14m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 15m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogClocksDiffer",alertstate="firing",severity="warning",problem="clock",job="raftlog"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'raftlog_certificate_expiry_timestamp_seconds{job="raftlog",instance="a",section="admin.tls"}', values: 1210170x70 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 14m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 15m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogCertificateExpires",alertstate="firing",severity="warning",job="raftlog",instance="a",section="admin.tls"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'raftlog_group_lag_max{job="raftlog",instance="a",group="billing"}', values: 0x9 20000+1000x60 }
      - { series: 'raftlog_group_lag_max{job="raftlog",instance="a",group="catching-up"}', values: 900000-1000x70 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 24m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 25m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogGroupFallsBehind",alertstate="firing",severity="warning",job="raftlog",group="billing"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'raftlog_share_backlog{job="raftlog",group="mailers"}', values: 20000+100x70 }
      - { series: 'raftlog_share_backlog{job="raftlog",group="catching-up"}', values: 900000-1000x70 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 24m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 25m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogQueueFallsBehind",alertstate="firing",severity="warning",job="raftlog",group="mailers"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'raftlog_share_oldest_age_seconds{job="raftlog",group="mailers"}', values: 85860+60x70 }
      - { series: 'raftlog_share_oldest_age_seconds{job="raftlog",group="busy"}', values: 3600x70 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 24m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 25m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogQueueHasOldRecords",alertstate="firing",severity="warning",job="raftlog",group="mailers"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'raftlog_share_dead_letters_pending{job="raftlog",group="mailers"}', values: 0x9 3x60 }
      - { series: 'raftlog_share_dead_letters_pending{job="raftlog",group="busy"}', values: 3x70 }
      - { series: 'raftlog_share_records_total{job="raftlog",group="busy",event="dead_lettered"}', values: 0+5x70 }
      - { series: 'raftlog_share_dead_letters_waiting{job="raftlog",group="busy"}', values: 0x70 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 14m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 15m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogDeadLettersBlocked",alertstate="firing",severity="warning",job="raftlog",group="mailers"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'raftlog_share_records_total{job="raftlog",group="mailers",event="trimmed"}', values: 0x9 7x60 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 9m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 10m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogQueueLosesRecords",alertstate="firing",severity="warning",job="raftlog",group="mailers"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'raftlog_transaction_oldest_age_seconds{job="raftlog",instance="a"}', values: 60x9 1260+60x60 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 11m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogTransactionHangs",alertstate="firing",severity="warning",job="raftlog",instance="a"}', value: 1 }]

  # Partition 1 always has an open transaction, but a different one each time.
  - interval: 1m
    input_series:
      - { series: 'raftlog_partition_last_stable_offset{job="raftlog",instance="a",topic="orders",partition="0"}', values: 7x70 }
      - { series: 'raftlog_partition_high_watermark_offset{job="raftlog",instance="a",topic="orders",partition="0"}', values: 7x9 8x60 }
      - { series: 'raftlog_partition_last_stable_offset{job="raftlog",instance="a",topic="orders",partition="1"}', values: 0+10x70 }
      - { series: 'raftlog_partition_high_watermark_offset{job="raftlog",instance="a",topic="orders",partition="1"}', values: 5+10x70 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 29m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 30m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogPartitionHeldBack",alertstate="firing",severity="warning",job="raftlog",topic="orders",partition="0"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'raftlog_tiering_failing_partitions{job="raftlog",instance="a"}', values: 0x9 1x60 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 14m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 15m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogTieringFails",alertstate="firing",severity="warning",problem="tieringFails",job="raftlog",instance="a"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'raftlog_tiering_upload_lag_seconds{job="raftlog",instance="a"}', values: 240x9 700x60 }
      - { series: 'raftlog_tiering_upload_interval_seconds{job="raftlog",instance="a"}', values: 300x70 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 14m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 15m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogBackupBehind",alertstate="firing",severity="warning",job="raftlog",instance="a"}', value: 1 }]

  - name: a mirror that is behind alerts unless it is stopped
    interval: 1m
    input_series:
      - { series: 'raftlog_mirror_lag_seconds{job="raftlog",instance="a",source="kafka",topic="orders"}', values: 1x9 400x60 }
      - { series: 'raftlog_mirror_lag_seconds{job="raftlog",instance="a",source="paused",topic="notes"}', values: 400x70 }
      - { series: 'raftlog_mirror_partitions{job="raftlog",instance="a",source="paused",topic="notes",state="stopped"}', values: 1x70 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 14m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 15m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogMirrorBehind",alertstate="firing",severity="warning",job="raftlog",source="kafka",topic="orders"}', value: 1 }]

  - name: a mirror whose checkpoint stays old alerts
    interval: 15s
    input_series:
      - { series: 'raftlog_mirror_checkpoint_age_seconds{job="raftlog",instance="a",source="kafka"}', values: 400x70 }
      - { series: 'raftlog_mirror_checkpoint_age_seconds{job="raftlog",instance="a",source="other"}', values: 5x70 }
    promql_expr_test:
      - expr: ALERTS{alertname="RaftLogMirrorCheckpointOld",alertstate="firing"}
        eval_time: 10m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogMirrorCheckpointOld",alertstate="firing",severity="warning",job="raftlog",source="kafka"}', value: 1 }]

  - name: records at the source of a promoted mirror alert at once, and other errors if they last
    interval: 1m
    input_series:
      - { series: 'raftlog_mirror_errors{job="raftlog",instance="a",source="kafka",code="sourceAhead"}', values: 1x2 stale }
      - { series: 'raftlog_mirror_errors{job="raftlog",instance="a",source="kafka",code="diverged"}', values: 1x70 }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 1m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogMirrorSourceAhead",alertstate="firing",severity="critical",problem="mirrorFails",job="raftlog",source="kafka"}', value: 1 }]
      - expr: ALERTS
        eval_time: 6m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogMirrorFails",alertstate="firing",severity="warning",problem="mirrorFails",job="raftlog",source="kafka",code="diverged"}', value: 1 }]

  - name: a broker is down in a job with any name, and other targets of the job are ignored
    interval: 1m
    input_series:
      - { series: 'up{job="pods",namespace="shop",instance="a"}', values: 1x9 0x60 }
      - { series: 'raftlog_build_info{job="pods",namespace="shop",instance="a"}', values: 1x9 stale }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="a",cluster_id="x",node_id="1"}', values: 1x9 stale }
      - { series: 'up{job="pods",namespace="shop",instance="b"}', values: 1x70 }
      - { series: 'raftlog_build_info{job="pods",namespace="shop",instance="b"}', values: 1x70 }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="b",cluster_id="x",node_id="2"}', values: 1x70 }
      - { series: 'raftlog_cluster_brokers{job="pods",namespace="shop",instance="b"}', values: 2x70 }
      - { series: 'up{job="pods",namespace="shop",instance="web"}', values: 0x70 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 11m, exp_samples: [] }
      - expr: ALERTS{alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - { labels: 'ALERTS{alertname="RaftLogBrokerDown",alertstate="firing",severity="warning",problem="brokerDown",job="pods",namespace="shop",instance="a"}', value: 1 }

  - name: one pod vanishes, beside another cluster in the same job and namespace
    interval: 1m
    input_series:
      - { series: 'up{job="pods",namespace="shop",instance="a"}', values: 1x9 stale }
      - { series: 'raftlog_build_info{job="pods",namespace="shop",instance="a"}', values: 1x9 stale }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="a",cluster_id="x",node_id="1"}', values: 1x9 stale }
      - { series: 'up{job="pods",namespace="shop",instance="b"}', values: 1x70 }
      - { series: 'raftlog_build_info{job="pods",namespace="shop",instance="b"}', values: 1x70 }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="b",cluster_id="x",node_id="2"}', values: 1x70 }
      - { series: 'raftlog_cluster_brokers{job="pods",namespace="shop",instance="b"}', values: 2x70 }
      - { series: 'up{job="pods",namespace="shop",instance="c"}', values: 1x70 }
      - { series: 'raftlog_build_info{job="pods",namespace="shop",instance="c"}', values: 1x70 }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="c",cluster_id="y",node_id="1"}', values: 1x70 }
      - { series: 'raftlog_cluster_brokers{job="pods",namespace="shop",instance="c"}', values: 1x70 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 14m, exp_samples: [] }
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - { labels: 'ALERTS{alertname="RaftLogBrokerMissing",alertstate="firing",severity="warning",job="pods",namespace="shop",cluster_id="x",node_id="1"}', value: 1 }

  - name: a registered broker was never a target
    interval: 1m
    input_series:
      - { series: 'up{job="pods",namespace="shop",instance="a"}', values: 1x70 }
      - { series: 'raftlog_build_info{job="pods",namespace="shop",instance="a"}', values: 1x70 }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="a",cluster_id="x",node_id="1"}', values: 1x70 }
      - { series: 'raftlog_cluster_brokers{job="pods",namespace="shop",instance="a"}', values: 2x70 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 4m, exp_samples: [] }
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - { labels: 'ALERTS{alertname="RaftLogBrokerMissing",alertstate="firing",severity="warning",job="pods",namespace="shop"}', value: 1 }

  - name: one pod vanishes before the cluster has formed
    interval: 1m
    input_series:
      - { series: 'up{job="pods",namespace="shop",instance="a"}', values: 1x9 stale }
      - { series: 'raftlog_build_info{job="pods",namespace="shop",instance="a"}', values: 1x9 stale }
      - { series: 'up{job="pods",namespace="shop",instance="b"}', values: 1x70 }
      - { series: 'raftlog_build_info{job="pods",namespace="shop",instance="b"}', values: 1x70 }
      - { series: 'raftlog_cluster_brokers{job="pods",namespace="shop",instance="b"}', values: 0x70 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 14m, exp_samples: [] }
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - { labels: 'ALERTS{alertname="RaftLogBrokerMissing",alertstate="firing",severity="warning",job="pods",namespace="shop"}', value: 1 }

  - name: a broker is drained, unregistered and removed
    interval: 1m
    input_series:
      - { series: 'up{job="pods",namespace="shop",instance="a"}', values: 1x9 stale }
      - { series: 'raftlog_build_info{job="pods",namespace="shop",instance="a"}', values: 1x9 stale }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="a",cluster_id="x",node_id="1"}', values: 1x9 stale }
      - { series: 'up{job="pods",namespace="shop",instance="b"}', values: 1x70 }
      - { series: 'raftlog_build_info{job="pods",namespace="shop",instance="b"}', values: 1x70 }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="b",cluster_id="x",node_id="2"}', values: 1x70 }
      - { series: 'raftlog_cluster_brokers{job="pods",namespace="shop",instance="b"}', values: 2x11 1x60 }
    promql_expr_test:
      - { expr: 'count_over_time(ALERTS{alertstate="firing"}[1h])', eval_time: 1h, exp_samples: [] }

  - name: all pods vanish, beside another cluster in the same job and namespace
    interval: 1m
    input_series:
      - { series: 'up{job="pods",namespace="shop",instance="a"}', values: 1x9 stale }
      - { series: 'raftlog_build_info{job="pods",namespace="shop",instance="a"}', values: 1x9 stale }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="a",cluster_id="x",node_id="1"}', values: 1x9 stale }
      - { series: 'up{job="pods",namespace="shop",instance="b"}', values: 1x9 stale }
      - { series: 'raftlog_build_info{job="pods",namespace="shop",instance="b"}', values: 1x9 stale }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="b",cluster_id="x",node_id="2"}', values: 1x9 stale }
      - { series: 'up{job="pods",namespace="shop",instance="c"}', values: 1x400 }
      - { series: 'raftlog_build_info{job="pods",namespace="shop",instance="c"}', values: 1x400 }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="c",cluster_id="y",node_id="1"}', values: 1x400 }
      - { series: 'raftlog_cluster_brokers{job="pods",namespace="shop",instance="c"}', values: 1x400 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [] }
      - expr: ALERTS{alertstate="firing"}
        eval_time: 11m
        exp_samples:
          - { labels: 'ALERTS{alertname="RaftLogClusterDown",alertstate="firing",severity="critical",job="pods",namespace="shop",cluster_id="x"}', value: 1 }
      - expr: ALERTS{alertstate="firing"}
        eval_time: 6h
        exp_samples:
          - { labels: 'ALERTS{alertname="RaftLogClusterDown",alertstate="firing",severity="critical",job="pods",namespace="shop",cluster_id="x"}', value: 1 }

  - name: all pods vanish before the cluster has formed
    interval: 1m
    input_series:
      - { series: 'up{job="pods",namespace="shop",instance="a"}', values: 1x9 stale }
      - { series: 'raftlog_build_info{job="pods",namespace="shop",instance="a"}', values: 1x9 stale }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [] }
      - expr: ALERTS{alertstate="firing"}
        eval_time: 11m
        exp_samples:
          - { labels: 'ALERTS{alertname="RaftLogClusterDown",alertstate="firing",severity="critical",job="pods",namespace="shop"}', value: 1 }

  - name: all static targets of a job with any name are down
    interval: 1m
    input_series:
      - { series: 'up{job="pods",namespace="shop",instance="a"}', values: 1x9 0x60 }
      - { series: 'raftlog_build_info{job="pods",namespace="shop",instance="a"}', values: 1x9 stale }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="a",cluster_id="x",node_id="1"}', values: 1x9 stale }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [] }
      - expr: ALERTS{alertstate="firing"}
        eval_time: 12m
        exp_samples:
          - { labels: 'ALERTS{alertname="RaftLogClusterDown",alertstate="firing",severity="critical",job="pods",namespace="shop",cluster_id="x"}', value: 1 }
          - { labels: 'ALERTS{alertname="RaftLogBrokerDown",alertstate="firing",severity="warning",problem="brokerDown",job="pods",namespace="shop",instance="a"}', value: 1 }

  - name: a new cluster replaces the cluster at the same targets
    interval: 1m
    input_series:
      - { series: 'up{job="pods",namespace="shop",instance="a"}', values: 1x70 }
      - { series: 'raftlog_build_info{job="pods",namespace="shop",instance="a"}', values: 1x70 }
      - { series: 'raftlog_cluster_brokers{job="pods",namespace="shop",instance="a"}', values: 1x70 }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="a",cluster_id="x",node_id="1"}', values: 1x9 stale }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="a",cluster_id="y",node_id="1"}', values: _x10 1x60 }
    promql_expr_test:
      - { expr: 'count_over_time(ALERTS{alertstate="firing"}[1h])', eval_time: 1h, exp_samples: [] }

  - name: another cluster's controller does not count
    interval: 1m
    input_series:
      - { series: 'up{job="pods",namespace="shop",instance="a"}', values: 1x70 }
      - { series: 'raftlog_build_info{job="pods",namespace="shop",instance="a"}', values: 1x70 }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="a",cluster_id="x",node_id="1"}', values: 1x70 }
      - { series: 'up{job="pods",namespace="shop",instance="c"}', values: 1x70 }
      - { series: 'raftlog_build_info{job="pods",namespace="shop",instance="c"}', values: 1x70 }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="c",cluster_id="y",node_id="1"}', values: 1x70 }
      - { series: 'raftlog_cluster_active_controller{job="pods",namespace="shop",instance="a"}', values: 1x9 0x60 }
      - { series: 'raftlog_cluster_active_controller{job="pods",namespace="shop",instance="c"}', values: 1x70 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [] }
      - expr: ALERTS{alertstate="firing"}
        eval_time: 11m
        exp_samples:
          - { labels: 'ALERTS{alertname="RaftLogNoController",alertstate="firing",severity="critical",problem="noController",job="pods",namespace="shop",cluster_id="x"}', value: 1 }

  - name: a broker restarts faster than it is scraped, until minute 30
    interval: 1m
    input_series:
      - { series: 'raftlog_build_info{job="pods",namespace="shop",instance="a"}', values: 1x70 }
      - { series: 'process_start_time_seconds{job="pods",namespace="shop",instance="a"}', values: 0x9 597+60x20 1797x40 }
      - { series: 'raftlog_uptime_seconds{job="pods",namespace="shop",instance="a"}', values: 0+60x9 3x20 63+60x40 }
      - { series: 'process_start_time_seconds{job="pods",namespace="shop",instance="web"}', values: 0+60x70 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 13m, exp_samples: [] }
      - expr: ALERTS{alertstate="firing"}
        eval_time: 14m
        exp_samples:
          - { labels: 'ALERTS{alertname="RaftLogBrokerCrashLoops",alertstate="firing",severity="warning",job="pods",namespace="shop",instance="a"}', value: 1 }
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 41m, exp_samples: [] }

  - name: a broker crashes every five minutes
    interval: 1m
    input_series:
      - { series: 'raftlog_build_info{job="pods",namespace="shop",instance="a"}', values: 1x70 }
      - { series: 'process_start_time_seconds{job="pods",namespace="shop",instance="a"}', values: 0x9 600x4 900x4 1200x4 1500x4 }
      - { series: 'raftlog_uptime_seconds{job="pods",namespace="shop",instance="a"}', values: 0+60x9 0+60x4 0+60x4 0+60x4 0+60x4 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 21m, exp_samples: [] }
      - expr: ALERTS{alertstate="firing"}
        eval_time: 22m
        exp_samples:
          - { labels: 'ALERTS{alertname="RaftLogBrokerCrashLoops",alertstate="firing",severity="warning",job="pods",namespace="shop",instance="a"}', value: 1 }

  - name: a crashing broker is scraped once in 20 minutes
    interval: 1m
    input_series:
      - { series: 'raftlog_build_info{job="pods",namespace="shop",instance="a"}', values: 1x9 stale _x18 1 stale _x18 1 stale }
      - { series: 'process_start_time_seconds{job="pods",namespace="shop",instance="a"}', values: 0x9 stale _x18 1738 stale _x18 2938 stale }
      - { series: 'raftlog_uptime_seconds{job="pods",namespace="shop",instance="a"}', values: 0+60x9 stale _x18 2 stale _x18 2 stale }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing",severity="warning"}
        eval_time: 51m
        exp_samples:
          - { labels: 'ALERTS{alertname="RaftLogBrokerCrashLoops",alertstate="firing",severity="warning",job="pods",namespace="shop",instance="a"}', value: 1 }

  - name: the balancer is blocked
    interval: 1m
    input_series:
      - { series: 'raftlog_cluster_balancer_blocked{job="pods",namespace="shop",instance="a"}', values: 0x9 1x60 }
      - { series: 'raftlog_cluster_balancer_blocked{job="pods",namespace="shop",instance="b"}', values: 0x70 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 14m, exp_samples: [] }
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - { labels: 'ALERTS{alertname="RaftLogBalancerBlocked",alertstate="firing",severity="warning",job="pods",namespace="shop"}', value: 1 }

  - name: a maintenance mode outlasts a restart, and ends at minute 80
    interval: 1m
    input_series:
      - { series: 'raftlog_cluster_maintenance_mode{job="pods",namespace="shop",instance="a"}', values: 0x9 1x9 stale _x9 1x49 0x9 }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="a",cluster_id="x",node_id="1"}', values: 1x90 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 69m, exp_samples: [] }
      - expr: ALERTS{alertstate="firing"}
        eval_time: 70m
        exp_samples:
          - { labels: 'ALERTS{alertname="RaftLogMaintenanceForgotten",alertstate="firing",severity="warning",job="pods",namespace="shop",cluster_id="x",node_id="1"}', value: 1 }
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: a counter is first scraped at 5, is scraped only once, or returns at 5 with its leader
    interval: 1m
    input_series:
      - { series: 'raftlog_share_records_total{job="pods",namespace="shop",instance="a",group="new",event="discarded"}', values: _x10 5x60 }
      - { series: 'raftlog_share_records_total{job="pods",namespace="shop",instance="a",group="gone",event="discarded"}', values: _x10 5 stale }
      - { series: 'raftlog_share_records_total{job="pods",namespace="shop",instance="a",group="back",event="trimmed"}', values: 0 stale _x8 5x60 }
      - { series: 'raftlog_share_records_total{job="pods",namespace="shop",instance="a",group="fine",event="discarded"}', values: _x10 0x60 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 9m, exp_samples: [] }
      - expr: ALERTS{alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - { labels: 'ALERTS{alertname="RaftLogQueueLosesRecords",alertstate="firing",severity="warning",job="pods",namespace="shop",group="new"}', value: 1 }
          - { labels: 'ALERTS{alertname="RaftLogQueueLosesRecords",alertstate="firing",severity="warning",job="pods",namespace="shop",group="gone"}', value: 1 }
          - { labels: 'ALERTS{alertname="RaftLogQueueLosesRecords",alertstate="firing",severity="warning",job="pods",namespace="shop",group="back"}', value: 1 }
      - expr: ALERTS{alertstate="firing"}
        eval_time: 19m
        exp_samples:
          - { labels: 'ALERTS{alertname="RaftLogQueueLosesRecords",alertstate="firing",severity="warning",job="pods",namespace="shop",group="new"}', value: 1 }
          - { labels: 'ALERTS{alertname="RaftLogQueueLosesRecords",alertstate="firing",severity="warning",job="pods",namespace="shop",group="gone"}', value: 1 }
          - { labels: 'ALERTS{alertname="RaftLogQueueLosesRecords",alertstate="firing",severity="warning",job="pods",namespace="shop",group="back"}', value: 1 }
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 21m, exp_samples: [] }

  - name: a gap in the scrapes does not repeat an old loss
    interval: 1m
    input_series:
      - { series: 'raftlog_share_records_total{job="pods",namespace="shop",instance="a",group="old",event="discarded"}', values: 0 5x18 stale _x19 5x30 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 40m, exp_samples: [] }
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 44m, exp_samples: [] }

  - name: dead letters that are first scraped at 5 count as progress
    interval: 1m
    input_series:
      - { series: 'raftlog_share_dead_letters_pending{job="pods",namespace="shop",group="new"}', values: _x10 3x60 }
      - { series: 'raftlog_share_records_total{job="pods",namespace="shop",instance="a",group="new",event="dead_lettered"}', values: _x10 5x60 }
      - { series: 'raftlog_share_dead_letters_waiting{job="pods",namespace="shop",instance="a",group="new"}', values: 0x70 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 19m, exp_samples: [] }
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - { labels: 'ALERTS{alertname="RaftLogDeadLettersBlocked",alertstate="firing",severity="warning",job="pods",namespace="shop",group="new"}', value: 1 }

  - name: clusters in two namespaces have the same job and pod names
    interval: 1m
    input_series:
      - { series: 'up{job="pods",namespace="shop",instance="a"}', values: 1x70 }
      - { series: 'raftlog_build_info{job="pods",namespace="shop",instance="a"}', values: 1x70 }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="a",cluster_id="x",node_id="1"}', values: 1x70 }
      - { series: 'raftlog_cluster_brokers{job="pods",namespace="shop",instance="a"}', values: 1x70 }
      - { series: 'raftlog_cluster_active_controller{job="pods",namespace="shop",instance="a"}', values: 1x9 0x60 }
      - { series: 'up{job="pods",namespace="lab",instance="a"}', values: 1x70 }
      - { series: 'raftlog_build_info{job="pods",namespace="lab",instance="a"}', values: 1x70 }
      - { series: 'raftlog_broker_info{job="pods",namespace="lab",instance="a",cluster_id="y",node_id="1"}', values: 1x70 }
      - { series: 'raftlog_cluster_brokers{job="pods",namespace="lab",instance="a"}', values: 1x70 }
      - { series: 'raftlog_cluster_active_controller{job="pods",namespace="lab",instance="a"}', values: 1x70 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [] }
      - expr: ALERTS{alertstate="firing"}
        eval_time: 11m
        exp_samples:
          - { labels: 'ALERTS{alertname="RaftLogNoController",alertstate="firing",severity="critical",problem="noController",job="pods",namespace="shop",cluster_id="x"}', value: 1 }

  - name: a removed broker is not named when another broker is down, and then vanishes
    interval: 1m
    input_series:
      - { series: 'up{job="pods",namespace="shop",instance="a"}', values: 1x9 stale }
      - { series: 'raftlog_build_info{job="pods",namespace="shop",instance="a"}', values: 1x9 stale }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="a",cluster_id="x",node_id="1"}', values: 1x9 stale }
      - { series: 'up{job="pods",namespace="shop",instance="b"}', values: 1x70 }
      - { series: 'raftlog_build_info{job="pods",namespace="shop",instance="b"}', values: 1x70 }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="b",cluster_id="x",node_id="2"}', values: 1x70 }
      - { series: 'raftlog_cluster_brokers{job="pods",namespace="shop",instance="b"}', values: 3x11 2x60 }
      - { series: 'raftlog_build_info{job="pods",namespace="shop",instance="c"}', values: 1x19 stale }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="c",cluster_id="x",node_id="3"}', values: 1x19 stale }
      - { series: 'up{job="pods",namespace="shop",instance="c"}', values: 1x19 0x19 stale }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - { labels: 'ALERTS{alertname="RaftLogBrokerDown",alertstate="firing",severity="warning",problem="brokerDown",job="pods",namespace="shop",instance="c"}', value: 1 }
      - expr: ALERTS{alertstate="firing"}
        eval_time: 50m
        exp_samples:
          - { labels: 'ALERTS{alertname="RaftLogBrokerMissing",alertstate="firing",severity="warning",job="pods",namespace="shop",cluster_id="x",node_id="3"}', value: 1 }

  - name: a broker is removed after the job was renamed
    interval: 1m
    input_series:
      - { series: 'up{job="old",namespace="shop",instance="a"}', values: 1x4 stale }
      - { series: 'raftlog_build_info{job="old",namespace="shop",instance="a"}', values: 1x4 stale }
      - { series: 'raftlog_broker_info{job="old",namespace="shop",instance="a",cluster_id="x",node_id="1"}', values: 1x4 stale }
      - { series: 'up{job="old",namespace="shop",instance="b"}', values: 1x4 stale }
      - { series: 'raftlog_build_info{job="old",namespace="shop",instance="b"}', values: 1x4 stale }
      - { series: 'raftlog_broker_info{job="old",namespace="shop",instance="b",cluster_id="x",node_id="2"}', values: 1x4 stale }
      - { series: 'raftlog_cluster_brokers{job="old",namespace="shop",instance="b"}', values: 2x4 stale }
      - { series: 'up{job="pods",namespace="shop",instance="a"}', values: _x5 1x4 stale }
      - { series: 'raftlog_build_info{job="pods",namespace="shop",instance="a"}', values: _x5 1x4 stale }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="a",cluster_id="x",node_id="1"}', values: _x5 1x4 stale }
      - { series: 'up{job="pods",namespace="shop",instance="b"}', values: _x5 1x60 }
      - { series: 'raftlog_build_info{job="pods",namespace="shop",instance="b"}', values: _x5 1x60 }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="b",cluster_id="x",node_id="2"}', values: _x5 1x60 }
      - { series: 'raftlog_cluster_brokers{job="pods",namespace="shop",instance="b"}', values: _x5 2x6 1x53 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 30m, exp_samples: [] }

  - name: a lost cluster is restored into new pods
    interval: 1m
    input_series:
      - { series: 'up{job="pods",namespace="shop",instance="a"}', values: 1x9 stale }
      - { series: 'raftlog_build_info{job="pods",namespace="shop",instance="a"}', values: 1x9 stale }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="a",cluster_id="x",node_id="1"}', values: 1x9 stale }
      - { series: 'up{job="pods",namespace="shop",instance="b"}', values: _x20 1x50 }
      - { series: 'raftlog_build_info{job="pods",namespace="shop",instance="b"}', values: _x20 1x50 }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="b",cluster_id="y",node_id="1"}', values: _x20 1x50 }
      - { series: 'raftlog_cluster_brokers{job="pods",namespace="shop",instance="b"}', values: _x20 1x50 }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 19m
        exp_samples:
          - { labels: 'ALERTS{alertname="RaftLogClusterDown",alertstate="firing",severity="critical",job="pods",namespace="shop",cluster_id="x"}', value: 1 }
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 20m, exp_samples: [] }

  - name: a cluster vanishes, and a cluster in another namespace has the same id
    interval: 1m
    input_series:
      - { series: 'up{job="pods",namespace="shop",instance="a"}', values: 1x9 stale }
      - { series: 'raftlog_build_info{job="pods",namespace="shop",instance="a"}', values: 1x9 stale }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="a",cluster_id="x",node_id="1"}', values: 1x9 stale }
      - { series: 'up{job="pods",namespace="lab",instance="b"}', values: 1x70 }
      - { series: 'raftlog_build_info{job="pods",namespace="lab",instance="b"}', values: 1x70 }
      - { series: 'raftlog_broker_info{job="pods",namespace="lab",instance="b",cluster_id="x",node_id="1"}', values: 1x70 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [] }
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - { labels: 'ALERTS{alertname="RaftLogClusterDown",alertstate="firing",severity="critical",job="pods",namespace="shop",cluster_id="x"}', value: 1 }

  - name: only the chart's job counts as brokers in the namespace raftlog
    interval: 1m
    input_series:
      - { series: 'up{job="raftlog/connect",namespace="raftlog",instance="a"}', values: 0x70 }
      - { series: 'up{job="raftlog/raftlog/log",namespace="raftlog",instance="b"}', values: 0x70 }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - { labels: 'ALERTS{alertname="RaftLogClusterDown",alertstate="firing",severity="critical",job="raftlog/raftlog/log",namespace="raftlog"}', value: 1 }
          - { labels: 'ALERTS{alertname="RaftLogBrokerDown",alertstate="firing",severity="warning",problem="brokerDown",job="raftlog/raftlog/log",namespace="raftlog",instance="b"}', value: 1 }

  - name: the pods of two brokers in maintenance mode are replaced at minute 55, and one mode ends
    interval: 1m
    input_series:
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="a",cluster_id="x",node_id="1"}', values: 1x54 stale }
      - { series: 'raftlog_cluster_maintenance_mode{job="pods",namespace="shop",instance="a"}', values: 1x54 stale }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="b",cluster_id="x",node_id="1"}', values: _x55 1x40 }
      - { series: 'raftlog_cluster_maintenance_mode{job="pods",namespace="shop",instance="b"}', values: _x55 1x40 }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="c",cluster_id="x",node_id="2"}', values: 1x54 stale }
      - { series: 'raftlog_cluster_maintenance_mode{job="pods",namespace="shop",instance="c"}', values: 1x54 stale }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="d",cluster_id="x",node_id="2"}', values: _x55 1x40 }
      - { series: 'raftlog_cluster_maintenance_mode{job="pods",namespace="shop",instance="d"}', values: _x55 1 0x39 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 59m, exp_samples: [] }
      - expr: ALERTS{alertstate="firing"}
        eval_time: 60m
        exp_samples:
          - { labels: 'ALERTS{alertname="RaftLogMaintenanceForgotten",alertstate="firing",severity="warning",job="pods",namespace="shop",cluster_id="x",node_id="1"}', value: 1 }
      - expr: ALERTS{alertstate="firing"}
        eval_time: 90m
        exp_samples:
          - { labels: 'ALERTS{alertname="RaftLogMaintenanceForgotten",alertstate="firing",severity="warning",job="pods",namespace="shop",cluster_id="x",node_id="1"}', value: 1 }

  - name: a pod is replaced, restarts, and is replaced again
    interval: 1m
    input_series:
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="a",cluster_id="x",node_id="1"}', values: 1x9 stale }
      - { series: 'process_start_time_seconds{job="pods",namespace="shop",instance="a"}', values: 0x9 stale }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="b",cluster_id="x",node_id="1"}', values: _x10 1x7 stale }
      - { series: 'process_start_time_seconds{job="pods",namespace="shop",instance="b"}', values: _x10 600x3 840x3 stale }
      - { series: 'raftlog_broker_info{job="pods",namespace="shop",instance="c",cluster_id="x",node_id="1"}', values: _x18 1x40 }
      - { series: 'process_start_time_seconds{job="pods",namespace="shop",instance="c"}', values: _x18 1080x40 }
      - { series: 'raftlog_uptime_seconds{job="pods",namespace="shop",instance="c"}', values: _x18 0+60x40 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 19m, exp_samples: [] }
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - { labels: 'ALERTS{alertname="RaftLogBrokerCrashLoops",alertstate="firing",severity="warning",job="pods",namespace="shop",cluster_id="x",node_id="1"}', value: 1 }
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 29m, exp_samples: [] }

  # The only replica's broker has a new disk, so no replica reports the partition.
  - interval: 1m
    input_series:
      - { series: 'raftlog_partitions_leaderless{job="raftlog",instance="a"}', values: 0x70 }
      - { series: 'raftlog_cluster_offline_partitions{job="raftlog",instance="a"}', values: _x10 1x60 }
      - { series: 'raftlog_cluster_problems{job="raftlog",instance="a",problem="leaderless",severity="error"}', values: _x10 1x60 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 30m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogPartitionsWithoutLeader",alertstate="firing",severity="critical",problem="leaderless",job="raftlog"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'raftlog_cluster_problems{job="raftlog",instance="a",problem="diskOffline",severity="error"}', values: _x10 1x60 }
      - { series: 'raftlog_cluster_problems{job="raftlog",instance="a",problem="defaultsDiffer",severity="warning"}', values: _x10 1x60 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [] }
      - expr: ALERTS{alertstate="firing"}
        eval_time: 19m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogClusterCritical",alertstate="firing",severity="critical",problem="diskOffline",job="raftlog"}', value: 1 }]
      - expr: ALERTS{alertstate="firing",severity="warning"}
        eval_time: 20m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogClusterDegraded",alertstate="firing",severity="warning",problem="defaultsDiffer",job="raftlog"}', value: 1 }]

  # A member is stuck in a partition without a commit. The other group has an idle partition without one.
  - interval: 1m
    input_series:
      - { series: 'raftlog_group_lag_max_bound{job="raftlog",instance="a",group="stuck",bound="lower"}', values: 0x70 }
      - { series: 'raftlog_group_lag_max_bound{job="raftlog",instance="a",group="stuck",bound="upper"}', values: 0x9 20000+1000x60 }
      - { series: 'raftlog_group_lag_max_bound{job="raftlog",instance="a",group="latest",bound="upper"}', values: 900000x70 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 24m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 25m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogGroupFallsBehind",severity="warning",group="stuck",alertstate="firing",job="raftlog"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'raftlog_group_retention_used_ratio{job="raftlog",instance="a",group="billing"}', values: 0.5x9 0.9x60 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 14m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 15m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogGroupNearRetention",severity="warning",group="billing",alertstate="firing",job="raftlog"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'raftlog_share_dead_letters_waiting{job="raftlog",instance="a",group="mailers"}', values: 0x9 37x60 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 14m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 15m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogDeadLettersWaiting",severity="warning",group="mailers",alertstate="firing",job="raftlog"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'raftlog_metrics_omitted{job="raftlog",instance="a",kind="groups"}', values: 0x9 5x60 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 24m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 25m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogMetricsOmitted",severity="warning",kind="groups",alertstate="firing",job="raftlog"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'raftlog_metrics_sample_failed{job="raftlog",instance="a",source="groups"}', values: 0x9 1x60 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 14m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 15m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogMetricsSampleFails",severity="warning",instance="a",source="groups",alertstate="firing",job="raftlog"}', value: 1 }]

  # The majority is lost, so only the surviving replicas can report their partitions.
  - interval: 1m
    input_series:
      - { series: 'raftlog_partitions_leader_unknown{job="raftlog",instance="a"}', values: 0x9 3x60 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 11m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogPartitionsWithoutLeader",severity="critical",problem="leaderless",alertstate="firing",job="raftlog"}', value: 1 }]

  # Broker b is cut off. It is of an earlier release, which exports its own view as fact.
  - interval: 1m
    input_series:
      - { series: 'raftlog_cluster_active_controller{job="raftlog",instance="a"}', values: 1x70 }
      - { series: 'raftlog_cluster_fenced_brokers{job="raftlog",instance="a"}', values: 0x9 1x60 }
      - { series: 'raftlog_cluster_controller_id{job="raftlog",instance="b"}', values: 1x8 -1x61 }
      - { series: 'raftlog_partitions_leaderless{job="raftlog",instance="b"}', values: 0x9 3x60 }
      - { series: 'raftlog_cluster_offline_partitions{job="raftlog",instance="b"}', values: _x10 3x60 }
      - { series: 'raftlog_cluster_problems{job="raftlog",instance="b",problem="noController",severity="error"}', values: _x10 1x60 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 14m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 15m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogBrokerFenced",severity="warning",problem="brokerDown",alertstate="firing",job="raftlog"}', value: 1 }]

  # The letters of a shared topic have no count.
  - interval: 1m
    input_series:
      - { series: 'raftlog_share_records_total{job="raftlog",group="mailers",event="dead_lettered"}', values: 0x9 37x60 }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 14m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 15m
        exp_samples: [{ labels: 'ALERTS{alertname="RaftLogDeadLettersWaiting",alertstate="firing",severity="warning",job="raftlog",group="mailers"}', value: 1 }]
