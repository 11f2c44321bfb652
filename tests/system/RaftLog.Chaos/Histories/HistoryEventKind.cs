namespace RaftLog.Chaos.Histories;

/// <summary>
/// The kind of client operation or result. Each value documents the <see cref="HistoryEvent"/> fields that it uses.
/// </summary>
internal enum HistoryEventKind : byte
{
    /// <summary>Producer (actor) is about to send a value to a partition.</summary>
    Sent = 1,

    /// <summary>Producer's value was acknowledged at an offset; -1 if the acknowledgement had no offset.</summary>
    Acknowledged,

    /// <summary>Producer's send definitely failed: the value was not written and never will be.</summary>
    Failed,

    /// <summary>Producer gave up; the outcome is unknown.</summary>
    Unknown,

    /// <summary>Consumer (actor) seeks to an offset; -1 if the target is unknown.</summary>
    Positioned,

    /// <summary>
    /// Consumer received a value at an offset, with its leader epoch (-1 if the client does not expose it).
    /// </summary>
    Read,

    /// <summary>A client (actor) is about to request a partition's end offset.</summary>
    EndAsked,

    /// <summary>The same actor received the end offset (exclusive), which is the high watermark.</summary>
    EndTold,

    /// <summary>The final read, after all faults ended, found a value at an offset.</summary>
    FinallyRead,

    /// <summary>The final read began at this offset; earlier records were deleted on request.</summary>
    FinalStart,

    /// <summary>The final read reached the end of the log at this offset (exclusive).</summary>
    FinalEnd,

    /// <summary>
    /// Replica (actor) holds an entry: offset is its log index, epoch its term, value a fingerprint of all that must be
    /// equal.
    /// </summary>
    ReplicaEntry,
}
