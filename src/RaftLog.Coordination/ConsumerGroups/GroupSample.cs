using RaftLog.Primitives;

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
)
{
    /// <summary>The partitions that members own, but that have no offset. Sampled with the offsets.</summary>
    public IReadOnlyList<TopicPartition> Uncommitted { get; init; } = [];

    /// <summary>The time of the latest commit, in Unix ms; 0 if the group has no offset.</summary>
    public long CommittedAtMs { get; init; }
}

/// <summary>A committed offset at the time of a metrics scrape.</summary>
public readonly record struct OffsetSample(string Topic, int Partition, long Position)
{
    /// <summary>The commit's metadata in a redrive's group; otherwise null.</summary>
    public string? RedriveMetadata { get; init; }
}
