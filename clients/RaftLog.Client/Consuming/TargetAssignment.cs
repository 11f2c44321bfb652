namespace RaftLog.Client.Consuming;

/// <summary>A consumer's target assignment. Immutable and compared by reference.</summary>
internal sealed class TargetAssignment(IReadOnlySet<GroupPartition> partitions, bool isLost = false)
{
    internal IReadOnlySet<GroupPartition> Partitions => partitions;

    /// <summary>True if all partitions were lost without an orderly revocation.</summary>
    internal bool IsLost => isLost;

    internal static TargetAssignment Empty() => new(new HashSet<GroupPartition>());

    internal static TargetAssignment Lost() => new(new HashSet<GroupPartition>(), isLost: true);
}
