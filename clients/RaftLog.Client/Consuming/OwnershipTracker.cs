namespace RaftLog.Client.Consuming;

/// <summary>
/// Tracks the partitions that a consumer owns or may be about to acquire. None of them may be reported as released,
/// because the consumer finishes applying a target assignment even after a newer target arrives.
/// </summary>
internal sealed class OwnershipTracker
{
    private TargetAssignment _reconciling = TargetAssignment.Empty();

    /// <summary>The partitions that the consumer last reported as owned.</summary>
    internal IReadOnlyCollection<GroupPartition> Owned { get; set; } = [];

    /// <summary>Records the target that the consumer is now applying.</summary>
    internal void BeginReconciliation(TargetAssignment target) => _reconciling = target;

    /// <summary>Returns the union of the owned partitions, the target being applied, and the newest target.</summary>
    internal HashSet<GroupPartition> With(TargetAssignment newest) =>
        [.. Owned, .. _reconciling.Partitions, .. newest.Partitions];

    /// <summary>Resets after all partitions were lost.</summary>
    internal void Clear() => (Owned, _reconciling) = ([], TargetAssignment.Empty());
}
