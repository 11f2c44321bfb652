namespace RaftLog.Storage.Log;

/// <summary>The corruption that is tolerated when opening a log.</summary>
public enum CorruptionTolerance : byte
{
    /// <summary>None: a corrupt log fails to open.</summary>
    None,

    /// <summary>Corrupt ranges, provided that the log's end is intact.</summary>
    KeepTail,

    /// <summary>
    /// Also a lost tail, which is truncated. For a replica that can refetch the tail from another replica, and is
    /// suspect until then.
    /// </summary>
    DiscardTail,

    /// <summary>
    /// Also a lost tail, which is skipped so that no index or offset is reused. For a replica that has no peer to
    /// refetch the tail from.
    /// </summary>
    ContinueAfterLostTail,
}
