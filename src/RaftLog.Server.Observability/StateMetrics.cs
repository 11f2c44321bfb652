using System.Globalization;
using Prometheus;
using RaftLog.Server.Observability.KafkaNames;

namespace RaftLog.Server.Observability;

/// <summary>Gauges that are read at each scrape: partitions, health, Raft roles, disks.</summary>
public sealed class StateMetrics
{
    private static readonly string[] RoleNames = ["follower", "leader", "failed"];

    private readonly TopicMetrics _topics;
    private readonly KafkaNamedMetrics? _kafkaNames;
    private readonly PartitionGauges? _partitions;
    private readonly Gauge _topicSize;
    private readonly Gauge _leaderless;
    private readonly Gauge _leaderlessUnconfirmed;
    private readonly Gauge _underReplicated;
    private readonly Gauge _underMinIsr;
    private readonly Gauge _failed;
    private readonly Gauge _refilling;
    private readonly Gauge _corrupt;
    private readonly DiskGauges _disks;
    private readonly Gauge _segments;
    private readonly ClusterGauges _cluster;
    private readonly Gauge.Child[] _roles;
    private readonly HashSet<string> _publishedTopics = new(StringComparer.Ordinal);
    private readonly Lock _guard = new();
    private IBrokerMetricsSource? _source;

    internal StateMetrics(
        MetricFactory factory,
        CollectorRegistry registry,
        TopicMetrics topics,
        bool perPartition,
        KafkaNamedMetrics? kafkaNames
    )
    {
        _topics = topics;
        _kafkaNames = kafkaNames;
        _topicSize = factory.CreateGauge(
            "raftlog_topic_size_bytes",
            "Bytes of the topic's logs on this broker.",
            "topic"
        );
        _leaderless = factory.CreateGauge(
            "raftlog_partitions_leaderless",
            "Replicas on this broker whose partition is offline because it has no known leader. Absent while this broker has no controller. Should be 0."
        );
        _leaderlessUnconfirmed = factory.CreateGauge(
            "raftlog_partitions_leader_unknown",
            "The same count while this broker has no controller. The broker may be cut off from leaders that serve. Should be 0."
        );
        _underReplicated = factory.CreateGauge(
            "raftlog_partitions_under_replicated",
            "Partitions led by this broker with fewer in-sync replicas than replicas. Should be 0 unless a broker is down."
        );
        _underMinIsr = factory.CreateGauge(
            "raftlog_partitions_under_min_isr",
            "Partitions led by this broker with fewer in-sync replicas than min.insync.replicas: acks=all produces to them fail. Should be 0."
        );
        _failed = factory.CreateGauge(
            "raftlog_partitions_failed",
            "Replicas on this broker that are offline after a disk or log failure, or whose files cannot be opened. /readyz?verbose and the log name them. Should be 0."
        );
        _refilling = factory.CreateGauge(
            "raftlog_partitions_refilling",
            "Recovering replicas on this broker: they may have lost records, and wait for their leader to resend them. Should be 0."
        );
        _corrupt = factory.CreateGauge(
            "raftlog_partitions_damaged",
            "Replicas on this broker that are in use but have corrupt records. The log names them. Should be 0."
        );
        _disks = new DiskGauges(factory);
        _segments = factory.CreateGauge("raftlog_storage_segments", "Segment files on this broker.");
        var groups = factory.CreateGauge(
            "raftlog_raft_groups",
            "Raft groups with a replica on this broker, including the metadata group, by the replica's role.",
            "role"
        );
        _roles = [.. RoleNames.Select(role => groups.WithLabels(role))];
        _cluster = new ClusterGauges(factory);
        _partitions = perPartition ? new PartitionGauges(factory) : null;
        registry.BeforeScrape(Collect);
    }

    /// <summary>
    /// Sets the source to read at each scrape; null when the broker stops. The gauges are 0 before the first call.
    /// </summary>
    public void ReadFrom(IBrokerMetricsSource? source)
    {
        lock (_guard)
            _source = source;
    }

    private void Collect()
    {
        // Concurrent scrapes would clear each other's values.
        lock (_guard)
        {
            if (_source is null)
                return;
            var cluster = _source.Cluster();
            var partitions = _source.Partitions().ToList();
            CollectPartitions(partitions, cluster);
            _cluster.Set(cluster);
            _kafkaNames?.Publish(cluster, partitions);
            foreach (var disk in _source.Disks())
                _disks.Set(disk);
        }
    }

    private void CollectPartitions(List<PartitionSample> partitions, in ClusterSample cluster)
    {
        Span<int> roles = stackalloc int[RoleNames.Length];
        int leaderless = 0,
            underReplicated = 0,
            underMinIsr = 0,
            refilling = 0,
            corrupt = 0;
        long segments = 0;
        var topicSizes = new Dictionary<string, long>(StringComparer.Ordinal);

        _partitions?.Begin();
        foreach (var partition in partitions)
        {
            var isLeader = partition.Role == ReplicaRole.Leader;
            roles[(int)partition.Role]++;
            segments += partition.Segments;
            if (partition.LeaderId < 0)
                leaderless++;
            if (partition.IsRefilling)
                refilling++;
            if (partition.IsDamaged)
                corrupt++;
            if (isLeader && partition.InSyncReplicas < partition.Replicas)
                underReplicated++;
            if (isLeader && partition.InSyncReplicas < partition.InSyncReplicasMin)
                underMinIsr++;
            topicSizes[partition.Topic] = topicSizes.GetValueOrDefault(partition.Topic) + partition.SizeBytes;
            if (partition.IsOpen)
                _partitions?.Set(partition);

            // Initialize the counters to 0, so that alerts on idle topics work.
            if (!partition.IsInternal)
                _topics.Of(partition.Topic);
        }

        _failed.Set(roles[(int)ReplicaRole.Failed]);
        roles[(int)cluster.MetadataRole]++;
        _partitions?.End();
        SetTopicSizes(topicSizes);
        _topics.KeepOnly(topicSizes);
        for (var i = 0; i < roles.Length; i++)
            _roles[i].Set(roles[i]);
        _leaderless.Set(leaderless);
        _leaderlessUnconfirmed.Set(cluster.ControllerId < 0 ? leaderless : 0);
        if (cluster.ControllerId < 0)
            _leaderless.Unpublish();
        _refilling.Set(refilling);
        _corrupt.Set(corrupt);
        _underReplicated.Set(underReplicated);
        _underMinIsr.Set(underMinIsr);
        _segments.Set(segments);
    }

    private void SetTopicSizes(Dictionary<string, long> topicSizes)
    {
        foreach (var gone in _publishedTopics.Where(topic => !topicSizes.ContainsKey(topic)))
            _topicSize.RemoveLabelled(gone);
        _publishedTopics.Clear();
        foreach (var (topic, bytes) in topicSizes)
        {
            _publishedTopics.Add(topic);
            _topicSize.WithLabels(topic).Set(bytes);
        }
    }

    /// <summary>Caches the per-partition series, and drops the series of removed partitions.</summary>
    /// <remarks>
    /// An internal topic has 50 partitions, most of which stay empty in a small cluster, so they get series only after
    /// their first record. The aggregate health counts cover all partitions.
    /// </remarks>
    private sealed class PartitionGauges(MetricFactory factory)
    {
        private static readonly string[] Labels = ["topic", "partition"];

        private readonly Gauge _logStart = factory.CreateGauge(
            "raftlog_partition_log_start_offset",
            "First offset that can be read.",
            Labels
        );
        private readonly Gauge _highWatermark = factory.CreateGauge(
            "raftlog_partition_high_watermark_offset",
            "End offset of the committed records; consumers read up to here.",
            Labels
        );
        private readonly Gauge _lastStable = factory.CreateGauge(
            "raftlog_partition_last_stable_offset",
            "Start of the oldest open transaction, or else the high watermark; consumers with read_committed read up to here.",
            Labels
        );
        private readonly Gauge _logEnd = factory.CreateGauge(
            "raftlog_partition_log_end_offset",
            "Offset the next record will get.",
            Labels
        );
        private readonly Gauge _inSync = factory.CreateGauge(
            "raftlog_partition_in_sync_replicas",
            "Size of the ISR, known on the partition's leader.",
            Labels
        );
        private readonly Gauge _leader = factory.CreateGauge(
            "raftlog_partition_leader",
            "Node id of the leader; -1 when none is known.",
            Labels
        );
        private readonly Dictionary<(string Topic, int Partition), Series> _series = [];
        private int _scrape;

        public void Begin() => _scrape++;

        public void Set(in PartitionSample sample)
        {
            var key = (sample.Topic, sample.Partition);
            if (!_series.TryGetValue(key, out var series))
            {
                if (sample is { IsInternal: true, LogEndOffset: 0 })
                    return;
                _series.Add(key, series = Resolve(sample));
            }

            series.LastScrape = _scrape;
            series.LogStart.Set(sample.LogStartOffset);
            series.HighWatermark.Set(sample.HighWatermark);
            series.LastStable.Set(sample.LastStableOffset ?? sample.HighWatermark);
            series.LogEnd.Set(sample.LogEndOffset);
            series.InSync.Set(sample.InSyncReplicas);
            series.Leader.Set(sample.LeaderId);
        }

        public void End()
        {
            foreach (var (key, series) in _series)
            {
                if (series.LastScrape == _scrape)
                    continue;
                _series.Remove(key);
                foreach (var gauge in (Gauge[])[_logStart, _highWatermark, _lastStable, _logEnd, _inSync, _leader])
                {
                    gauge.RemoveLabelled(key.Topic, key.Partition.ToString(CultureInfo.InvariantCulture));
                }
            }
        }

        private Series Resolve(in PartitionSample sample)
        {
            string[] labels = [sample.Topic, sample.Partition.ToString(CultureInfo.InvariantCulture)];
            return new Series(
                _logStart.WithLabels(labels),
                _highWatermark.WithLabels(labels),
                _lastStable.WithLabels(labels),
                _logEnd.WithLabels(labels),
                _inSync.WithLabels(labels),
                _leader.WithLabels(labels)
            );
        }

        private sealed class Series(
            Gauge.Child logStart,
            Gauge.Child highWatermark,
            Gauge.Child lastStable,
            Gauge.Child logEnd,
            Gauge.Child inSync,
            Gauge.Child leader
        )
        {
            public int LastScrape { get; set; }

            public Gauge.Child LogStart => logStart;

            public Gauge.Child HighWatermark => highWatermark;

            public Gauge.Child LastStable => lastStable;

            public Gauge.Child LogEnd => logEnd;

            public Gauge.Child InSync => inSync;

            public Gauge.Child Leader => leader;
        }
    }
}
