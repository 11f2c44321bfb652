using RaftLog.Primitives;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;

namespace RaftLog.Storage.Tests.Log;

/// <summary>Memory mode: fsyncs that run concurrently with appends.</summary>
public sealed class BackgroundSyncTests
{
    private static readonly LogOptions InMemory = new()
    {
        SyncMode = SyncMode.Memory,
        BackgroundSyncBytes = 3000,
        CheckpointBytes = 10_000,
    };

    [Fact]
    public void Appends_continue_during_an_fsync_and_only_earlier_entries_become_durable()
    {
        var disk = new SimulatedDisk(3);
        var log = new LogHarness(disk, InMemory);
        log.AppendData(1);
        log.Flush();
        disk.BeforeChange = (operation, _) =>
        {
            if (operation != DiskOperation.SyncData)
                return;
            disk.BeforeChange = null;
            log.AppendData(1, valueBytes: 1000);
            log.Flush();
            Assert.Equal(3, log.Log.AckableIndex.Value);
        };
        log.AppendData(1, valueBytes: 3000);
        log.Flush();

        Assert.Null(disk.BeforeChange);
        Assert.Equal(2, log.Log.Synced?.SyncedIndex.Value);
        Assert.InRange(log.Log.UnflushedBytes, 1000, 1200);
        log.Log.Tick(0);
        log.Log.Tick(500);
        log.Flush();
        Assert.Equal((3, 0), (log.Log.Synced?.SyncedIndex.Value, log.Log.UnflushedBytes));
    }

    [Fact]
    public void The_index_is_written_in_the_background_so_that_recovery_reads_little()
    {
        var disk = new SimulatedDisk(3);
        var log = new LogHarness(disk, InMemory);
        for (var i = 0; i < 12; i++)
        {
            log.AppendData(1, valueBytes: 1000);
            log.Flush();
        }

        Assert.Contains("00000000000000000001.index", disk.ListFiles(LogHarness.Directory));
        Assert.Equal(log.Contents(), new LogHarness(disk).Contents());
    }

    [Fact]
    public void Other_file_changes_wait_for_the_fsync()
    {
        using var syncing = new SlowSyncs();
        var disk = new MeasuredDisk(new MemoryDisk(), syncing, TimeProvider.System);
        var log = new LogHarness(disk, InMemory);
        log.AppendData(1);
        log.Flush();
        log.AppendData(1, valueBytes: 3000);
        syncing.IsSlow = true;
        var flushing = new Thread(log.Flush);
        flushing.Start();
        Assert.True(syncing.Begun.Wait(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken));

        log.Log.TruncateFrom(new LogIndex(2));
        var truncating = new Thread(() => log.Log.Flush());
        truncating.Start();
        SpinWait.SpinUntil(() => (truncating.ThreadState & ThreadState.WaitSleepJoin) != 0 || !truncating.IsAlive);
        Assert.True(truncating.IsAlive);
        syncing.IsSlow = false;
        syncing.MayEnd.Set();
        flushing.Join();
        truncating.Join();

        Assert.Empty(log.Failures);
        Assert.Equal((1, 0), (log.Log.Synced?.SyncedIndex.Value, log.Log.UnflushedBytes));
        Assert.Equal(log.Contents(), new LogHarness(disk).Contents());
    }

    [Fact]
    public void A_failed_fsync_fails_the_log_once()
    {
        var disk = new SimulatedDisk(3);
        var log = new LogHarness(disk, InMemory);
        log.AppendData(1);
        log.Flush();
        disk.Inject(new SimulatedFault(DiskOperation.SyncData, ".log"));
        log.AppendData(1, valueBytes: 3000);
        log.Flush();
        log.Log.Close();

        Assert.Single(log.Failures);
        Assert.False(log.Log.IsClosedDurably);
    }

    /// <summary>Blocks fsyncs until the test releases them.</summary>
    private sealed class SlowSyncs : IDiskObserver, IDisposable
    {
        public volatile bool IsSlow;

        public ManualResetEventSlim Begun { get; } = new();

        public ManualResetEventSlim MayEnd { get; } = new();

        public void OnWritten(string path, TimeSpan duration) { }

        public void OnSynced(string path, TimeSpan duration)
        {
            if (!IsSlow)
                return;
            Begun.Set();
            MayEnd.Wait();
        }

        public void Dispose()
        {
            MayEnd.Set();
            Begun.Dispose();
            MayEnd.Dispose();
        }
    }
}
