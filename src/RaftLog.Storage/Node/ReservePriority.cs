namespace RaftLog.Storage.Node;

/// <summary>
/// A write's priority for using the <see cref="DiskReserve"/>. Each priority leaves part of the reserve for higher
/// priorities.
/// </summary>
public enum ReservePriority
{
    /// <summary>
    /// Records that were already appended when the disk became full. They must still be written, because a trim can
    /// delete only committed records.
    /// </summary>
    Records,

    /// <summary>A coordinator's records, such as offset commits. Compaction returns their space.</summary>
    Coordinator,

    /// <summary>
    /// An election, a roll, a step of compaction, or a command such as a trim, with the unwritten records before it.
    /// </summary>
    Command,

    /// <summary>
    /// A write without records: a command, a snapshot, a vote, or a step of broker startup or of a topic deletion.
    /// </summary>
    Essential,
}
