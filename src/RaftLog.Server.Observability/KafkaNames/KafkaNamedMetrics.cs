using Prometheus;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Primitives;

namespace RaftLog.Server.Observability.KafkaNames;

/// <summary>
/// The series of kafka_exporter and the JMX exporter (docs/operating/monitoring.md), derived from the same samples as
/// RaftLog's own series.
/// </summary>
/// <remarks>
/// kafka_exporter is a single process for a whole cluster, so its dashboards sum all matching series. Each of its
/// series therefore comes from only one broker: the controller, the partition leader or the group coordinator. Nothing
/// here runs on the request path.
/// </remarks>
internal sealed class KafkaNamedMetrics(
    MetricFactory factory,
    TopicMetrics topics,
    ConnectionMetrics connections,
    bool perPartition
)
{
    private readonly ControllerSeries _controller = new(factory, perPartition);
    private readonly ReplicaSeries _replicas = new(factory, perPartition);
    private readonly TrafficSeries _traffic = new(factory, topics, connections);
    private readonly ConsumerGroupSeries _groups = new(factory, perPartition);
    private volatile ILayoutSource? _layout;

    internal void ReadFrom(ILayoutSource layout) => _layout = layout;

    /// <summary>
    /// Updates the series for the cluster and this broker's replicas. Called by one scrape at a time.
    /// </summary>
    internal void Publish(in ClusterSample cluster, IReadOnlyList<PartitionSample> partitions)
    {
        _controller.Publish(cluster, _layout);
        _replicas.Publish(cluster, partitions);
        _traffic.Publish();
    }

    /// <summary>
    /// Updates the series for the groups that this broker coordinates. Called by one scrape at a time.
    /// </summary>
    internal void Publish(IReadOnlyList<GroupSample> groups, IReadOnlyDictionary<TopicPartition, long> ends)
    {
        if (_layout is { } layout)
            _groups.Publish(groups, ends, layout);
    }
}
