using RaftLog.Primitives;

namespace RaftLog.PeerProtocol;

/// <summary>Supplies the transport with the entries in an AppendEntries message's index range. Thread-safe.</summary>
public interface IEntrySource
{
    /// <summary>The size of the largest entry that has been appended or read since the log was opened.</summary>
    int LargestEntryBytes { get; }

    /// <summary>
    /// Adds the entries from <paramref name="from"/> through <paramref name="last"/>, up to about
    /// <paramref name="bytesMax"/> bytes, to <paramref name="entries"/>. The caller owns one reference to each payload.
    /// Returns false if the entries are not in memory and must be read on a thread that may block. Valid only within
    /// <see cref="IPeerTransport.Send"/>, while the sender is known to be the leader of the message's term.
    /// </summary>
    bool TryReadFromMemory(LogIndex from, LogIndex last, long bytesMax, ICollection<LogEntry> entries);

    /// <summary>
    /// Reads entries from memory or disk. Blocks, and may be called after the send. Returns false if the entries are
    /// unavailable, or if the replica is no longer the leader of <paramref name="term"/>, in which case its log may
    /// have changed. The message is then dropped.
    /// </summary>
    /// <param name="term">The message's term.</param>
    /// <param name="from">The first index wanted.</param>
    /// <param name="last">The last index (inclusive).</param>
    /// <param name="bytesMax">The approximate byte limit. At least one entry is read.</param>
    /// <param name="entries">Receives the entries, each with a payload reference for the caller.</param>
    bool TryRead(Term term, LogIndex from, LogIndex last, long bytesMax, ICollection<LogEntry> entries);
}
