namespace RaftLog.Storage.Log;

/// <summary>The reason that a log cannot be trusted.</summary>
public enum CorruptionKind : byte
{
    /// <summary>A synced entry is corrupt.</summary>
    BadEntry,

    /// <summary>A segment in use has an unreadable header.</summary>
    BadSegmentHeader,

    /// <summary>A synced segment is missing or truncated.</summary>
    Missing,

    /// <summary>Some files belong to another group, or to an earlier copy of this log.</summary>
    ForeignGroup,

    /// <summary>Written by a newer version.</summary>
    UnsupportedFormat,

    /// <summary>The snapshot the log starts from is missing or unreadable.</summary>
    BadSnapshot,

    /// <summary>
    /// An I/O error prevents reading the end of the last segment, a segment header, the only snapshot or the latest
    /// configuration. The data may be acknowledged and the error may be transient, so the log is neither truncated nor
    /// used.
    /// </summary>
    UnreadableEnd,

    /// <summary>
    /// The leader has lost entries that this witness has recorded, or that this replica's compaction relied on; or a
    /// read error prevents removing entries that conflict with the leader's.
    /// </summary>
    Diverged,

    /// <summary>
    /// The other replicas were compacted while this replica was outside the group or in a backup. It may hold records
    /// whose tombstones have been removed.
    /// </summary>
    MissedCompaction,

    /// <summary>
    /// The oldest segments are gone although no trim removed them, and another replica still has them.
    /// </summary>
    MissingStart,
}
