using RaftLog.Simulation;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Tests.Log;

/// <summary>After a failed fsync, a log opens only with entries that are durable.</summary>
public sealed class FailedFsyncRecoveryTests
{
    [Fact]
    public void What_a_failed_sync_lost_is_written_again_at_the_next_start()
    {
        for (var seed = 0; seed < 20; seed++)
        {
            var disk = new SimulatedDisk((ulong)seed);
            var log = new LogHarness(disk);
            log.AppendData(1);
            log.Flush();
            disk.Inject(new SimulatedFault(DiskOperation.SyncData, ".log"));
            log.AppendData(1, valueBytes: 1500);
            log.Flush();
            Assert.Single(log.Failures);
            disk.HealFaults();

            // Only the process ends, so the page cache still has everything.
            disk.Crash(CrashMode.KeepingAll);
            var promised = new LogHarness(disk).Log.AckableIndex;
            disk.Crash(CrashMode.LosingAllUnsynced);

            Assert.True(new LogHarness(disk).Log.LastIndex >= promised);
        }
    }

    [Fact]
    public void Entries_that_open_after_a_failed_fsync_and_read_errors_survive_a_power_cut()
    {
        var opened = 0;
        for (var run = 0; run < 200; run++)
        {
            var disk = new SimulatedDisk((ulong)run);
            var failed = new LogHarness(disk);
            failed.AppendData(1);
            failed.Flush();
            failed.AppendData(1);
            disk.Inject(new SimulatedFault(DiskOperation.SyncData, ".log"));
            failed.Flush();
            Assert.Single(failed.Failures);
            disk.Inject(new SimulatedFault(DiskOperation.Read, ".log", Skip: run % 10, Times: 8));

            var reopened = new LogHarness(disk, tolerance: CorruptionTolerance.KeepTail).Log;
            disk.HealFaults();
            if (reopened.Corruption is not null)
                reopened = new LogHarness(disk).Log;
            else
                opened++;
            disk.Crash(CrashMode.LosingAllUnsynced);

            Assert.Equal(reopened.LastIndex, new LogHarness(disk).Log.LastIndex);
        }

        Assert.InRange(opened, 1, 199);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_unreadable_block_keeps_the_log_offline_unless_a_checkpoint_proves_it_synced(bool hasCheckpoint)
    {
        var disk = new SimulatedDisk(1);
        var failed = new LogHarness(disk, new LogOptions());
        for (var i = 0; i < 40; i++)
            failed.AppendData(1, valueBytes: 900);
        failed.Flush();
        var checkpoint = hasCheckpoint ? failed.Log.TakeCheckpoint() : null;
        failed.AppendData(1);
        disk.Inject(new SimulatedFault(DiskOperation.SyncData, ".log"));
        failed.Flush();
        Assert.Single(failed.Failures);
        disk.LoseSector(LogHarness.Directory + "/00000000000000000001.log", 20);

        var reopened = new LogHarness(disk, new LogOptions(), checkpoint, tolerance: CorruptionTolerance.KeepTail);

        Assert.Equal(hasCheckpoint ? null : CorruptionKind.UnreadableEnd, reopened.Recovered.Corruption?.Kind);
        disk.ReturnSectors();
        if (hasCheckpoint)
            disk.Crash(CrashMode.LosingAllUnsynced);
        Assert.Equal(41, new LogHarness(disk, new LogOptions()).Contents().Count);
    }

    /// <summary>
    /// A stale marker would make a later segment of the same name look incomplete, even after a clean shutdown.
    /// </summary>
    [Fact]
    public void The_failed_fsync_marker_is_deleted_with_its_unused_segment()
    {
        var disk = new SimulatedDisk(1);
        var log = new LogHarness(disk);
        log.AppendData(1);
        log.Flush();
        disk.Inject(new SimulatedFault(DiskOperation.SyncData, "2.log"));
        log.Log.RollWithoutSnapshot(1);
        log.Flush();
        Assert.Single(log.Failures);
        Assert.Contains(Marks(), name => name.Contains("2.log", StringComparison.Ordinal));

        var reopened = new LogHarness(disk);

        Assert.Single(reopened.Log.SegmentBoundaries);
        Assert.Empty(Marks());

        IEnumerable<string> Marks() =>
            disk.ListFiles(LogHarness.Directory)
                .Where(static name => name.EndsWith(FailedSync.Suffix, StringComparison.Ordinal));
    }
}
