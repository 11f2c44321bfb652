using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Log.Wal;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log.Writing;

/// <summary>
/// The physical side of a log: applies the pump's queued operations to disk in order, and reports the index that may be
/// acknowledged. Called by one thread at a time. It is the only writer of the log's live segment files.
/// </summary>
internal sealed partial class LogWriter(
    LogState state,
    SegmentFiles files,
    SegmentStore store,
    LiveOptions options,
    DiskReserve? reserve,
    WriteAheadLog? wal
)
{
    private ILogObserver? _observer;
    private long _bytesSinceCheckpoint;
    private bool _isDiskFull;
    private bool _hasUsedReserve;
    private bool _isTruncationPending;
    private long _unsyncedBytes;
    private long _unsyncedSinceMs = -1;
    private bool _syncRequested;
    private bool _mustSyncBeforeAck;
    private bool _checkpointRequested;

    /// <summary>Bytes written and not yet synced.</summary>
    public long UnsyncedBytes => Volatile.Read(ref _unsyncedBytes);

    /// <summary>
    /// As <see cref="IFlushable.BacklogBytes"/>. A flush that deletes a segment needs no room, because it would hold
    /// the room for as long as the deletion takes.
    /// </summary>
    public long BacklogBytes =>
        options.Current.SyncMode == SyncMode.Durable && state.TrimTarget is null ? state.Queue.PendingBytes : 0;

    /// <summary>
    /// The last index written to the file system. Exact only while no operation is queued or in progress.
    /// </summary>
    public LogIndex WrittenIndex => store.WrittenIndex;

    /// <summary>Sets the observer for write results. Call before the first write.</summary>
    public void Attach(ILogObserver observer) => _observer = observer;

    /// <summary>
    /// Makes the next flush write the active segment's index, so that recovery need not scan the data that it covers.
    /// </summary>
    public void RequestCheckpoint() => Volatile.Write(ref _checkpointRequested, true);

    /// <summary>In memory mode, requests an fsync once unsynced data is old enough. Returns true if it did.</summary>
    public bool RequestSyncWhenDue(long nowMs)
    {
        if (UnsyncedBytes == 0)
        {
            _unsyncedSinceMs = -1;
            return false;
        }

        if (_unsyncedSinceMs < 0)
            _unsyncedSinceMs = nowMs;
        if (nowMs - _unsyncedSinceMs < options.Current.BackgroundSyncAge.TotalMilliseconds)
            return false;
        _unsyncedSinceMs = nowMs;
        Volatile.Write(ref _syncRequested, true);
        return true;
    }

    /// <summary>
    /// Runs pending operations. Returns true if work remains. Never throws: failures go to the observer.
    /// </summary>
    /// <param name="bytesMax">See <see cref="IFlushScheduler.FlushBytesMax"/>.</param>
    public bool Flush(long bytesMax)
    {
        if (state.Failure is not null || state.IsClosed)
            return false;
        try
        {
            return FlushOrThrow(bytesMax);
        }
        catch (DiskException full) when (full.Failure is DiskFailure.Full or DiskFailure.Resources)
        {
            return StallWrites(full);
        }
        catch (Exception exception)
        {
            // No exception may escape to the flusher thread. After an error that is not handled above, this log never
            // acknowledges anything again.
            Fail(exception);
            return false;
        }
    }

    /// <summary>
    /// Replaces the source segments with their finished rewrite. Returns false if the source segments were removed.
    /// Never throws: failures go to the observer.
    /// </summary>
    public bool TrySwap(ISegmentReplacement merge)
    {
        try
        {
            if (!store.TryBeginSwap(merge))
                return false;
            store.FinishSwap();
        }
        catch (DiskException full) when (full.Failure is DiskFailure.Full or DiskFailure.Resources)
        {
            // The next flush completes the swap.
        }
        catch (Exception exception)
        {
            // As in Flush, an unexpected error fails this log instead of crashing the thread.
            Fail(exception);
        }

        return true;
    }

    /// <summary>
    /// Syncs everything and writes the active segment's index. Call only after <see cref="Flush"/> has no work left.
    /// </summary>
    /// <returns>False if some data is not durable. The log is then in the same state as after a crash.</returns>
    public bool TryFinish()
    {
        try
        {
            WaitForSync();
            if (state.Failure is not null || !state.Queue.IsEmpty)
                return false;
            SyncWritten(force: store.DependsOnWal);
            ReportAckable();
            store.WriteRebuiltIndexes();
            if (!store.HasActive)
                return true;
            store.WriteActiveIndex();
            ReleasePadding();
            return true;
        }
        catch (Exception exception) when (exception is DiskException or StorageFailedException)
        {
            Fail(exception);
            return false;
        }
    }

    /// <summary>
    /// Truncates the preallocated space, so that the file length matches the checkpoint and the next startup needs no
    /// scan.
    /// </summary>
    private void ReleasePadding()
    {
        try
        {
            store.TruncatePadding();
        }
        catch (DiskException full) when (full.Failure is DiskFailure.Full or DiskFailure.Resources)
        {
            // The next startup scans the preallocated space instead.
        }
    }

    private bool FlushOrThrow(long bytesMax)
    {
        store.FinishSwap();
        if (_isTruncationPending)
        {
            store.TruncatePartialWrite();
            _isTruncationPending = false;
        }

        var written = 0L;
        while (written < bytesMax && TakeOperation() is { } operation)
        {
            if (operation is AppendOperation append)
                written += Write(append, bytesMax - written);
            else
                Execute(operation);
        }

        // Memory mode acknowledges right after the write. The fsync only limits the data that a power failure can lose.
        if (options.Current.SyncMode == SyncMode.Memory && !_mustSyncBeforeAck)
            ReportAckable();
        if (SyncIsDue())
            SyncWritten();
        ReportAckable();
        if (_isDiskFull)
        {
            _isDiskFull = false;
            _observer?.WritesResumed();
        }

        WriteCheckpointIfDue();
        store.WriteRebuiltIndexes();
        if (_hasUsedReserve)
            reserve?.Reclaim();
        _hasUsedReserve = false;

        // Trim last, one segment at a time: deleting a large file takes longer than writing and syncing new entries.
        var mayTrimMore = store.Trim(segmentsMax: 1) > 0;
        lock (state.Gate)
            return mayTrimMore || (!state.Queue.IsEmpty && !state.HoldsWrites);
    }

    private LogOperation? TakeOperation()
    {
        lock (state.Gate)
            return state.HoldsWrites ? null : state.Queue.Take();
    }

    private void Execute(LogOperation operation)
    {
        WaitForSync();
        if (operation is TruncateOperation or ResetOperation)
            LeaveWal();

        switch (operation)
        {
            case TruncateOperation truncate:
                store.Truncate(truncate);
                MarkAllSynced();
                break;
            case RollOperation roll:
                // Finish any trim first. The new snapshot omits the trimmed terms, so recovery must not find the
                // trimmed segments.
                store.Trim();

                // Always sync: the next segment's header records this segment's length, and an earlier length change
                // may be unsynced.
                store.TruncatePadding();
                SyncWritten(force: true);
                store.Roll(roll);
                break;
            case ResetOperation reset:
                // Clear the count first: a full disk may interrupt the reset and leave no file to sync.
                MarkAllSynced();
                store.Reset(reset);
                break;
            default:
                throw new InvariantBrokenException($"Unknown operation {operation.GetType().Name}");
        }

        lock (state.Gate)
            state.Queue.Complete();
    }

    /// <summary>Writes entries until the limit is reached, and leaves the rest queued. Returns their bytes.</summary>
    private long Write(AppendOperation append, long bytesMax)
    {
        store.CreateFirstSegment();

        // A configuration entry is synced before it is acknowledged, even in memory mode. A replica that lost a voter
        // change would hold elections among the old voters.
        foreach (ref readonly var entry in System.Runtime.InteropServices.CollectionsMarshal.AsSpan(append.Entries))
        {
            if (entry.Kind == EntryKind.Configuration)
                _mustSyncBeforeAck = true;

            // Sync a term's first entry too: the election floor assumes that a reported term survives a power failure
            // (ADR 0028).
            _mustSyncBeforeAck |= entry.Kind == EntryKind.NoOp;

            // Sync transaction markers too. A lost marker is never resent, so its transaction would stay open or merge
            // with the producer's next transaction.
            _mustSyncBeforeAck |= entry.Kind == EntryKind.Data && new RecordBatchHeader(entry.PayloadSpan).IsControl;
        }

        using var encoder = new EntryEncoder();
        var bytes = 0L;
        while (append.Count > 0 && bytes < bytesMax)
        {
            store.Write(append, encoder);
            SetUnsynced(_unsyncedBytes + encoder.Bytes);
            bytes += encoder.Bytes;
        }

        lock (state.Gate)
            state.Queue.PutBack();
        return bytes;
    }

    /// <summary>True if the written data must be synced before the writer continues.</summary>
    private bool SyncIsDue() =>
        _unsyncedBytes > 0
        && (
            options.Current.SyncMode == SyncMode.Durable
            || _mustSyncBeforeAck
            || _unsyncedBytes >= LateSyncsMax * options.Current.BackgroundSyncBytes
        );

    private void SyncWritten(bool force = false)
    {
        if (_unsyncedBytes == 0 && !force)
            return;
        WaitForSync();
        store.Sync();
        store.ReleasePages(_unsyncedBytes);
        RecordDurable();
    }

    private void RecordDurable()
    {
        _bytesSinceCheckpoint += _unsyncedBytes;
        MarkAllSynced();
        _mustSyncBeforeAck = false;
        Volatile.Write(ref _syncRequested, false);
    }

    private void MarkAllSynced()
    {
        _syncEpoch++;
        SetUnsynced(0);
    }

    private void SetUnsynced(long bytes) => Volatile.Write(ref _unsyncedBytes, bytes);

    /// <summary>Reports the ackable index to the observer, if it has advanced.</summary>
    public void ReportAckable()
    {
        LogIndex ackable;
        Term term;
        long generation;
        lock (state.Gate)
        {
            ackable = options.Current.SyncMode == SyncMode.Durable ? store.SyncedIndex : store.WrittenIndex;
            ackable = LogIndex.Min(ackable, state.Queue.TruncationFloor - 1);
            if (ackable <= state.AckableIndex || ackable > state.LastIndex || ackable < state.FirstIndex - 1)
                return;
            state.AckableIndex = ackable;
            generation = state.Generation;
            term = ackable == state.FirstIndex - 1 ? state.BoundaryTerm : state.Epochs.TermAt(ackable);
        }

        _observer?.Ackable(ackable, term, generation);
    }

    /// <summary>
    /// Handles a full disk: syncs and reports the written entries, and keeps the rest queued for a retry.
    /// </summary>
    private bool StallWrites(DiskException cause)
    {
        lock (state.Gate)
            state.Queue.PutBack();
        try
        {
            WaitForSync();
            _isTruncationPending = !TryTruncatePartialWrite();

            // Deleting trimmed segments may free enough room.
            if (TryTrim() > 0)
                return true;
            if (cause.Failure == DiskFailure.Full && TryUseReserve())
                return true;
            if (SyncIsDue())
                SyncWritten();
            ReportAckable();
        }
        catch (Exception exception)
        {
            // As in Flush, an unexpected error fails this log instead of crashing the thread.
            Fail(exception);
            return false;
        }

        if (_isDiskFull)
            return false;
        _isDiskFull = true;
        _observer?.WritesStalled(cause);
        return false;
    }

    private bool TryUseReserve()
    {
        if (reserve is not { Bytes: > 0 })
            return false;
        long bytes;
        ReservePriority priority;
        var ofRecords = options.Current.RecordPriority;
        lock (state.Gate)
            (bytes, priority) = (state.Queue.PendingBytes, state.Queue.FindReservePriority(ofRecords));
        return _hasUsedReserve = reserve.TryRelease(bytes, priority);
    }

    /// <summary>
    /// Truncates a partial write. Returns false if disk space or file descriptors are still exhausted.
    /// </summary>
    private bool TryTruncatePartialWrite()
    {
        try
        {
            store.TruncatePartialWrite();
            return true;
        }
        catch (DiskException exception) when (exception.Failure is DiskFailure.Full or DiskFailure.Resources)
        {
            return false;
        }
    }

    private int TryTrim()
    {
        try
        {
            return store.Trim();
        }
        catch (DiskException exception) when (exception.Failure is DiskFailure.Full or DiskFailure.Resources)
        {
            return 0;
        }
    }

    private void WriteCheckpointIfDue()
    {
        if (_unsyncedBytes > 0 || !store.HasActive)
            return;
        if (_bytesSinceCheckpoint < options.Current.CheckpointBytes && !Volatile.Read(ref _checkpointRequested))
            return;
        Volatile.Write(ref _checkpointRequested, false);
        _bytesSinceCheckpoint = 0;
        store.WriteActiveIndex();
    }

    private void Fail(Exception cause)
    {
        if (state.Failure is not null)
            return;
        var failure =
            cause as StorageFailedException
            ?? new StorageFailedException(
                files.Directory,
                $"the log can no longer be written ({cause.Message})",
                cause
            );
        lock (state.Gate)
        {
            state.Failure = failure;
            state.Queue.PutBack();
            state.Queue.Clear();
        }

        _observer?.Failed(failure);
    }
}
