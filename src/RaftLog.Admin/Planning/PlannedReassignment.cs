using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;

namespace RaftLog.Admin.Planning;

/// <summary>A planned reassignment that changes a partition's replicas, preferred leader or witness.</summary>
internal sealed record PlannedReassignment(TopicPartition Partition, IReadOnlyList<int> From, IReadOnlyList<int> To)
{
    /// <summary>The broker of the witness afterwards; null if there is none, or the controller chooses it.</summary>
    internal int? Witness { get; init; }

    /// <summary>True if <see cref="Witness"/> is another broker than before.</summary>
    internal bool ChangesWitness { get; init; }

    internal int Copies => To.Except(From).Count();

    internal PartitionReassignment ToRow() => new(Partition.Topic, Partition.Partition, [.. To], Witness);
}
