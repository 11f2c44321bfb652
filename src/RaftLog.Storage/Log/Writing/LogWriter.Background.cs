using System.Runtime.ExceptionServices;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Log.Writing;

/// <content>
/// Background fsyncs in memory mode. Appends continue meanwhile, because the page cache accepts writes during an fsync.
/// All other file changes and all other fsyncs wait for the background fsync. The kernel reports a writeback error only
/// once, so a concurrent fsync could falsely succeed.
/// </content>
internal sealed partial class LogWriter
{
    /// <summary>
    /// If the unsynced bytes reach this multiple of <c>BackgroundSyncBytes</c>, the disk is not keeping up, and appends
    /// wait for an fsync.
    /// </summary>
    private const int LateSyncsMax = 4;

    /// <summary>
    /// Held during a background fsync. Acquired only under the log's flush lock, so that no other fsync can start.
    /// </summary>
    private readonly IoLock _syncing = new();

    private bool _isSyncing;
    private Exception? _syncFailure;

    /// <summary>
    /// Incremented when all written data has been synced or discarded. A background fsync that began earlier is then
    /// ignored.
    /// </summary>
    private long _syncEpoch;
    private long _epochOfSync;

    /// <summary>
    /// True if a background fsync should start. Thread-safe; a stale result is corrected at the next write or tick.
    /// </summary>
    public bool BackgroundSyncIsDue =>
        !Volatile.Read(ref _isSyncing)
        && UnsyncedBytes > 0
        && options.Current.SyncMode == SyncMode.Memory
        && (
            UnsyncedBytes >= options.Current.BackgroundSyncBytes
            || Volatile.Read(ref _syncRequested)
            || Volatile.Read(ref _checkpointRequested)
        );

    /// <summary>
    /// Starts a background fsync, or returns null if none is due. The caller must hold the flush lock. The same thread
    /// must then release that lock and call <see cref="SyncInBackground"/>.
    /// </summary>
    public SyncPoint? BeginSync()
    {
        if (state.Failure is not null || state.IsClosed || !store.HasActive || !BackgroundSyncIsDue)
            return null;
        var writesIndex =
            Volatile.Read(ref _checkpointRequested)
            || _bytesSinceCheckpoint + _unsyncedBytes >= options.Current.CheckpointBytes;
        var point = store.TakeSyncPoint(_unsyncedBytes, writesIndex);
        Volatile.Write(ref _syncRequested, false);
        if (writesIndex)
            Volatile.Write(ref _checkpointRequested, false);
        Volatile.Write(ref _isSyncing, true);
        _epochOfSync = _syncEpoch;
        _syncing.Enter();
        return point;
    }

    /// <summary>Runs the fsync while other threads may append. Never throws.</summary>
    public void SyncInBackground(SyncPoint point)
    {
        try
        {
            store.Sync(point);
        }
        catch (Exception exception)
        {
            // No exception may escape to the flusher thread. Threads that wait for this fsync see the error, and the
            // log is marked as failed later, under the flush lock.
            _syncFailure = exception;
        }
        finally
        {
            _syncing.Exit();
        }
    }

    /// <summary>
    /// Records the result of a background fsync. The caller must hold the flush lock. Never throws: failures go to the
    /// observer.
    /// </summary>
    public void EndSync(SyncPoint point)
    {
        Volatile.Write(ref _isSyncing, false);
        if (_syncFailure is { } failure)
        {
            Fail(failure);
            return;
        }

        if (_epochOfSync != _syncEpoch)
            return;
        store.RecordSynced(point.Checkpoint);
        SetUnsynced(_unsyncedBytes - point.Bytes);
        _bytesSinceCheckpoint = point.Index is null ? _bytesSinceCheckpoint + point.Bytes : 0;
    }

    /// <summary>Waits for any background fsync and discards its result. The caller must hold the flush lock.</summary>
    public void AbandonSync()
    {
        using (_syncing.EnterScope())
            _syncFailure = null;
        _syncEpoch++;
    }

    /// <summary>Waits for any background fsync and rethrows its error. The caller must hold the flush lock.</summary>
    private void WaitForSync()
    {
        using (_syncing.EnterScope())
        {
            if (_syncFailure is { } failure)
                ExceptionDispatchInfo.Throw(failure);
        }
    }
}
