using RaftLog.Primitives;

namespace RaftLog.Server.Cluster.Balancing;

/// <summary>A planned reassignment that changes a partition's replicas or preferred leader.</summary>
internal sealed record PlannedReassignment(TopicPartition Partition, IReadOnlyList<int> From, IReadOnlyList<int> To)
{
    /// <summary>The number of new replicas.</summary>
    internal int Copies => To.Except(From).Count();
}
