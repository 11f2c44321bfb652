namespace RaftLog.LogChecker;

/// <summary>
/// The kind of client operation or result. Each value documents the <see cref="HistoryEvent"/> fields that it uses.
/// </summary>
public enum HistoryEventKind : byte
{
    /// <summary>Producer (actor) is about to send a value to a partition.</summary>
    Sent = 1,

    /// <summary>
    /// Producer was told that its value is at an offset; -1 when it was told that it is there, and not where.
    /// </summary>
    Acknowledged,

    /// <summary>Producer was told that its value was not written and never will be.</summary>
    Failed,

    /// <summary>Producer gave up and cannot know.</summary>
    Unknown,

    /// <summary>Consumer (actor) goes to an offset; -1 when it does not know where it will land.</summary>
    Positioned,

    /// <summary>
    /// Consumer got a value at an offset, with the leader epoch stamped on it, or -1 when the client does not tell.
    /// </summary>
    Read,

    /// <summary>A client (actor) is about to request a partition's end offset.</summary>
    EndAsked,

    /// <summary>The same actor was told the end (exclusive), as the high watermark was.</summary>
    EndTold,

    /// <summary>The last reading, after everything healed, found a value at an offset.</summary>
    FinallyRead,

    /// <summary>The last reading began at this offset: below it records were deleted on request.</summary>
    FinalStart,

    /// <summary>The last reading ended at this offset (exclusive), and found nothing behind it.</summary>
    FinalEnd,

    /// <summary>
    /// Replica (actor) holds an entry: offset is its log index, epoch its term, value a fingerprint of all that must be
    /// equal.
    /// </summary>
    ReplicaEntry,
}
