using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Tests.Log;

/// <summary>Memory mode on a hanging disk: the appending thread also serves connections and must not block.</summary>
public sealed class HangingDiskTests
{
    private static readonly LogOptions InMemory = new() { SyncMode = SyncMode.Memory, BackgroundSyncBytes = 1000 };
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task An_append_returns_while_the_disk_hangs_and_is_acknowledged_afterwards()
    {
        using var hang = new Hang();
        var disk = new MeasuredDisk(new MemoryDisk(), hang, TimeProvider.System);
        using var flusher = new Flusher(threads: 2);
        var log = new LogHarness(disk, InMemory, scheduler: flusher);
        log.AppendData(1);
        log.Log.WriteAppended();
        await log.ReachedAsync(1, WaitTimeout);

        hang.Writes = true;
        log.AppendData(1);
        await Task.Run(log.Log.WriteAppended, TestContext.Current.CancellationToken)
            .WaitAsync(WaitTimeout, TestContext.Current.CancellationToken);
        Assert.Equal(1, log.Log.AckableIndex.Value);

        hang.End();
        await log.ReachedAsync(2, WaitTimeout);
    }

    /// <summary>Blocks threads that write until the hang ends.</summary>
    private sealed class Hang : IDiskObserver, IDisposable
    {
        private readonly ManualResetEventSlim _mayEnd = new();

        public volatile bool Writes;

        public void End() => _mayEnd.Set();

        public void OnWritten(string path, TimeSpan duration)
        {
            if (Writes)
                _mayEnd.Wait();
        }

        public void OnSynced(string path, TimeSpan duration) { }

        public void Dispose() => End();
    }
}
