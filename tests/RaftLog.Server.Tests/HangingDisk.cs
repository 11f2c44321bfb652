using RaftLog.Storage.Disks;

namespace RaftLog.Server.Tests;

/// <summary>An in-memory disk whose writes can be made to block, like those of a frozen file system.</summary>
internal sealed class HangingDisk : IDisposable
{
    private readonly ManualResetEventSlim _isResponding = new(initialState: true);

    internal HangingDisk() => Disk = new MeasuredDisk(new MemoryDisk(), new Gate(_isResponding), TimeProvider.System);

    internal IDisk Disk { get; }

    internal void Hang() => _isResponding.Reset();

    internal void Resume() => _isResponding.Set();

    /// <summary>Releases the blocked threads, so that the broker can stop.</summary>
    public void Dispose() => Resume();

    private sealed class Gate(ManualResetEventSlim isResponding) : IDiskObserver
    {
        public void OnWritten(string path, TimeSpan duration) => isResponding.Wait();

        public void OnSynced(string path, TimeSpan duration) => isResponding.Wait();
    }
}
