namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>The state of a group at the time of a metrics scrape.</summary>
/// <param name="GroupId">The group id.</param>
/// <param name="Type">The group protocol.</param>
/// <param name="StateName">The state's name in the Kafka protocol.</param>
/// <param name="Members">The number of members.</param>
/// <param name="Offsets">The committed offsets.</param>
public sealed record GroupSample(
    string GroupId,
    GroupType Type,
    string StateName,
    int Members,
    IReadOnlyList<OffsetSample> Offsets
);

/// <summary>A committed offset at the time of a metrics scrape.</summary>
public readonly record struct OffsetSample(string Topic, int Partition, long Position);
