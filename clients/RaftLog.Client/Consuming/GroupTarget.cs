namespace RaftLog.Client.Consuming;

/// <summary>A consumer's target assignment. Immutable and compared by reference.</summary>
internal sealed class GroupTarget(IReadOnlySet<GroupPartition> partitions, bool isLost = false)
{
    internal IReadOnlySet<GroupPartition> Partitions => partitions;

    /// <summary>True if all partitions were lost without an orderly revocation.</summary>
    internal bool IsLost => isLost;

    internal static GroupTarget Nothing() => new(new HashSet<GroupPartition>());

    internal static GroupTarget Lost() => new(new HashSet<GroupPartition>(), isLost: true);
}
