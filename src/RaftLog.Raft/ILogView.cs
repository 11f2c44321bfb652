using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>
/// The Raft core's read-only view of the log. Calls are served from memory, never block, and reflect every
/// <see cref="Ready"/> that the driver has executed. Only the group's driver updates the view, on the thread that calls
/// the core.
/// </summary>
public interface ILogView
{
    /// <summary>The first index kept. The log's boundary is the index before it.</summary>
    LogIndex FirstIndex { get; }

    /// <summary>The last index appended; the boundary when the log is empty.</summary>
    LogIndex LastIndex { get; }

    /// <summary>The offset the next record will get.</summary>
    Offset EndOffset { get; }

    /// <summary>
    /// The term of the entry at <paramref name="index"/>, from the boundary to the last index (both inclusive).
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The index is outside that range.</exception>
    Term TermAt(LogIndex index);

    /// <summary>
    /// Returns the last index in [boundary, <paramref name="notAfter"/>] whose term is at most <paramref name="term"/>.
    /// Followers and leaders use it to skip a whole conflicting term at a time (Raft §5.3, thesis §3.5).
    /// </summary>
    LogIndex LastIndexWithTermAtMost(Term term, LogIndex notAfter);

    /// <summary>
    /// Returns the last index of a range that starts at <paramref name="from"/> and holds about
    /// <paramref name="bytesMax"/> bytes. The result is at least <paramref name="from"/> and at most
    /// <paramref name="last"/>. An estimate is enough, because the transport splits messages that are too large.
    /// </summary>
    LogIndex LimitBytes(LogIndex from, LogIndex last, long bytesMax);

    /// <summary>The size in bytes of the entries that are waiting to be written to disk.</summary>
    long PendingBytes { get; }
}
