# Alert rules for Prometheus. docs/operating/monitoring.md says how to load them.
# The labels job and namespace identify a cluster. The alerts on absent brokers and controllers also use its cluster_id.
groups:
  - name: raftlog-availability
    rules:
      # Service discovery removes the target of a deleted pod, so the rules remember each broker for a day.
      - record: raftlog:broker_info:seen1d
        expr: group by (job, namespace, instance, cluster_id, node_id) (last_over_time(raftlog_broker_info[1d]))

      - record: raftlog:build_info:seen1d
        expr: group by (job, namespace, instance) (last_over_time(raftlog_build_info[1d]))

      # The targets that are brokers. Only the job's name can identify a broker that was never scraped.
      # The chart's job is raftlog/NAMESPACE/NAME. A job raftlog/NAME is any PodMonitor in the namespace raftlog.
      - record: raftlog:up
        expr: up and on (job, namespace, instance) raftlog:build_info:seen1d or up{job=~"raftlog[^/]*|raftlog/[^/]+/[^/]+"}

      - record: raftlog:up:count
        expr: count by (job, namespace) (raftlog:up)

      # The current time, for each broker that has a target.
      - record: raftlog:broker_target:time
        expr: |-
          time() * group by (namespace, cluster_id, node_id) (
            raftlog_broker_info or raftlog:broker_info:seen1d and on (job, namespace, instance) up == 0
          )

      # The current time, while every registered broker has a target. A broker that vanished earlier was unregistered.
      - record: raftlog:all_targets:time
        expr: |-
          time() * group by (namespace, cluster_id) (
            count by (namespace, cluster_id) (raftlog:broker_target:time)
            >= max by (namespace, cluster_id) (raftlog_broker_info * on (job, namespace, instance) group_left () (raftlog_cluster_brokers > 0))
          )

      # The current time, for each cluster that responds.
      - record: raftlog:cluster:time
        expr: time() * group by (job, namespace, cluster_id) (raftlog_broker_info)

      - alert: RaftLogBrokerDown
        expr: raftlog:up == 0
        for: 2m
        labels: { severity: warning, problem: brokerDown }
        annotations:
          summary: Broker {{ $labels.instance }} is unreachable.
          description: Start it, or read the end of its log. Do not restart other brokers meanwhile.

      # The first part names a broker whose target has vanished, unless it was unregistered. The second part counts the
      # targets, which also finds a broker that was never scraped. It pauses during a rolling restart.
      - alert: RaftLogBrokerMissing
        expr: |-
          (
            group by (job, namespace, cluster_id, node_id) (raftlog:broker_info:seen1d)
            and on (namespace, cluster_id) raftlog_broker_info
            unless on (namespace, cluster_id, node_id) (
              raftlog:broker_target:time
              or max_over_time(raftlog:broker_target:time[1d]) < on (namespace, cluster_id) group_left () max_over_time(raftlog:all_targets:time[1d])
            )
            unless on (namespace, cluster_id) raftlog:all_targets:time
          )
          or on (job, namespace) (
            raftlog:up:count < (max by (job, namespace) (raftlog_cluster_brokers > 0) or max_over_time(raftlog:up:count[1d]))
            unless on (job, namespace) raftlog_uptime_seconds < 300
          )
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Prometheus has no metrics of {{ with $labels.node_id }}broker {{ . }}{{ else }}a broker{{ end }} of {{ $labels.job }}.
          description: Look for a deleted or pending pod, or add the broker to the targets. If it is gone permanently, unregister it.

      # The parts find a cluster by its id, brokers that never formed a cluster, and targets that were never scraped.
      # A cluster that first appears after another has vanished replaces that cluster, as in a restore.
      - alert: RaftLogClusterDown
        expr: |-
          (
            group by (job, namespace, cluster_id) (raftlog:broker_info:seen1d unless on (job, namespace, instance) raftlog_build_info)
            unless on (namespace, cluster_id) raftlog_broker_info
            unless (
              max_over_time(raftlog:cluster:time[1d])
              < on (job, namespace) group_left () max by (job, namespace) (min_over_time(raftlog:cluster:time[1d]))
            )
          )
          or on (job, namespace) (
            group by (job, namespace) (raftlog:build_info:seen1d unless on (job, namespace, instance) raftlog:broker_info:seen1d)
            unless on (job, namespace) raftlog_build_info
          )
          or on (job, namespace) max by (job, namespace) (raftlog:up) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No broker of {{ $labels.job }} is reachable, so its other alerts cannot fire.
          description: Start the brokers, or read the ends of their logs. If they are running, check service discovery and the network path from Prometheus to their admin endpoints.

      # The processes of each broker that each target has had.
      - record: raftlog:broker_processes:count30m
        expr: |-
          group by (job, namespace, instance, cluster_id, node_id) (last_over_time(raftlog_broker_info[30m]))
          * on (job, namespace, instance) group_left () max by (job, namespace, instance) (changes(process_start_time_seconds[30m]) + 1)

      # changes() counts at most one restart per scrape. The second part finds a broker that is rarely scraped, and is
      # young each time. The last part adds up the restarts of a broker whose pod is replaced, and so changes its instance.
      - alert: RaftLogBrokerCrashLoops
        expr: |-
          (
            changes(process_start_time_seconds[30m]) >= 3
            or changes(process_start_time_seconds[1h]) >= 2 and max_over_time(raftlog_uptime_seconds[30m]) < 120
          )
          and on (job, namespace, instance) raftlog:build_info:seen1d
          unless on (job, namespace, instance) last_over_time(raftlog_uptime_seconds[30m]) > 600
          or (
            sum by (job, namespace, cluster_id, node_id) (raftlog:broker_processes:count30m) > 3
            unless on (job, namespace, cluster_id, node_id) (
              raftlog:broker_processes:count30m > 3
              or raftlog_broker_info and on (job, namespace, instance) raftlog_uptime_seconds > 600
            )
          )
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: Broker {{ or $labels.instance $labels.node_id }} of {{ $labels.job }} keeps restarting.
          description: Read the end of the log of its previous run, and check for an out-of-memory kill, an eviction or a failing liveness probe.

      # The second part covers brokers that have no cluster id yet.
      - alert: RaftLogNoController
        expr: |-
          sum by (job, namespace, cluster_id) (raftlog_cluster_active_controller * on (job, namespace, instance) group_left (cluster_id) raftlog_broker_info) == 0
          or on (job, namespace) sum by (job, namespace) (raftlog_cluster_active_controller) == 0
        for: 1m
        labels: { severity: critical, problem: noController }
        annotations:
          summary: Cluster {{ $labels.job }} has no controller, so topics cannot be created or changed.
          description: Bring back a majority of the metadata voters, and check that they reach each other.

  - name: raftlog-clients
    rules:
      # The brokers that have no controller, although their cluster has one. Their view of the cluster is stale.
      - record: raftlog:cut_off
        expr: raftlog_cluster_controller_id == -1 and on (job, namespace) raftlog_cluster_active_controller == 1

      # The controller's view decides. The replicas' own views count only while there is no controller.
      - alert: RaftLogPartitionsWithoutLeader
        expr: |-
          max by (job, namespace) (raftlog_cluster_offline_partitions unless on (job, namespace, instance) raftlog:cut_off) > 0
          or (
            sum by (job, namespace) (raftlog_partitions_leaderless or raftlog_partitions_leader_unknown) > 0
            unless on (job, namespace) raftlog_cluster_active_controller == 1
          )
        for: 1m
        labels: { severity: critical, problem: leaderless }
        annotations:
          summary: Some partitions of {{ $labels.job }} have no leader, and can be neither written nor read.
          description: raftlog cluster health names them. Bring back their brokers; if those are lost permanently, follow docs/operating/lost-majority.md.

      - alert: RaftLogPartitionsUnderMinInSync
        expr: sum by (job, namespace) (raftlog_partitions_under_min_isr) > 0
        for: 1m
        labels: { severity: critical, problem: underMinInSync }
        annotations:
          summary: Some partitions of {{ $labels.job }} reject produce requests with acks=all, because their ISR is below min.insync.replicas.
          description: Bring back the broker that is down, or find the one that lags in raftlog_raft_follower_lag_entries.

      - alert: RaftLogDiskFull
        expr: raftlog_disk_full == 1
        for: 1m
        labels: { severity: critical, problem: diskFull }
        annotations:
          summary: Broker {{ $labels.instance }} rejects produce requests, because its disk is full.
          description: Run 'raftlog cluster health', which names the holders of the space and the way to release them; see 'A disk is full' in docs/operating/runbook.md. The broker resumes automatically.

      - alert: RaftLogDiskFailed
        expr: raftlog_disk_failed == 1
        for: 1m
        labels: { severity: critical, problem: slowDisk }
        annotations:
          summary: The disk of broker {{ $labels.instance }} hangs, or is much slower than those of the other brokers.
          description: The broker transfers its leaderships, but partitions that need its replica are stalled. Check the volume. The broker recovers automatically.

  - name: raftlog-replicas
    rules:
      - alert: RaftLogDisksOverloaded
        expr: raftlog_disk_slow == 1 unless raftlog_disk_failed == 1
        for: 5m
        labels: { severity: warning, problem: slowDisk }
        annotations:
          summary: Writes on broker {{ $labels.instance }} wait longer than storage.slowDiskThreshold, and other brokers are slow too.
          description: The load exceeds the throughput of the disks, or their storage system has a fault. Leadership does not move.

      - alert: RaftLogBrokerFenced
        expr: max by (job, namespace) (raftlog_cluster_fenced_brokers unless on (job, namespace, instance) raftlog:cut_off) > 0
        for: 5m
        labels: { severity: warning, problem: brokerDown }
        annotations:
          summary: The controller of {{ $labels.job }} has fenced a broker that stopped or missed heartbeats.
          description: If that broker is running, check the network to its cluster.listener. If it is gone permanently, reassign its replicas and unregister it.

      - alert: RaftLogPartitionsUnderReplicated
        expr: sum by (job, namespace) (raftlog_partitions_under_replicated) > 0
        for: 10m
        labels: { severity: warning, problem: underReplicated }
        annotations:
          summary: Some partitions of {{ $labels.job }} are under-replicated.
          description: /restartz lists the affected partitions. Do not restart a broker until it returns 200.

      - alert: RaftLogReplicasFailed
        expr: raftlog_partitions_failed + raftlog_partitions_damaged > 0
        for: 5m
        labels: { severity: critical, problem: replicasUnsound }
        annotations:
          summary: Replicas on {{ $labels.instance }} have failed or are corrupt.
          description: /readyz?verbose names them, and the log says why. Check the disk, and follow docs/operating/corruption.md.

      - alert: RaftLogElectionStorm
        expr: increase(raftlog_raft_leader_changes_total[15m]) > 3 * sum without (role) (raftlog_raft_groups)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The partitions on {{ $labels.instance }} keep changing their leaders.
          description: Look for a broker that stalls or restarts, and for lost packets. On a slow network, raise cluster.electionTimeout.

      - alert: RaftLogBalancerBlocked
        expr: max by (job, namespace) (raftlog_cluster_balancer_blocked) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The balancer of {{ $labels.job }} cannot recreate the replicas of a lost broker.
          description: raftlog cluster balancer status gives the obstacle and the next step.

      # By node id, because a replaced pod has another instance.
      - record: raftlog:maintenance_mode
        expr: |-
          max by (job, namespace, cluster_id, node_id) (
            raftlog_broker_info * on (job, namespace, instance) group_left () raftlog_cluster_maintenance_mode
          )

      # last_over_time() bridges the restarts of the broker.
      - alert: RaftLogMaintenanceForgotten
        expr: last_over_time(raftlog:maintenance_mode[15m]) == 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: Broker {{ $labels.node_id }} of {{ $labels.job }} has been in maintenance mode for an hour, and leads no partitions.
          description: If the work is done, end the mode with raftlog cluster maintenance disable.

  - name: raftlog-machines
    rules:
      - alert: RaftLogDiskFilling
        expr: raftlog_disk_filling == 1
        for: 10m
        labels: { severity: warning, problem: diskLow }
        annotations:
          summary: The disk of {{ $labels.instance }} is running out of bytes or inodes.
          description: raftlog_disk_used_bytes and raftlog_disk_used_inodes show the holders, and 'raftlog cluster health' names the way to release them.

      - alert: RaftLogDiskSlow
        expr: histogram_quantile(0.99, rate(raftlog_storage_fsync_duration_seconds_bucket[5m])) > 0.25
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The p99 fsync latency exceeds 250 ms on {{ $labels.instance }}, and producers wait for it.
          description: Check the disk, its IOPS limit and other workloads on it.

      - alert: RaftLogFilesRunningOut
        expr: process_open_fds / process_max_fds > 0.8 and on (job, namespace, instance) raftlog_build_info
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Broker {{ $labels.instance }} uses more than 80 % of its file descriptor limit.
          description: Raise LimitNOFILE. raftlog_file_descriptors shows whether segments or connections use them.

      - alert: RaftLogClocksDiffer
        expr: max by (job, namespace) (raftlog_clock_difference_seconds) > 60
        for: 5m
        labels: { severity: warning, problem: clock }
        annotations:
          summary: Clock skew between the brokers of {{ $labels.job }} exceeds a minute, which affects retention.
          description: Check NTP on each machine.

      - alert: RaftLogCertificateExpires
        expr: raftlog_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The certificate in {{ $labels.section }} of {{ $labels.instance }} expires within 14 days.
          description: Replace its files. The broker reloads them without a restart.

  - name: raftlog-consumers
    rules:
      # The counters that have risen. A series appears with its group or leader, and increase() ignores its first value.
      - record: raftlog:share_records:risen5m
        expr: |-
          increase(raftlog_share_records_total[5m]) > 0
          or (
            last_over_time(raftlog_share_records_total[5m]) > 0
            unless last_over_time(raftlog_share_records_total[5m]) == last_over_time(raftlog_share_records_total[1h] offset 5m)
          )

      # Where the lag is not known exactly, either bound can show that it grows.
      - record: raftlog:group_lag_max
        expr: max by (job, namespace, group, bound) (raftlog_group_lag_max or raftlog_group_lag_max_bound)

      - alert: RaftLogGroupFallsBehind
        expr: max by (job, namespace, group) (raftlog:group_lag_max > 10000 > raftlog:group_lag_max offset 10m)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Group {{ $labels.group }} is more than 10,000 records behind, and its lag grows.
          description: If one partition lags, check its consumer and the record being processed. If all lag, add consumers.

      - alert: RaftLogGroupNearRetention
        expr: max by (job, namespace, group) (raftlog_group_retention_used_ratio) > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Retention will soon delete records that group {{ $labels.group }} has not read.
          description: raftlog group describe names the partition. Start or add consumers, or raise the topic's retention. Delete the group if it is abandoned.

      - alert: RaftLogQueueFallsBehind
        expr: >-
          sum by (job, namespace, group) (raftlog_share_backlog) > 10000
          and sum by (job, namespace, group) (raftlog_share_backlog) > sum by (job, namespace, group) (raftlog_share_backlog offset 10m)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Share group {{ $labels.group }} has a backlog of more than 10,000 records, and it grows.
          description: Run raftlog explain group for the cause. If the workers are busy, add workers.

      # A scheduled or delayed record is unfinished too. Raise the threshold for a queue with longer delays.
      - alert: RaftLogQueueHasOldRecords
        expr: max by (job, namespace, group) (raftlog_share_oldest_age_seconds) > 24 * 3600
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Share group {{ $labels.group }} has an unfinished record that is more than a day old.
          description: Run raftlog explain group for the cause. Retention will delete the record, or wait for it while the disk fills.

      - alert: RaftLogDeadLettersBlocked
        expr: >-
          sum by (job, namespace, group) (raftlog_share_dead_letters_pending) > 0
          unless on (job, namespace, group) raftlog:share_records:risen5m{event="dead_lettered"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The dead letters of share group {{ $labels.group }} cannot be written, and its deliveries will stop at the in-flight limit.
          description: Run raftlog explain group for the reason. The dead-letter topic must exist, be online and accept dead letters.

      # The second part covers a group whose letters cannot be counted, because it shares its topic.
      - alert: RaftLogDeadLettersWaiting
        expr: |-
          max by (job, namespace, group) (raftlog_share_dead_letters_waiting) > 0
          or (
            sum by (job, namespace, group) (max_over_time(raftlog:share_records:risen5m{event="dead_lettered"}[10m]))
            unless on (job, namespace, group) raftlog_share_dead_letters_waiting
          )
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Share group {{ $labels.group }} has dead letters that wait for a redrive.
          description: Fix the cause of the failures, and run raftlog queue redrive. To give the letters up, add --discard.

      - alert: RaftLogQueueLosesRecords
        expr: sum by (job, namespace, group) (max_over_time(raftlog:share_records:risen5m{event=~"trimmed|discarded"}[5m])) > 0
        labels: { severity: warning }
        annotations:
          summary: Share group {{ $labels.group }} has lost records that were neither accepted nor dead-lettered.
          description: Give the group a dead-letter topic, and set the topic's share.retention.policy to wait or dead-letter.

      - alert: RaftLogTransactionHangs
        expr: raftlog_transaction_oldest_age_seconds > 20 * 60
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: A transaction that {{ $labels.instance }} coordinates has been open for 20 minutes, and consumers with read_committed wait for it.
          description: To find and abort it, see docs/concepts/transactions.md.

      - alert: RaftLogPartitionHeldBack
        expr: >-
          max by (job, namespace, topic, partition) (raftlog_partition_last_stable_offset) < max by (job, namespace, topic, partition) (raftlog_partition_high_watermark_offset)
          and max by (job, namespace, topic, partition) (raftlog_partition_last_stable_offset) == max by (job, namespace, topic, partition) (raftlog_partition_last_stable_offset offset 1m)
        for: 20m
        labels: { severity: warning }
        annotations:
          summary: The last stable offset of {{ $labels.topic }}/{{ $labels.partition }} has been stuck for 20 minutes, which blocks read_committed consumers.
          description: An open transaction may be unknown to its coordinator. raftlog txn list --topic {{ $labels.topic }} shows its producer, and whether it is hanging.

      - alert: RaftLogTieringFails
        expr: raftlog_tiering_failing_partitions > 0
        for: 5m
        labels: { severity: warning, problem: tieringFails }
        annotations:
          summary: Uploads of {{ $labels.instance }} fail, or objects are missing. Its disk grows, and old records may be unreadable.
          description: raftlog explain partition names the cause. See docs/operating/tiered-storage.md.

      - alert: RaftLogBackupBehind
        expr: raftlog_tiering_upload_lag_seconds > 2 * raftlog_tiering_upload_interval_seconds + 60
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The backup lacks records that {{ $labels.instance }} committed more than two upload intervals ago.
          description: The object store is slow or down, or a transaction is open. raftlog cluster backup lists the partitions.

      - alert: RaftLogMirrorBehind
        expr: >-
          max by (job, namespace, source, topic) (raftlog_mirror_lag_seconds) > 300
          unless on (job, namespace, source, topic) raftlog_mirror_partitions{state="stopped"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The mirror of {{ $labels.topic }} from {{ $labels.source }} is more than 5 minutes behind. A forced promotion would lose those records.
          description: raftlog mirror status shows the lag, the rate limit and the problems. A first copy is behind until it is complete.

      - alert: RaftLogMirrorCheckpointOld
        expr: max by (job, namespace, source) (raftlog_mirror_checkpoint_age_seconds) > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The last complete checkpoint of the mirror of {{ $labels.source }} is more than 5 minutes old. A failover would lose or repeat that much work.
          description: raftlog mirror status names the partitions or groups that hold it back, such as one with an open transaction.

      - alert: RaftLogMirrorFails
        expr: sum by (job, namespace, source, code) (raftlog_mirror_errors{code!~"sourceAhead|offsetsHeld"}) > 0
        for: 5m
        labels: { severity: warning, problem: mirrorFails }
        annotations:
          summary: Partitions or groups of the mirror of {{ $labels.source }} are not copied, because of {{ $labels.code }}.
          description: raftlog mirror status names them and the next step. See docs/operating/mirroring.md.

      - alert: RaftLogMirrorSourceAhead
        expr: sum by (job, namespace, source) (raftlog_mirror_errors{code="sourceAhead"}) > 0
        labels: { severity: critical, problem: mirrorFails }
        annotations:
          summary: The source {{ $labels.source }} has records that the promoted topics lack. A producer may still write there.
          description: raftlog mirror status --partitions shows their offsets. Move the producer, and append the records with raftlog topic copy.

  # An absent series cannot raise its alert.
  - name: raftlog-metrics
    rules:
      - alert: RaftLogMetricsOmitted
        expr: max by (job, namespace, kind) (raftlog_metrics_omitted) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The metrics of {{ $labels.job }} omit some {{ $labels.kind }}, whose alerts cannot fire.
          description: Live groups and queues are exported first. Delete the abandoned ones with raftlog group delete. See docs/reference/alerts.md.

      - alert: RaftLogMetricsSampleFails
        expr: raftlog_metrics_sample_failed == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Broker {{ $labels.instance }} cannot sample its {{ $labels.source }} metrics in time, so their alerts cannot fire.
          description: Look for a lack of CPU time, a hung broker, or very many groups.

  # Every problem of raftlog cluster health raises an alert here, unless an alert above has its code as the label problem.
  - name: raftlog-health
    rules:
      - record: raftlog:problems_without_alert
        expr: |-
          max by (job, namespace, problem, severity) (raftlog_cluster_problems unless on (job, namespace, instance) raftlog:cut_off) > 0
          unless on (job, namespace, problem) ALERTS{alertname!~"RaftLogCluster(Critical|Degraded)"}

      - alert: RaftLogClusterCritical
        expr: raftlog:problems_without_alert{severity="error"}
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Cluster {{ $labels.job }} has the problem {{ $labels.problem }}, which affects clients.
          description: raftlog cluster health gives the details and the next step.

      - alert: RaftLogClusterDegraded
        expr: raftlog:problems_without_alert{severity="warning"}
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Cluster {{ $labels.job }} has the problem {{ $labels.problem }}.
          description: raftlog cluster health gives the details and the next step.
