using RaftLog.Primitives;

namespace RaftLog.Server.AdminApi.Watching;

/// <summary>Has a broker watch itself for a while.</summary>
/// <param name="Duration">For how long.</param>
/// <param name="Partitions">Those whose replicas are to be looked at.</param>
/// <param name="Topic">The only topic whose produces count; null for all.</param>
/// <param name="MembersOf">The consumer group whose members' comings and goings are wanted.</param>
internal sealed record WatchQuestion(TimeSpan Duration, IReadOnlyList<WatchedPartition> Partitions, Guid? Topic = null, string? MembersOf = null);

/// <summary>A partition to look at.</summary>
/// <param name="Id">Which.</param>
/// <param name="IsRead">True when its readers are of interest.</param>
/// <param name="ReadFrom">Where a consumer group stands in it.</param>
internal sealed record WatchedPartition(PartitionId Id, bool IsRead = false, long? ReadFrom = null);

/// <summary>A partition, as JSON names it.</summary>
internal readonly record struct PartitionId(Guid Topic, int Partition)
{
    internal RaftGroupId Group => new(Topic, Partition);

    internal static PartitionId Of(RaftGroupId group) => new(group.TopicId, group.Partition);
}
