using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Log.Wal;

namespace RaftLog.Storage.Log.Writing;

/// <content>
/// Appends that the WAL makes durable. Such entries count as synced everywhere, because the WAL is replayed before a
/// log is recovered.
/// </content>
internal sealed partial class LogWriter
{
    /// <summary>True if there is something to write or to sync. Thread-safe.</summary>
    public bool HasWork
    {
        get
        {
            lock (state.Gate)
                return !state.Queue.IsEmpty || UnsyncedBytes > 0 || NeedsOwnFlush;
        }
    }

    /// <summary>
    /// The pending bytes, if the next operation is an append that the WAL could commit; otherwise null. Without the
    /// flush lock, this is only a hint.
    /// </summary>
    public long? WalCandidateBytes
    {
        get
        {
            lock (state.Gate)
                return state.Queue.StartsWithAppend && !NeedsOwnFlush ? state.Queue.PendingBytes : null;
        }
    }

    private bool NeedsOwnFlush =>
        options.Current.SyncMode != SyncMode.Durable
        || state.HoldsWrites
        || state.TrimTarget is not null
        || state.Rebuilt.Count > 0
        || !store.IsReadyToAppend
        || _isDiskFull
        || _isTruncationPending
        || _bytesSinceCheckpoint >= options.Current.CheckpointBytes;

    /// <summary>Writes the next append to the segment file, and adds it to the frame. Never throws.</summary>
    /// <returns>The segment; null if nothing was added.</returns>
    public WalSegment? TryWriteForWal(WalFrame frame, EntryEncoder encoder, Func<bool> syncForCheckpoint)
    {
        // Replay cannot restore unsynced bytes that precede the append and are not in the WAL.
        if (state.Failure is not null || state.IsClosed || _unsyncedBytes > 0 || TakeAppendForWal() is not { } append)
            return null;
        try
        {
            var segment = store.WalSegment ??= store.DescribeActive(syncForCheckpoint);
            store.Write(append, encoder, frame);
            SetUnsynced(encoder.Bytes);
            _mustSyncBeforeAck = true;
            lock (state.Gate)
                state.Queue.PutBack();
            return segment;
        }
        catch (DiskException full) when (full.Failure is DiskFailure.Full or DiskFailure.Resources)
        {
            _isTruncationPending = true;
            lock (state.Gate)
                state.Queue.PutBack();
        }
        catch (Exception exception)
        {
            // As in Flush, an unexpected error fails this log instead of the other logs of the group commit.
            Fail(exception);
        }

        return null;
    }

    /// <summary>Records that the WAL has made the last write durable.</summary>
    public void CompleteWalWrite()
    {
        store.RecordDurableInWal();
        RecordDurable();
    }

    /// <summary>
    /// Fsyncs the segment file for a WAL checkpoint. Returns false if the log is closed or has failed.
    /// </summary>
    public bool TrySyncWalWrites()
    {
        if (state.Failure is not null || state.IsClosed)
            return false;
        try
        {
            SyncWritten(force: store.DependsOnWal);
            ReportAckable();
            return true;
        }
        catch (Exception exception) when (exception is DiskException or StorageFailedException)
        {
            Fail(exception);
            return false;
        }
    }

    /// <summary>Ends the log's use of the WAL, before a truncation or a reset.</summary>
    private void LeaveWal()
    {
        if (store.DependsOnWal)
            SyncWritten(force: true);
        store.RevokeWalRecords();
    }

    private AppendOperation? TakeAppendForWal()
    {
        lock (state.Gate)
        {
            if (
                WalCandidateBytes is not { } bytes
                || wal?.Accepts(bytes) != true
                || state.Queue.Take() is not AppendOperation append
            )
                return null;

            // A corrupt WAL must never cost a membership change: the replica would hold elections among old voters.
            if (!append.Entries.Exists(static entry => entry.Kind == EntryKind.Configuration))
                return append;
            state.Queue.PutBack();
            return null;
        }
    }
}
