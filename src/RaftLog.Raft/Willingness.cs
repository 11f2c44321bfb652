namespace RaftLog.Raft;

/// <summary>A replica's eligibility for leadership. Does not affect its vote.</summary>
public enum Willingness : byte
{
    /// <summary>Fully eligible.</summary>
    Willing,

    /// <summary>
    /// Eligible as a last resort: campaigns with the lowest priority and declines leadership transfers.
    /// </summary>
    Reluctant,

    /// <summary>
    /// Ineligible: never campaigns and declines transfers. A current leader keeps leading until it is replaced.
    /// </summary>
    Unwilling,
}
