# Alert rules for Prometheus. One job is one cluster, and its name begins with "raftlog". docs/operating/monitoring.md says how to load them.
groups:
  - name: raftlog-clients
    rules:
      - alert: RaftLogBrokerDown
        expr: up{job=~"raftlog.*"} == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: Broker {{ $labels.instance }} does not answer.
          description: Start it, or read the end of its log. Restart no other broker meanwhile.

      - alert: RaftLogClusterDown
        expr: max by (job) (up{job=~"raftlog.*"}) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No broker of {{ $labels.job }} answers, so its other alerts are silent.
          description: Start the brokers, or read the ends of their logs. If they run, check the way from Prometheus to their admin endpoints.

      - alert: RaftLogNoController
        expr: sum by (job) (raftlog_cluster_active_controller) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Cluster {{ $labels.job }} has no controller, so topics cannot be made or changed.
          description: Bring back a majority of the seeds, and check that they reach each other.

      - alert: RaftLogPartitionsWithoutLeader
        expr: sum by (job) (raftlog_partitions_leaderless) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Some partitions of {{ $labels.job }} have no leader, and can be neither written nor read.
          description: /readyz?verbose names them. Bring back their brokers; if those are lost permanently, follow docs/operating/lost-majority.md.

      - alert: RaftLogPartitionsUnderMinInSync
        expr: sum by (job) (raftlog_partitions_under_min_isr) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Some partitions of {{ $labels.job }} refuse produces with acks=all, because too few replicas are in sync.
          description: Bring back the broker that is away, or find the one that lags in raftlog_raft_follower_lag_entries.

      - alert: RaftLogDiskFull
        expr: raftlog_disk_full == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Broker {{ $labels.instance }} refuses produces, because its disk is full.
          description: Enlarge the filesystem or shorten the retention of the largest topics. The broker goes on by itself.

  - name: raftlog-replicas
    rules:
      - alert: RaftLogBrokerFenced
        expr: max by (job) (raftlog_cluster_fenced_brokers) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The controller of {{ $labels.job }} does not hear from a broker.
          description: If that broker runs, check the network to its cluster.listener. If it is gone permanently, move its replicas and unregister it.

      - alert: RaftLogPartitionsUnderReplicated
        expr: sum by (job) (raftlog_partitions_under_replicated) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Some partitions of {{ $labels.job }} have fewer copies than they should.
          description: /restartz says which replicas are missing. Restart no broker until it answers 200.

      - alert: RaftLogReplicasFailed
        expr: raftlog_partitions_failed + raftlog_partitions_damaged > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Replicas on {{ $labels.instance }} have failed or are damaged.
          description: /readyz?verbose names them, and the log says why. Check the disk, and follow docs/operating/corruption.md.

      - alert: RaftLogElectionStorm
        expr: increase(raftlog_raft_leader_changes_total[15m]) > 3 * sum without (role) (raftlog_raft_groups)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The partitions on {{ $labels.instance }} keep changing their leaders.
          description: Look for a broker that stalls or restarts, and for lost packets. On a slow network, raise cluster.electionTimeout.

  - name: raftlog-machines
    rules:
      - alert: RaftLogDiskFilling
        expr: raftlog_disk_free_bytes / raftlog_disk_total_bytes < 0.15
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Less than 15 % of the disk of {{ $labels.instance }} is free.
          description: Enlarge the filesystem, shorten retention or move partitions. raftlog_topic_size_bytes shows what takes the room.

      - alert: RaftLogDiskSlow
        expr: histogram_quantile(0.99, rate(raftlog_storage_fsync_duration_seconds_bucket[5m])) > 0.25
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: One sync in a hundred takes more than 250 ms on {{ $labels.instance }}, and producers wait for it.
          description: Check the disk, its limit of operations and who else uses it.

      - alert: RaftLogFilesRunningOut
        expr: process_open_fds / process_max_fds > 0.8 and on (job, instance) raftlog_build_info
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Broker {{ $labels.instance }} has more than 80 % of the files open that it may.
          description: Raise LimitNOFILE. raftlog_file_descriptors shows whether segments or connections use them.

      - alert: RaftLogClocksDiffer
        expr: max by (job) (raftlog_clock_difference_seconds) > 60
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The clocks of the brokers of {{ $labels.job }} differ by more than a minute, and retention goes by them.
          description: Check the time service of each machine.

      - alert: RaftLogCertificateExpires
        expr: raftlog_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The certificate in {{ $labels.section }} of {{ $labels.instance }} expires within 14 days.
          description: Replace its files. The broker takes them up without a restart.

  - name: raftlog-consumers
    rules:
      - alert: RaftLogGroupFallsBehind
        expr: >-
          max by (job, group) (raftlog_group_lag_max) > 10000
          and max by (job, group) (raftlog_group_lag_max) > max by (job, group) (raftlog_group_lag_max offset 10m)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Group {{ $labels.group }} is more than 10,000 records behind, and its lag grows.
          description: If one partition lags, look at its member and at the record it is on. If all do, add members.

      - alert: RaftLogTransactionHangs
        expr: raftlog_transaction_oldest_age_seconds > 20 * 60
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: A transaction that {{ $labels.instance }} coordinates has been open for 20 minutes, and consumers with read_committed wait for it.
          description: Find and end it as docs/concepts/transactions.md says.

      - alert: RaftLogPartitionHeldBack
        expr: >-
          max by (job, topic, partition) (raftlog_partition_last_stable_offset) < max by (job, topic, partition) (raftlog_partition_high_watermark_offset)
          and max by (job, topic, partition) (raftlog_partition_last_stable_offset) == max by (job, topic, partition) (raftlog_partition_last_stable_offset offset 1m)
        for: 20m
        labels: { severity: warning }
        annotations:
          summary: Consumers with read_committed have stood at one transaction in {{ $labels.topic }}/{{ $labels.partition }} for 20 minutes.
          description: Its coordinator may not know of it. raftlog txn list --topic {{ $labels.topic }} says whose it is, and whether it hangs.
