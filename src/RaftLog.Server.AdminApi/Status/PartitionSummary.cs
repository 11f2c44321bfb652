using RaftLog.Admin.Health;
using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Server.Cluster;

namespace RaftLog.Server.AdminApi.Status;

/// <summary>A partition's state in a <see cref="LiveClusterState"/>.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Leader">The leader, or null if the partition has no usable leader.</param>
/// <param name="View">The leader epoch and replicas.</param>
/// <param name="IsStale">True if the metadata is stale, and no leader has confirmed this state.</param>
internal sealed record PartitionSummary(
    TopicImage Topic,
    PartitionImage Partition,
    int? Leader,
    PartitionView View,
    bool IsStale
)
{
    internal TopicPartition Name => new(Topic.Name, Partition.Index);

    internal PartitionCondition Condition =>
        HealthRules.ConditionOf(Leader is not null, View.InSync.Count, Partition.Assignment.CopyCount());

    internal bool IsInSync(int broker) => View.InSync.Contains(broker);

    /// <inheritdoc/>
    public override string ToString() => Name.ToString();
}
