namespace RaftLog.Chaos.Groups;

/// <summary>
/// Violations of the consumer group guarantees. Redelivery is allowed, because delivery is at-least-once.
/// </summary>
internal enum GroupAnomaly
{
    /// <summary>A record of the log was delivered to no member of the group.</summary>
    NeverDelivered,

    /// <summary>
    /// A member was about to commit past a record that no member had received: its start offset was too high.
    /// </summary>
    SkippedByCommit,

    /// <summary>
    /// An offset fetch returned a committed offset below one that was acknowledged or returned before the request.
    /// </summary>
    CommittedWentBack,

    /// <summary>An offset fetch returned an offset that no member tried to commit.</summary>
    CommittedOutOfNowhere,

    /// <summary>
    /// A former owner's commit was accepted after the next owner had committed: the stale generation was not fenced.
    /// </summary>
    FormerOwnerCommitted,
}
