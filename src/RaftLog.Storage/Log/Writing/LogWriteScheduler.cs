using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Log.Wal;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log.Writing;

/// <summary>
/// Chooses how a log's pending operations are written. Small appends that need an fsync go to the WAL's
/// <see cref="GroupCommitter"/>. Everything else gets a flush of its own.
/// </summary>
/// <param name="log">The log, as the flusher knows it.</param>
/// <param name="writer">The log's writer.</param>
/// <param name="flushGate">Held by the thread that uses the writer.</param>
/// <param name="services">The flusher and the WAL.</param>
internal sealed class LogWriteScheduler(IFlushable log, LogWriter writer, IoLock flushGate, LogServices services)
    : IGroupCommitLog
{
    private readonly BackgroundSync _backgroundSync = new(writer, flushGate);
    private bool _isInCommitQueue;

    // The number of threads that hold or await the flush lock, and that check _hasMissedCommit afterwards.
    private int _flushes;
    private bool _hasMissedCommit;

    public long? CandidateBytes => writer.WalCandidateBytes;

    private Func<bool> SyncForCheckpoint => field ??= TrySyncSegment;

    /// <summary>See <see cref="PartitionLog.WriteAppended"/>.</summary>
    internal void StartWrite()
    {
        Schedule();
        ScheduleBackgroundSync();
    }

    /// <summary>Hands the pending operations to another thread. Thread-safe; never blocks.</summary>
    internal void Schedule()
    {
        if (!TryQueueForCommit())
            services.Scheduler.Schedule(log);
    }

    internal void ScheduleBackgroundSync()
    {
        if (writer.BackgroundSyncIsDue)
            services.Scheduler.Schedule(_backgroundSync);
    }

    /// <summary>See <see cref="IFlushable.Flush"/>.</summary>
    internal bool Flush()
    {
        bool more;
        Interlocked.Increment(ref _flushes);
        using (flushGate.EnterScope())
            more = writer.Flush(services.Scheduler.FlushBytesMax);
        more |= EndFlush();
        ScheduleBackgroundSync();
        services.TailBudget.EvictOldest();
        return more && !TryQueueForCommit();
    }

    public bool TryEnterGroupCommit()
    {
        if (flushGate.TryEnter())
            return true;
        MissGroupCommit();
        return false;
    }

    public WalSegment? TryWriteForGroupCommit(WalFrame frame, EntryEncoder encoder) =>
        writer.TryWriteForWal(frame, encoder, SyncForCheckpoint);

    public void CompleteWrite() => writer.CompleteWalWrite();

    public void ReportAckable() => writer.ReportAckable();

    public void AbandonGroupCommit()
    {
        flushGate.Exit();
        MissGroupCommit();
    }

    public void LeaveGroupCommit()
    {
        flushGate.Exit();
        Interlocked.Exchange(ref _isInCommitQueue, false);
        if (writer.HasWork)
            Schedule();
    }

    private void MissGroupCommit()
    {
        Interlocked.Exchange(ref _isInCommitQueue, false);

        // Let a running flush requeue the log. Scheduling another flush would keep a busy log out of the WAL for ever.
        Interlocked.Exchange(ref _hasMissedCommit, true);
        if (Volatile.Read(ref _flushes) == 0 && Interlocked.Exchange(ref _hasMissedCommit, false) && writer.HasWork)
            services.Scheduler.Schedule(log);
    }

    private bool TryQueueForCommit()
    {
        if (services.Wal is not { } wal || writer.WalCandidateBytes is not { } bytes || !wal.Accepts(bytes))
            return false;
        if (!Interlocked.Exchange(ref _isInCommitQueue, true))
            wal.Committer.Add(this);
        return true;
    }

    private bool TrySyncSegment()
    {
        bool isSynced;
        Interlocked.Increment(ref _flushes);
        using (flushGate.EnterScope())
            isSynced = writer.TrySyncWalWrites();
        if (EndFlush())
            Schedule();
        return isSynced;
    }

    /// <summary>Returns true if the log missed a group commit, and must be scheduled again.</summary>
    private bool EndFlush()
    {
        Interlocked.Decrement(ref _flushes);
        return Interlocked.Exchange(ref _hasMissedCommit, false);
    }
}
