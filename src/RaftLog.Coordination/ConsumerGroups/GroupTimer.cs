namespace RaftLog.Coordination.ConsumerGroups;

internal enum GroupTimerKind : byte
{
    ClassicSession,

    /// <summary>The join phase of a classic group ends.</summary>
    ClassicJoin,

    /// <summary>The sync phase of a classic group ends.</summary>
    ClassicSync,

    ConsumerSession,

    /// <summary>A consumer group member has not revoked partitions within its rebalance timeout.</summary>
    ConsumerRevocation,

    /// <summary>A classic member of a consumer group has not rejoined within its rebalance timeout.</summary>
    ConsumerRejoin,

    /// <summary>
    /// A classic member of a consumer group has joined and not fetched its assignment within its rebalance timeout.
    /// </summary>
    ConsumerSync,

    ShareSession,

    /// <summary>The periodic check for expired offsets in all groups.</summary>
    Retention,
}

/// <summary>Identifies a timer. There is one timer of each kind per group, or per member for member timers.</summary>
/// <param name="GroupId">The group; empty for timers of the coordinator itself.</param>
/// <param name="Kind">The timer kind.</param>
/// <param name="MemberId">The member; empty for timers of the group.</param>
internal readonly record struct GroupTimer(string GroupId, GroupTimerKind Kind, string MemberId = "");
