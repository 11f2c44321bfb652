using RaftLog.Primitives;

namespace RaftLog.Replication.Partitions;

/// <summary>A diagnostic snapshot of a replica's pump-owned state. Taking it does not wake the group.</summary>
/// <param name="Leads">True if the replica is the leader and a majority of voters is alive.</param>
/// <param name="LastIndex">The last log index.</param>
/// <param name="AckableIndex">The highest index that is on the replica's disk.</param>
/// <param name="InSync">The ISR; empty on a non-leader.</param>
/// <param name="IsCatchUpThrottled">True if the leader is throttling learner catch-up.</param>
/// <param name="Reassignments">The number of reassignments that share this broker's learner bandwidth.</param>
public sealed record ReplicaInspection(
    bool Leads,
    LogIndex LastIndex,
    LogIndex AckableIndex,
    IReadOnlyList<NodeId> InSync,
    bool IsCatchUpThrottled,
    int Reassignments
)
{
    /// <summary>
    /// The brokers that a reassignment waits for, because the group would have no quorum without them after the next
    /// step.
    /// </summary>
    public IReadOnlyList<NodeId> AwaitedVoters { get; init; } = [];
}
