using Prometheus;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Primitives;

namespace RaftLog.Server.Observability.KafkaNames;

/// <summary>The series of kafka_exporter and of the JMX exporter (docs/operating/monitoring.md), made of what a scrape reads for our own.</summary>
/// <remarks>
/// kafka_exporter is one process that speaks for a whole cluster, and its dashboards add up whatever they find. So each of its series comes from one
/// broker only: the controller, the partition's leader or the group's coordinator. Nothing here is counted while requests are served.
/// </remarks>
internal sealed class KafkaNamedMetrics(MetricFactory factory, TopicMetrics topics, ConnectionMetrics connections, bool perPartition)
{
    private readonly ControllerSeries _controller = new(factory, perPartition);
    private readonly ReplicaSeries _replicas = new(factory, perPartition);
    private readonly TrafficSeries _traffic = new(factory, topics, connections);
    private readonly ConsumerGroupSeries _groups = new(factory, perPartition);
    private volatile ILayoutSource? _layout;

    /// <summary>Says whom to ask at each scrape.</summary>
    internal void ReadFrom(ILayoutSource layout) => _layout = layout;

    /// <summary>Shows the cluster and this broker's replicas. Called by one scrape at a time.</summary>
    internal void Show(in ClusterSample cluster, IReadOnlyList<PartitionSample> partitions)
    {
        _controller.Show(cluster, _layout);
        _replicas.Show(cluster, partitions);
        _traffic.Show();
    }

    /// <summary>Shows the groups that this broker coordinates. Called by one scrape at a time.</summary>
    internal void Show(IReadOnlyList<GroupSample> groups, IReadOnlyDictionary<TopicPartition, long> ends)
    {
        if (_layout is { } layout) _groups.Show(groups, ends, layout);
    }
}
