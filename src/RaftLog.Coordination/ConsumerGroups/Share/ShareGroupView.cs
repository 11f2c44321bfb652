using System.Collections.Immutable;
using RaftLog.Protocol;

namespace RaftLog.Coordination.ConsumerGroups.Share;

/// <summary>
/// The facts about a share group that a broker needs to create, describe or delete its delivery state.
/// </summary>
/// <param name="Error">The error; the other properties are valid only without an error.</param>
/// <param name="Message">An explanation of the error.</param>
public sealed record ShareGroupView(ErrorCode Error = ErrorCode.None, string? Message = null)
{
    /// <summary>The group epoch, which changes whenever a member joins.</summary>
    public int Epoch { get; init; }

    /// <summary>True if the group has members.</summary>
    public bool HasMembers { get; init; }

    /// <summary>
    /// The group's topics, each with its partition count when the group subscribed. Partitions that were created later
    /// are read from their beginning (KAFKA-20742).
    /// </summary>
    public ImmutableDictionary<Guid, int> Topics { get; init; } = ImmutableDictionary<Guid, int>.Empty;

    /// <summary>
    /// Returns where the group starts in a partition without delivery state: 0 for an added partition, and -1 where
    /// the group's config decides. Null unless a member reads the topic.
    /// </summary>
    public long? StartOffsetIn(Guid topicId, int partition) =>
        !HasMembers || !Topics.TryGetValue(topicId, out var initialCount) ? null
        : partition >= initialCount ? 0
        : -1;
}
