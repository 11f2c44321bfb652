using RaftLog.Storage.Disks;

namespace RaftLog.Server.Tests;

/// <summary>An in-memory disk whose writes can be made to block, like those of a frozen file system.</summary>
internal sealed class HangingDisk : IDiskObserver, IDisposable
{
    private volatile TaskCompletionSource? _resumed;
    private volatile string? _path;
    private int _blocked;

    internal HangingDisk() => Disk = new MeasuredDisk(new MemoryDisk(), this, TimeProvider.System);

    internal IDisk Disk { get; }

    /// <summary>True while a thread is waiting for the disk.</summary>
    internal bool IsBlocking => Volatile.Read(ref _blocked) > 0;

    /// <summary>Blocks the writes of one file, or else all writes and fsyncs.</summary>
    internal void Hang(string? path = null) => (_path, _resumed) = (path, new());

    internal void Resume() => _resumed?.TrySetResult();

    /// <summary>Releases the blocked threads, so that the broker can stop.</summary>
    public void Dispose() => Resume();

    void IDiskObserver.OnWritten(string path, TimeSpan duration) => BlockIf(_path is null || path == _path);

    void IDiskObserver.OnSynced(string path, TimeSpan duration) => BlockIf(_path is null);

    private void BlockIf(bool isAffected)
    {
        if (!isAffected)
            return;
        Interlocked.Increment(ref _blocked);
        _resumed?.Task.Wait();
        Interlocked.Decrement(ref _blocked);
    }
}
