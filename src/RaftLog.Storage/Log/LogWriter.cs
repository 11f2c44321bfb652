using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log;

/// <summary>
/// The physical side of a log: makes on disk what the pump has decided, in order, and reports what may be acknowledged. Called by one
/// thread at a time; the only one that writes the log's files.
/// </summary>
internal sealed partial class LogWriter(LogState state, SegmentFiles files, SegmentStore store, LiveOptions options, DiskReserve? reserve)
{
    private const long FlushBytesMax = 8 << 20;

    private ILogObserver? _observer;
    private long _bytesSinceCheckpoint;
    private bool _isDiskFull;
    private bool _isCutOwed;
    private long _unsyncedBytes;
    private long _unsyncedSinceMs = -1;
    private bool _syncRequested;
    private bool _syncComesFirst;
    private bool _checkpointRequested;

    /// <summary>Bytes written and not yet synced.</summary>
    public long UnsyncedBytes => Volatile.Read(ref _unsyncedBytes);

    /// <summary>As <see cref="IFlushable.BacklogBytes"/>.</summary>
    public long BacklogBytes => store.Share.IsHeavy ? state.Queue.PendingBytes : 0;

    /// <summary>The last index handed to the file system; exact while nothing is queued or in hand.</summary>
    public LogIndex WrittenIndex => store.WrittenIndex;

    /// <summary>Who is told what became of the writes; set before the first of them.</summary>
    public void Attach(ILogObserver observer) => _observer = observer;

    /// <summary>
    /// Asks for the active segment's index to be written by the next flush, so that recovery need not scan what lies before.
    /// </summary>
    public void RequestCheckpoint() => Volatile.Write(ref _checkpointRequested, true);

    /// <summary>In memory mode: asks for a sync once bytes have been unsynced for long enough. True when it is due.</summary>
    public bool RequestSyncWhenDue(long nowMs)
    {
        if (UnsyncedBytes == 0)
        {
            _unsyncedSinceMs = -1;
            return false;
        }

        if (_unsyncedSinceMs < 0) _unsyncedSinceMs = nowMs;
        if (nowMs - _unsyncedSinceMs < options.Current.BackgroundSyncAge.TotalMilliseconds) return false;
        _unsyncedSinceMs = nowMs;
        Volatile.Write(ref _syncRequested, true);
        return true;
    }

    /// <summary>Carries out what is pending; true when more became pending. Never throws: failures go to the observer.</summary>
    public bool Flush() => Run(appendsOnly: false);

    /// <summary>In memory mode: carries out appends and leaves everything that waits for the disk; true when there is such. Never throws.</summary>
    public bool WriteAppends() => Run(appendsOnly: true);

    private bool Run(bool appendsOnly)
    {
        if (state.Failure is not null || state.IsClosed) return false;
        try
        {
            return appendsOnly ? WriteAppendsOrThrow() : FlushOrThrow();
        }
        catch (DiskException full) when (full.Failure is DiskFailure.Full or DiskFailure.Resources)
        {
            return appendsOnly ? LeaveToFlusher() : StayPending(full);
        }
        catch (Exception exception)
        {
            // The seam of the flusher thread: whatever it is, this log never acknowledges anything again.
            Fail(exception);
            return false;
        }
    }

    /// <summary>Puts a sealed draft in the place of its sources; false when these have gone. Never throws: failures go to the observer.</summary>
    public bool TrySwap(ISegmentReplacement merge)
    {
        try
        {
            if (!store.TryBeginSwap(merge)) return false;
            store.FinishSwap();
        }
        catch (DiskException full) when (full.Failure is DiskFailure.Full or DiskFailure.Resources)
        {
            // The next flush goes on with it.
        }
        catch (Exception exception)
        {
            // As in Flush: the seam.
            Fail(exception);
        }

        return true;
    }

    /// <summary>Syncs all and writes the active segment's index; only after <see cref="Flush"/> has nothing left.</summary>
    /// <returns>False when something is not durable; the log is as after a crash then.</returns>
    public bool TryFinish()
    {
        try
        {
            WaitForSync();
            if (state.Failure is not null || !state.Queue.IsEmpty) return false;
            SyncWritten();
            Report();
            store.WriteRebuiltIndexes();
            if (!store.HasActive) return true;
            store.WriteActiveIndex();
            GiveRoomBack();
            return true;
        }
        catch (Exception exception) when (exception is DiskException or StorageFailedException)
        {
            Fail(exception);
            return false;
        }
    }

    /// <summary>So that the next start finds the file as long as the checkpoint says, and has nothing to look into.</summary>
    private void GiveRoomBack()
    {
        try
        {
            store.CutRoom();
        }
        catch (DiskException full) when (full.Failure is DiskFailure.Full or DiskFailure.Resources)
        {
            // Then it does look.
        }
    }

    private bool FlushOrThrow()
    {
        store.FinishSwap();
        if (_isCutOwed)
        {
            store.CutUnfinishedWrite();
            _isCutOwed = false;
        }

        var written = 0L;
        var bytesMax = store.Share.IsSliced ? DiskTurns.SliceBytesMin : FlushBytesMax;
        while (written < bytesMax && TakeOperation() is { } operation) written += CarryOut(operation);

        // In memory mode what is written is acknowledged at once, and not after a sync that only bounds what a power cut can take.
        if (options.Current.SyncMode == SyncMode.Memory && !_syncComesFirst) Report();
        if (SyncIsDue()) SyncWritten();
        Report();
        if (_isDiskFull)
        {
            _isDiskFull = false;
            _observer?.DiskFull(false);
        }

        WriteCheckpointIfDue();
        store.WriteRebuiltIndexes();

        // Last, and one at a time: to delete a large file takes longer than to write and sync what is new.
        var mayTrimMore = store.Trim(segmentsMax: 1) > 0;
        lock (state.Gate) return mayTrimMore || (!state.Queue.IsEmpty && !state.HoldsWrites);
    }

    private bool WriteAppendsOrThrow()
    {
        if (!store.HasActive || store.IsActiveEvicted || _isDiskFull) return true;
        while (TakeAppend() is { } append) CarryOut(append);
        if (_syncComesFirst) return true;
        Report();
        lock (state.Gate) return SyncIsDue() || !state.Queue.IsEmpty || state.TrimTarget is not null;
    }

    private LogOperation? TakeAppend()
    {
        lock (state.Gate) return !state.HoldsWrites && state.Queue.StartsWithAppend ? state.Queue.Take() : null;
    }

    private LogOperation? TakeOperation()
    {
        lock (state.Gate) return state.HoldsWrites ? null : state.Queue.Take();
    }

    private long CarryOut(LogOperation operation)
    {
        if (operation is not AppendOperation) WaitForSync();
        var bytes = 0L;
        switch (operation)
        {
            case AppendOperation append:
                bytes = Write(append);
                break;
            case TruncateOperation truncate:
                store.Truncate(truncate);
                NothingIsUnsynced();
                break;
            case RollOperation roll:
                // Its snapshot knows no terms of what was trimmed, so recovery must not find that any more.
                store.Trim();

                // Always synced: the next segment states this one's length, and an earlier cut may have had no sync since.
                store.CutRoom();
                SyncWritten(evenIfNothingIs: true);
                store.Roll(roll);
                break;
            case ResetOperation reset:
                // Before the reset, not after it: a full disk may end it half way, and then no file is left to sync.
                NothingIsUnsynced();
                store.Reset(reset);
                break;
            default:
                throw new InvariantBrokenException($"Unknown operation {operation.GetType().Name}");
        }

        lock (state.Gate) state.Queue.Complete();
        return bytes;
    }

    private long Write(AppendOperation append)
    {
        var bytes = append.Bytes;
        store.CreateFirstSegment();

        // Who votes is durable before it counts, whatever the records' durability: a replica that forgot a change of voters would hold elections
        // of its own with those of before.
        foreach (ref readonly var entry in System.Runtime.InteropServices.CollectionsMarshal.AsSpan(append.Entries))
        {
            if (entry.Kind == EntryKind.Configuration) _syncComesFirst = true;

            // So is the first entry of a term: the election floor assumes that a reported term survives a power cut (ADR 0028).
            _syncComesFirst |= entry.Kind == EntryKind.NoOp;

            // So is a transaction's marker: nobody would write it again, and the transaction would stay open or end with its producer's next.
            _syncComesFirst |= entry.Kind == EntryKind.Data && new RecordBatchHeader(entry.PayloadSpan).IsControl;
        }

        using var encoder = new EntryEncoder();
        while (append.Count > 0)
        {
            store.Write(append, encoder);
            SetUnsynced(_unsyncedBytes + encoder.Bytes);
            if (!store.Share.IsSliceNearlyFull) continue;

            // Many answers at once would bring as many new batches at once, and keep a socket's thread from its other clients.
            SyncWritten();
            Report();
        }

        return bytes;
    }

    /// <summary>True when what is pending has to wait for a sync.</summary>
    private bool SyncIsDue() => _unsyncedBytes > 0
        && (options.Current.SyncMode == SyncMode.Durable || _syncComesFirst || _unsyncedBytes >= LateSyncsMax * options.Current.BackgroundSyncBytes);

    private void SyncWritten(bool evenIfNothingIs = false)
    {
        if (_unsyncedBytes == 0 && !evenIfNothingIs) return;
        WaitForSync();
        store.Sync();
        _bytesSinceCheckpoint += _unsyncedBytes;
        NothingIsUnsynced();
        _syncComesFirst = false;
        Volatile.Write(ref _syncRequested, false);
    }

    private void NothingIsUnsynced()
    {
        _syncEpoch++;
        SetUnsynced(0);
    }

    private void SetUnsynced(long bytes) => Volatile.Write(ref _unsyncedBytes, bytes);

    /// <summary>Tells the observer how far the log may be acknowledged, when that has advanced.</summary>
    private void Report()
    {
        LogIndex ackable;
        Term term;
        long generation;
        lock (state.Gate)
        {
            ackable = options.Current.SyncMode == SyncMode.Durable ? store.SyncedIndex : store.WrittenIndex;
            ackable = LogIndex.Min(ackable, state.Queue.TruncationFloor - 1);
            if (ackable <= state.AckableIndex || ackable > state.LastIndex || ackable < state.FirstIndex - 1) return;
            state.AckableIndex = ackable;
            generation = state.Generation;
            term = ackable == state.FirstIndex - 1 ? state.BoundaryTerm : state.Epochs.TermAt(ackable);
        }

        _observer?.Ackable(ackable, term, generation);
    }

    /// <summary>The pump does not wait for a disk, and least of all for a full one.</summary>
    private bool LeaveToFlusher()
    {
        lock (state.Gate) state.Queue.PutBack();
        return true;
    }

    /// <summary>The disk is full: what was written is synced and reported, the rest stays pending until asked again.</summary>
    private bool StayPending(DiskException cause)
    {
        lock (state.Gate) state.Queue.PutBack();
        try
        {
            WaitForSync();
            _isCutOwed = !TryCutUnfinishedWrite();

            // Deleting trimmed segments may free enough room.
            if (TryTrim() > 0) return true;
            if (cause.Failure == DiskFailure.Full && TryUseReserve()) return true;
            if (SyncIsDue()) SyncWritten();
            Report();
        }
        catch (Exception exception)
        {
            // As in Flush: the seam.
            Fail(exception);
            return false;
        }

        if (_isDiskFull) return false;
        _isDiskFull = true;
        _observer?.WritesStalled(cause);
        return false;
    }

    private bool TryUseReserve()
    {
        if (reserve is not { Bytes: > 0 }) return false;
        long bytes;
        ReservePriority priority;
        lock (state.Gate) (bytes, priority) = (state.Queue.PendingBytes, state.Queue.FindReservePriority());
        return reserve.TryRelease(bytes, priority);
    }

    /// <summary>That takes a file descriptor, and perhaps there was none left.</summary>
    private bool TryCutUnfinishedWrite()
    {
        try
        {
            store.CutUnfinishedWrite();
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
        if (_unsyncedBytes > 0 || !store.HasActive) return;
        if (_bytesSinceCheckpoint < options.Current.CheckpointBytes && !Volatile.Read(ref _checkpointRequested)) return;
        Volatile.Write(ref _checkpointRequested, false);
        _bytesSinceCheckpoint = 0;
        store.WriteActiveIndex();
    }

    private void Fail(Exception cause)
    {
        if (state.Failure is not null) return;
        var failure = cause as StorageFailedException
            ?? new StorageFailedException(files.Directory, $"the log can no longer be written ({cause.Message})", cause);
        lock (state.Gate)
        {
            state.Failure = failure;
            state.Queue.PutBack();
            state.Queue.Clear();
        }

        _observer?.Failed(failure);
    }
}
