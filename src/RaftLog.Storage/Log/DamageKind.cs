namespace RaftLog.Storage.Log;

/// <summary>Why a log cannot be trusted.</summary>
public enum DamageKind : byte
{
    /// <summary>An entry that had been synced no longer reads back.</summary>
    BadEntry,

    /// <summary>A segment in use has an unreadable header.</summary>
    BadSegmentHeader,

    /// <summary>A segment, or the end of one, that had been synced is not there any more.</summary>
    Missing,

    /// <summary>The files belong to another group.</summary>
    ForeignGroup,

    /// <summary>Written by a newer version.</summary>
    UnsupportedFormat,

    /// <summary>The snapshot the log starts from is missing or unreadable.</summary>
    BadSnapshot,

    /// <summary>
    /// The disk does not give back the end of the last segment, or the header of one. It may hold acknowledged entries, and the disk may return them later:
    /// nothing is cut off, and the log is never used without them.
    /// </summary>
    UnreadableEnd,

    /// <summary>A witness knows of entries that are lost, or a copy was compacted by them: the leader does not have them.</summary>
    Overtaken,

    /// <summary>The other copies were compacted while this one was no member, or lay in a backup: it may hold records whose tombstones are gone.</summary>
    LeftBehind,

    /// <summary>The oldest segments are gone although no trim removed them, and another replica still has them.</summary>
    MissingStart,
}
