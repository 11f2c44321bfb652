using RaftLog.Primitives;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Log;

/// <summary>
/// Receives the results of a log's writes, usually on a flusher thread. Implementations must only post a message to
/// their mailbox and return. A truncation can make a report stale, so the receiver must check the term before trusting
/// an index.
/// </summary>
public interface ILogObserver
{
    /// <summary>
    /// Everything up to <paramref name="lastIndex"/> (inclusive), whose term is <paramref name="term"/>, may be
    /// acknowledged.
    /// </summary>
    /// <param name="lastIndex">The last index that may be acknowledged.</param>
    /// <param name="term">The term of the entry at that index.</param>
    /// <param name="generation">
    /// <see cref="PartitionLog.Generation"/> at the time of the report. If it has changed since, the entries may have
    /// been replaced, even by entries with the same index and term.
    /// </param>
    void Ackable(LogIndex lastIndex, Term term, long generation);

    /// <summary>
    /// Writes are stalled for lack of disk space, file descriptors or kernel memory. No data is lost: entries stay in
    /// memory until <see cref="PartitionLog.RetryAfterDiskFull"/> succeeds. Called once per stall.
    /// </summary>
    void WritesStalled(DiskException cause);

    /// <summary>Writes succeed again after <see cref="WritesStalled"/>.</summary>
    void WritesResumed();

    /// <summary>The log has failed permanently: nothing more may be acknowledged.</summary>
    void Failed(StorageFailedException exception);
}
