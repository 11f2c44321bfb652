namespace RaftLog.Client.Consuming;

/// <summary>Membership for a manual assignment. The consumer uses the group only to store offsets.</summary>
internal sealed class FixedMembership(IEnumerable<TopicPartition> partitions) : IMembership
{
    public TargetAssignment Target { get; } =
        new(partitions.Select(static p => new GroupPartition(Guid.Empty, p.Topic, p.Partition)).ToHashSet());

    public CommitIdentity? Identity => CommitIdentity.NoMember;

    public bool IsStable => true;

    public bool IsNew(string topic) => false;

    public void Resume(bool dropsFailure)
    {
        // There is no heartbeat loop to start.
    }

    public TargetAssignment BeginReconciliation() => Target;

    public void ReportOwned(TargetAssignment reconciled, IReadOnlyCollection<GroupPartition> ownedPartitions)
    {
        // The coordinator does not track a manual assignment.
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
