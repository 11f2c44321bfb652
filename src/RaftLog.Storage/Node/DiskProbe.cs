using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Node;

/// <summary>
/// Overwrites and fsyncs one block on request, which reveals a hung disk even on a broker that has nothing to write.
/// The caller measures the time until a write succeeds. It also detects a deleted data directory, whose open files
/// would accept writes until the process ends. Thread-safe.
/// </summary>
/// <param name="disk">The disk of the data directory.</param>
/// <param name="scheduler">Runs the write. It should have no other work, which would count as disk latency.</param>
/// <param name="onFailure">Receives the first of consecutive I/O errors.</param>
public sealed class DiskProbe(IDisk disk, IFlushScheduler scheduler, Action<DiskException>? onFailure = null)
    : IFlushable,
        IDisposable
{
    /// <summary>The file's name in the data directory. The content has no meaning.</summary>
    public const string Path = "disk.probe";

    private readonly byte[] _block = new byte[IDiskFile.BlockBytes];
    private readonly TaskCompletionSource _directoryDeleted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IDiskFile? _file;
    private volatile bool _isEnabled;
    private volatile bool _isPending;
    private volatile bool _hasFailed;

    /// <summary>True from <see cref="Start"/> until the disk has completed or rejected the write.</summary>
    public bool IsPending => _isPending;

    /// <summary>True if the last write ended with an I/O error.</summary>
    public bool HasFailed => _hasFailed;

    /// <summary>Completes when a probe finds that the data directory has been deleted, emptied or moved.</summary>
    public Task DirectoryDeleted => _directoryDeleted.Task;

    FlushPriority IFlushable.Priority => FlushPriority.Urgent;

    long IFlushable.BacklogBytes => 0;

    /// <summary>Allows writes, once the data directory has passed the startup checks.</summary>
    public void Enable() => _isEnabled = true;

    /// <summary>Schedules the write, if writes are enabled. Does not block.</summary>
    public void Start()
    {
        if (!_isEnabled)
            return;
        _isPending = true;
        scheduler.Schedule(this);
    }

    /// <summary>Closes the file. Call it after the scheduler has stopped.</summary>
    public void Dispose() => _file?.Dispose();

    bool IFlushable.Flush()
    {
        try
        {
            // Some disks replace meta.json in two steps, so its absence alone proves nothing.
            if (!disk.FileExists(DataDirectory.MetaPath) && !disk.FileExists(StateJournal.Path))
                _directoryDeleted.TrySetResult();
            _file ??= disk.Open(Path, DiskOpenMode.OpenOrCreate);
            _file.Write(_block, 0);
            _file.SyncData();
            _hasFailed = false;
        }
        catch (DiskException e) when (e.Failure is DiskFailure.Full or DiskFailure.Resources)
        {
            // The disk responds. A lack of space or file descriptors has its own handling.
            _hasFailed = false;
        }
        catch (DiskException e)
        {
            if (!_hasFailed)
                onFailure?.Invoke(e);
            _hasFailed = true;

            // A descriptor may keep failing after the volume has recovered.
            _file?.Dispose();
            _file = null;
        }

        _isPending = false;
        return false;
    }
}
