namespace RaftLog.Client.Consuming;

/// <summary>A consumer's group membership settings.</summary>
/// <param name="GroupId">The group.</param>
/// <param name="Topics">The subscribed topics.</param>
/// <param name="InstanceId">The static instance id; null for a dynamic member.</param>
/// <param name="RebalanceTimeout">The time allowed for revoking partitions.</param>
internal sealed record GroupSettings(
    string GroupId,
    IReadOnlyList<string> Topics,
    string? InstanceId,
    TimeSpan RebalanceTimeout
)
{
    /// <summary>Selects topics in addition to <see cref="Topics"/>; null for none.</summary>
    internal TopicPattern? Pattern { get; init; }

    /// <summary>How long the member keeps its partitions without a successful heartbeat.</summary>
    internal TimeSpan SessionTimeout { get; init; } = TimeSpan.FromSeconds(45);

    /// <summary>The assignors offered in the classic protocol, in order of preference.</summary>
    internal IReadOnlyList<string> Assignors { get; init; } = [Classic.RangeAssignor.Name, Classic.StickyAssignor.Name];

    /// <summary>
    /// True for a hosted handler, which is monitored by its host. The member stays in the group however long a record
    /// takes.
    /// </summary>
    internal bool IsHosted { get; init; }

    /// <summary>True to use the classic protocol even if the cluster supports KIP-848.</summary>
    internal bool IsClassic { get; init; }

    /// <summary>
    /// Notifies a host at once that the membership or the reading has failed. The reader gets the exception only after
    /// the running handlers have returned.
    /// </summary>
    internal Action<RaftLogException>? OnFailure { get; init; }

    /// <summary>Notifies a host that a commit has failed, or that some partitions cannot be fetched.</summary>
    internal Action<RaftLogException>? OnPartialFailure { get; init; }
}
