namespace RaftLog.Replication.Replicas.Recovery;

/// <summary>The reason that a log is unusable as it was last opened.</summary>
internal enum LogFault
{
    /// <summary>The log is usable, although it may have skipped ranges.</summary>
    None,

    /// <summary>Entries, headers or snapshots are corrupt or missing.</summary>
    Corrupt,

    /// <summary>The log ends before its checkpoint, which tells where it has ended.</summary>
    LostTail,

    /// <summary>A read error hides data that may be intact.</summary>
    ReadError,

    /// <summary>Some files belong to another group, or to an earlier copy of the log.</summary>
    ForeignFiles,

    /// <summary>A later release has written the log.</summary>
    LaterFormat,
}
