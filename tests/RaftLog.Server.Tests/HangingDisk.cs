using RaftLog.Storage.Disks;

namespace RaftLog.Server.Tests;

/// <summary>An in-memory disk whose writes can be made to block, like those of a frozen file system.</summary>
internal sealed class HangingDisk : IDiskObserver, IDisposable
{
    private volatile TaskCompletionSource? _resumed;
    private int _blocked;

    internal HangingDisk() => Disk = new MeasuredDisk(new MemoryDisk(), this, TimeProvider.System);

    internal IDisk Disk { get; }

    /// <summary>True while a thread is waiting for the disk.</summary>
    internal bool IsBlocking => Volatile.Read(ref _blocked) > 0;

    internal void Hang() => _resumed = new();

    internal void Resume() => _resumed?.TrySetResult();

    /// <summary>Releases the blocked threads, so that the broker can stop.</summary>
    public void Dispose() => Resume();

    void IDiskObserver.OnWritten(string path, TimeSpan duration) => Block();

    void IDiskObserver.OnSynced(string path, TimeSpan duration) => Block();

    private void Block()
    {
        Interlocked.Increment(ref _blocked);
        _resumed?.Task.Wait();
        Interlocked.Decrement(ref _blocked);
    }
}
