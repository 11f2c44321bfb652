using RaftLog.Storage.Log.Format;

namespace RaftLog.Storage.Log.Wal;

/// <summary>A log whose appends the <see cref="GroupCommitter"/> can make durable.</summary>
internal interface IGroupCommitLog
{
    /// <summary>The pending bytes, if the next operation is an append that the WAL could commit.</summary>
    long? CandidateBytes { get; }

    /// <summary>
    /// Takes the flush lock, without waiting for another thread. On true, the same thread must later call
    /// <see cref="LeaveGroupCommit"/> or <see cref="AbandonGroupCommit"/>.
    /// </summary>
    bool TryEnterGroupCommit();

    /// <summary>Writes the next append to the segment file and to the frame.</summary>
    /// <returns>The segment, or null if nothing was written.</returns>
    WalSegment? TryWriteForGroupCommit(WalFrame frame, EntryEncoder encoder);

    /// <summary>Records that the WAL has made the last write durable.</summary>
    void CompleteWrite();

    /// <summary>Reports the completed write to the log's observer.</summary>
    void ReportAckable();

    /// <summary>Releases the flush lock of a log that has written nothing, and gives it a flush of its own.</summary>
    void AbandonGroupCommit();

    /// <summary>Releases the flush lock, and schedules what the group commit has left undone.</summary>
    void LeaveGroupCommit();
}
