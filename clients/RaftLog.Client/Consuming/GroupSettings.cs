namespace RaftLog.Client.Consuming;

/// <summary>What a member tells its group.</summary>
/// <param name="GroupId">The group.</param>
/// <param name="Topics">What it wants to read.</param>
/// <param name="InstanceId">Its name over restarts; null for a member that is new each time.</param>
/// <param name="RebalanceTimeout">How long it may take to give partitions up.</param>
internal sealed record GroupSettings(string GroupId, IReadOnlyList<string> Topics, string? InstanceId, TimeSpan RebalanceTimeout)
{
    /// <summary>Selects topics in addition to <see cref="Topics"/>; null for none.</summary>
    internal TopicPattern? Pattern { get; init; }

    /// <summary>How long the member keeps its partitions without a successful heartbeat.</summary>
    internal TimeSpan SessionTimeout { get; init; } = TimeSpan.FromSeconds(45);

    /// <summary>In the classic protocol: who may assign, the best first.</summary>
    internal IReadOnlyList<string> Assignors { get; init; } = [Classic.RangeAssignor.Name, Classic.StickyAssignor.Name];

    /// <summary>True when a host watches over the program. The member stays however long a record takes.</summary>
    internal bool IsHosted { get; init; }

    /// <summary>True to speak the classic protocol where the cluster has the newer one, too.</summary>
    internal bool IsClassic { get; init; }
}
