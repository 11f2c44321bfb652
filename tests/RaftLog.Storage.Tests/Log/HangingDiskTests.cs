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
    public async Task Appends_are_left_to_a_flusher_thread_while_a_sync_hangs()
    {
        using var hang = new Hang();
        var disk = new MeasuredDisk(new MemoryDisk(), hang, TimeProvider.System);
        var now = 0L;
        using var flusher = new Flusher(
            threads: 4,
            observer: null,
            () => Interlocked.Read(ref now),
            new DirtyPages("/no/such/file")
        );
        var log = new LogHarness(disk, InMemory, scheduler: flusher);
        log.AppendData(1);
        log.Log.WriteAppended();
        await log.ReachedAsync(1, WaitTimeout);

        hang.Syncs = true;
        log.AppendData(1, valueBytes: 2000);
        log.Log.WriteAppended();
        await log.ReachedAsync(2, WaitTimeout);
        log.Log.Tick(0);
        log.Log.Tick(10_000);
        Assert.True(hang.Hangs.WaitOne(WaitTimeout));
        hang.Writes = true;
        Interlocked.Add(ref now, 1000);
        log.AppendData(1);
        await Task.Run(() => log.Log.WriteAppended(), TestContext.Current.CancellationToken)
            .WaitAsync(WaitTimeout, TestContext.Current.CancellationToken);
        Assert.Equal(2, log.Log.AckableIndex.Value);

        hang.End();
        await log.ReachedAsync(3, WaitTimeout);
    }

    [Fact]
    public async Task A_thread_that_must_not_sleep_never_writes()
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
        await Task.Run(() => log.Log.WriteAppended(mayWriteInline: false), TestContext.Current.CancellationToken)
            .WaitAsync(WaitTimeout, TestContext.Current.CancellationToken);
        Assert.Equal(1, log.Log.AckableIndex.Value);

        hang.End();
        await log.ReachedAsync(2, WaitTimeout);
    }

    /// <summary>Blocks threads that write or fsync until the hang ends.</summary>
    private sealed class Hang : IDiskObserver, IDisposable
    {
        private readonly ManualResetEventSlim _mayEnd = new();

        public volatile bool Syncs;

        public volatile bool Writes;

        public AutoResetEvent Hangs { get; } = new(initialState: false);

        public void End() => _mayEnd.Set();

        public void OnWritten(string path, TimeSpan duration) => Wait(Writes);

        public void OnSynced(string path, TimeSpan duration) => Wait(Syncs);

        public void Dispose()
        {
            _mayEnd.Set();
            Hangs.Dispose();
        }

        private void Wait(bool hangs)
        {
            if (!hangs)
                return;
            Hangs.Set();
            _mayEnd.Wait();
        }
    }
}
