namespace RaftLog.Chaos.Groups;

/// <summary>
/// What must not happen to a consumer group. Delivering a record twice may: consumers are promised it at least once.
/// </summary>
internal enum GroupAnomaly
{
    /// <summary>A record of the log was delivered to no member of the group.</summary>
    NeverDelivered,

    /// <summary>
    /// A member was about to commit a position while a record before it had been delivered to nobody: it was made to
    /// start too late.
    /// </summary>
    SkippedByCommit,

    /// <summary>
    /// An offset fetch returned a committed offset below one that was acknowledged or returned before the request.
    /// </summary>
    CommittedWentBack,

    /// <summary>A committed position that nobody ever sent.</summary>
    CommittedOutOfNowhere,

    /// <summary>
    /// A commit was taken from a member after the partition's next owner had committed: its generation had ended and
    /// was not fenced.
    /// </summary>
    FormerOwnerCommitted,
}
