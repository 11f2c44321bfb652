namespace RaftLog.Replication.Replicas.Repair;

/// <summary>The result of a request to discard corrupt ranges.</summary>
public enum DiscardOutcome
{
    /// <summary>The ranges are durably replaced by gaps.</summary>
    Discarded,

    /// <summary>Nothing was changed: a range is unknown, or is not <see cref="CorruptRangeStatus.Lost"/>.</summary>
    NotLost,

    /// <summary>Nothing was changed: a range holds the current membership entry, which new replicas need.</summary>
    HoldsConfiguration,

    /// <summary>
    /// A segment could not be rewritten, and the broker's log has the reason. Ranges in other segments may be
    /// discarded.
    /// </summary>
    Failed,
}
