using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Storage.Disks;

namespace RaftLog.Replication.Replicas.Disks;

/// <summary>
/// Tracks a replica's entries that are waiting to be written to disk. Used only on the pump unless noted.
/// </summary>
internal sealed class WriteBacklog(
    RaftNode node,
    ReplicatedLog log,
    DiskAdmission admission,
    DiskMonitor disk,
    long inFlightBytesMax,
    ILogger logger
)
{
    private volatile DiskException? _stallCause;
    private long _countedBytes;
    private bool _isCountedAsStalled;

    // The log end at an earlier tick of the disk monitor.
    private (LogIndex End, long Generation, long Tick) _sample;

    /// <summary>The error that stalls the log; null while it accepts writes. Thread-safe.</summary>
    internal DiskException? StallCause => _stallCause;

    /// <summary>
    /// True if the log is not stalled, or if the disk reserve can cover a command and the entries before it.
    /// </summary>
    internal bool AcceptsCommands =>
        _stallCause is not { } cause
        || (cause.Failure == DiskFailure.Full && admission.ReserveCovers(log.Store.PendingBytes));

    /// <summary>
    /// Accounts for entries from the leader. Returns false if memory or disk space is short; the message is then
    /// dropped, like a network loss. If only the first entries fit on the disk, it drops the others.
    /// </summary>
    internal bool TryAccept(ref ReadOnlySpan<LogEntry> entries, LogIndex leaderCommit)
    {
        // The leader stops sending after the next heartbeat, but a replica that catches up can fill a disk sooner.
        // Entries that let the replica delete its log are exempt.
        var isCatchingUp = IsCatchUp(entries, leaderCommit) && !log.IsTrimmedWhole;
        var room = isCatchingUp ? admission.BytesAboveCritical : long.MaxValue;
        var (bytes, count) = (0L, 0);
        for (; count < entries.Length && bytes <= room; count++)
            bytes += DataBytesOf(entries[count]);
        entries = entries[..count];
        if (bytes == 0)
            return true;
        if (!admission.Unwritten.Admits(bytes, isGroupIdle: _countedBytes == 0))
            return false;
        if (isCatchingUp && !(node.IsVoter ? admission.IsAboveCritical : admission.Level == SpaceLevel.Sufficient))
            return false;
        admission.UseSpace(bytes);
        return true;
    }

    /// <summary>Updates the broker's totals of unwritten bytes and stalled logs.</summary>
    internal void RoundEnded()
    {
        var bytes = log.IsStopped ? 0 : log.Store.PendingBytes;
        if (bytes != _countedBytes)
            admission.Unwritten.Add(bytes - _countedBytes);
        _countedBytes = bytes;

        var isStalled = !log.IsStopped && _stallCause?.Failure == DiskFailure.Full;
        if (isStalled != _isCountedAsStalled)
            admission.CountStalledLog(isStalled ? 1 : -1);
        _isCountedAsStalled = isStalled;
    }

    /// <summary>
    /// Reports how long appended entries have been waiting for the disk. Under steady load the disk never reaches the
    /// current log end, so the wait is measured for a log end that was sampled earlier.
    /// </summary>
    internal void Ticked()
    {
        var store = log.Store;
        if (_stallCause is null && store.AckableIndex < _sample.End && store.Generation == _sample.Generation)
            disk.RecordWait(_sample.Tick, log.IsLeader);
        else
            _sample = (store.LastIndex, store.Generation, disk.Now);
    }

    /// <summary>Records and logs the start of a stall, or its end if the cause is null.</summary>
    internal void SetStallCause(DiskException? cause)
    {
        _stallCause = cause;
        if (cause is null)
            Log.WritesResumed(logger, log.Name);
        else if (cause.Failure == DiskFailure.Full)
            Log.DiskFull(logger, log.Name);
        else
            Log.OutOfResources(logger, log.Name, cause.Message);
    }

    /// <summary>Retries any stalled writes. Thread-safe.</summary>
    internal void Retry()
    {
        if (_stallCause is not null)
            log.Store.RetryAfterDiskFull();
    }

    private static int DataBytesOf(in LogEntry entry) => entry.Kind == EntryKind.Data ? entry.PayloadLength : 0;

    /// <summary>
    /// Returns true unless the space below the critical threshold is budgeted for the entries. That budget covers
    /// uncommitted entries, and the committed entries before them that can have been in flight together.
    /// </summary>
    private bool IsCatchUp(ReadOnlySpan<LogEntry> entries, LogIndex leaderCommit)
    {
        var committedBytes = 0L;
        foreach (ref readonly var entry in entries)
        {
            if (entry.LastIndex > leaderCommit)
                return committedBytes > inFlightBytesMax;
            committedBytes += DataBytesOf(entry);
        }

        return true;
    }
}
