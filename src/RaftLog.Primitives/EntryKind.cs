namespace RaftLog.Primitives;

/// <summary>
/// The payload type of a log entry (docs/internals/log-format.md). The values are part of the disk and wire formats and
/// are never reused. An unknown kind stops the replica; it is never skipped.
/// </summary>
public enum EntryKind : byte
{
    /// <summary>Invalid, so that a zeroed header is never mistaken for an entry.</summary>
    None = 0,

    /// <summary>
    /// One Kafka record batch v2. The only kind that occupies offsets (control batches are data too).
    /// </summary>
    Data = 1,

    /// <summary>A leader's first entry in its term. Occupies an index but no offset, and has no payload.</summary>
    NoOp = 2,

    /// <summary>A Raft configuration (voters, learners). Takes effect when appended.</summary>
    Configuration = 3,

    /// <summary>
    /// A command to the group's state machine, such as a trim of the log's start or a metadata change.
    /// </summary>
    Command = 4,

    /// <summary>
    /// A placeholder for entries that compaction removed, or for offsets that a mirror's source lacks.
    /// </summary>
    Gap = 5,
}
