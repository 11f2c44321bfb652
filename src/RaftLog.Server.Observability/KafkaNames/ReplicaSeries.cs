using Prometheus;
using static RaftLog.Server.Observability.KafkaNames.SeriesSet;

namespace RaftLog.Server.Observability.KafkaNames;

/// <summary>
/// Series for this broker's replicas. As in Kafka, leader-only values are 0 on followers, and each replica reports its
/// own log.
/// </summary>
internal sealed class ReplicaSeries
{
    private const string Jmx = "kafka_server_replicamanager_";

    private readonly SeriesSet _set;
    private readonly Gauge _reassigning;
    private readonly (Gauge Gauge, Func<PartitionSample, bool> Counts)[] _counts;
    private readonly (ExpiringGaugeSeries Series, Func<PartitionSample, long> ValueOf)[] _ofReplicas = [];
    private readonly (ExpiringGaugeSeries Series, Func<PartitionSample, long> ValueOf)[] _ofLeaders = [];

    internal ReplicaSeries(MetricFactory factory, bool perPartition)
    {
        _set = new SeriesSet(factory);
        _reassigning = factory.CreateGauge(
            Jmx + "reassigningpartitions",
            "Partitions led by this broker with a reassignment in progress."
        );
        _counts = CreateCounts(factory);
        if (!perPartition)
            return;

        _ofLeaders =
        [
            (Add("kafka_topic_partition_current_offset", "High watermark of the partition."), static p =>
                p.HighWatermark
            ),
            (Add("kafka_topic_partition_oldest_offset", "First offset that can be read."), static p =>
                p.LogStartOffset
            ),
        ];
        _ofReplicas =
        [
            (Add("kafka_log_log_size", "Bytes of this replica's log."), static p => p.SizeBytes),
            (Add("kafka_log_log_numlogsegments", "Segments of this replica's log."), static p => p.Segments),
            (Add("kafka_log_log_logstartoffset", "First offset of this replica's log."), static p => p.LogStartOffset),
            (
                Add("kafka_log_log_logendoffset", "Offset that the next record in this replica's log will get."),
                static p => p.LogEndOffset
            ),
            (Add("kafka_cluster_partition_replicascount", "Replicas of the partition; 0 on followers."), static p =>
                Leads(p) ? p.Replicas : 0
            ),
            (Add("kafka_cluster_partition_insyncreplicascount", "Replicas in sync; 0 on followers."), static p =>
                Leads(p) ? p.InSyncReplicas : 0
            ),
            (
                Add("kafka_cluster_partition_underreplicated", "1 on the leader while some replica is not in sync."),
                static p => Flag(IsUnderReplicated(p))
            ),
            (
                Add(
                    "kafka_cluster_partition_underminisr",
                    "1 on the leader while fewer than min.insync.replicas are in sync."
                ),
                static p => Flag(IsUnderMin(p))
            ),
            (
                Add(
                    "kafka_cluster_partition_atminisr",
                    "1 on the leader while exactly min.insync.replicas are in sync."
                ),
                static p => Flag(IsAtMin(p))
            ),
        ];
    }

    internal void Publish(in ClusterSample cluster, IReadOnlyList<PartitionSample> partitions)
    {
        _reassigning.Set(cluster.Moves);
        foreach (var (gauge, counts) in _counts)
            gauge.Set(partitions.Count(counts));

        _set.Begin();
        foreach (var partition in partitions.Where(static partition => partition.IsOpen))
        {
            string[] labels = [partition.Topic, Label(partition.Partition)];
            foreach (var (series, valueOf) in _ofReplicas)
                series.Set(valueOf(partition), labels);
            if (!Leads(partition))
                continue;
            foreach (var (series, valueOf) in _ofLeaders)
                series.Set(valueOf(partition), labels);
        }

        _set.End();
    }

    private static (Gauge, Func<PartitionSample, bool>)[] CreateCounts(MetricFactory factory) =>
        [
            (factory.CreateGauge(Jmx + "partitioncount", "Replicas on this broker."), static _ => true),
            (factory.CreateGauge(Jmx + "leadercount", "Partitions led by this broker."), Leads),
            (
                factory.CreateGauge(Jmx + "offlinereplicacount", "Replicas on this broker whose disk or log failed."),
                static p => p.Role == ReplicaRole.Failed
            ),
            (
                factory.CreateGauge(
                    Jmx + "underreplicatedpartitions",
                    "Under-replicated partitions led by this broker."
                ),
                IsUnderReplicated
            ),
            (
                factory.CreateGauge(
                    Jmx + "underminisrpartitioncount",
                    "Partitions led by this broker with fewer replicas in sync than min.insync.replicas."
                ),
                IsUnderMin
            ),
            (
                factory.CreateGauge(
                    Jmx + "atminisrpartitioncount",
                    "Partitions led by this broker with exactly min.insync.replicas in sync."
                ),
                IsAtMin
            ),
        ];

    private static bool Leads(PartitionSample partition) => partition.Role == ReplicaRole.Leader;

    private static bool IsUnderReplicated(PartitionSample partition) =>
        Leads(partition) && partition.InSyncReplicas < partition.Replicas;

    private static bool IsUnderMin(PartitionSample partition) =>
        Leads(partition) && partition.InSyncReplicas < partition.InSyncReplicasMin;

    private static bool IsAtMin(PartitionSample partition) =>
        Leads(partition) && partition.InSyncReplicas == partition.InSyncReplicasMin;

    private ExpiringGaugeSeries Add(string name, string help) => _set.Add(name, help, "topic", "partition");
}
