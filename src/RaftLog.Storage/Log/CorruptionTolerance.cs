namespace RaftLog.Storage.Log;

/// <summary>The corruption that is tolerated when opening a log.</summary>
public enum CorruptionTolerance : byte
{
    /// <summary>None: a corrupt log fails to open.</summary>
    None,

    /// <summary>Corrupt ranges are tolerated, provided that the end of the log is intact.</summary>
    KeepTail,

    /// <summary>
    /// Corrupt ranges and a lost tail are tolerated, and the lost tail is truncated. Used for a replica that can
    /// refetch the tail from another replica. The replica is suspect until it has done so.
    /// </summary>
    DiscardTail,

    /// <summary>
    /// Corrupt ranges and a lost tail are tolerated. The log continues after the lost tail, so that no index or offset
    /// is reused. Used for a replica that has no peer to refetch the tail from.
    /// </summary>
    ContinueAfterLostTail,
}
