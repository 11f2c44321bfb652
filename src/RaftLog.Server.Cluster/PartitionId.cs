using RaftLog.Primitives;

namespace RaftLog.Server.Cluster;

/// <summary>A JSON-serializable partition id.</summary>
internal readonly record struct PartitionId(Guid Topic, int Partition)
{
    internal RaftGroupId Group => new(Topic, Partition);

    internal static PartitionId Of(RaftGroupId group) => new(group.TopicId, group.Partition);
}
