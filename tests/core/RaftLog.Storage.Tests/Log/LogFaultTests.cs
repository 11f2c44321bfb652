using RaftLog.Primitives;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;

namespace RaftLog.Storage.Tests.Log;

/// <summary>Failing and full disks: only stored entries are acknowledged, and the log survives a full disk.</summary>
public class LogFaultTests
{
    [Fact]
    public void After_a_failed_sync_nothing_is_ever_reported_flushed()
    {
        var failures = 0;
        for (var skip = 0; skip < 20; skip++)
        {
            var disk = new SimulatedDisk((ulong)skip);
            disk.Inject(new SimulatedFault(DiskOperation.SyncData, Skip: skip));
            var log = new LogHarness(disk);
            for (var i = 0; i < 12 && log.Failures.Count == 0; i++)
            {
                log.AppendData(1, valueBytes: 500);
                PartitionLogTests.RollWhenDue(log, 700);
                log.Flush();
            }

            if (log.Failures.Count == 0)
                continue;
            failures++;
            var (reports, flushed) = (log.Reports.Count, log.Log.AckableIndex);
            disk.HealFaults();
            log.AppendData(1);
            log.Flush();
            log.Log.RetryAfterDiskFull();
            log.Flush();

            Assert.Equal((reports, flushed), (log.Reports.Count, log.Log.AckableIndex));
            Assert.Single(log.Failures);
            Assert.NotNull(log.Log.Failure);
            Assert.Null(log.Log.Close());
            foreach (var crashed in disk.EnumerateCrashStates(20))
                Assert.True(new LogHarness(crashed).Log.LastIndex >= flushed);
        }

        Assert.True(failures > 10);
    }

    [Theory]
    [InlineData(DiskOperation.Write)]
    [InlineData(DiskOperation.SetLength)]
    [InlineData(DiskOperation.Rename)]
    [InlineData(DiskOperation.SyncDirectory)]
    [InlineData(DiskOperation.Open)]
    public void Device_error_fails_the_log_and_keeps_what_was_reported(DiskOperation operation)
    {
        for (var skip = 0; skip < 25; skip++)
        {
            var disk = new SimulatedDisk((ulong)skip);
            var log = new LogHarness(disk);
            disk.Inject(new SimulatedFault(operation, Skip: skip));
            for (var i = 0; i < 12 && log.Failures.Count == 0; i++)
            {
                log.AppendData(1, valueBytes: 500);
                if (i == 7)
                    log.Log.TruncateFrom(log.Log.LastIndex - 1, log.Log.EndOffset - 2);
                PartitionLogTests.RollWhenDue(log, 700);
                log.Flush();
            }

            var flushed = log.Log.AckableIndex;
            disk.HealFaults();
            foreach (var crashed in disk.EnumerateCrashStates(10))
            {
                var opened = new LogHarness(crashed);
                Assert.True(
                    opened.Recovered.Outcome != RecoveryOutcome.Corrupt,
                    opened.Recovered.Corruption?.ToString()
                );
                Assert.True(opened.Log.LastIndex >= flushed);
            }
        }
    }

    [Theory]
    [InlineData(300)]
    [InlineData(20_000)]
    public void Full_disk_is_reported_once_loses_nothing_and_goes_on_when_there_is_room(int valueBytes)
    {
        var timesFull = 0;
        for (var roomBytes = 100; roomBytes < 30_000; roomBytes += 1777)
        {
            var disk = new SimulatedDisk(1) { CapacityBytes = roomBytes };
            var log = new LogHarness(disk);
            for (var i = 0; i < 30; i++)
            {
                log.AppendData(1, valueBytes: valueBytes, fill: (byte)i);
                PartitionLogTests.RollWhenDue(log, 500);
                log.Flush();
            }

            if (log.Log.PendingBytes == 0)
                break;
            timesFull++;
            Assert.Equal([true], log.DiskFullReports);
            Assert.True(log.Log.AckableIndex < log.Log.LastIndex);
            Assert.Equal(30, log.Contents().Count);
            foreach (var crashed in disk.EnumerateCrashStates(5))
            {
                crashed.CapacityBytes = null;
                Assert.True(new LogHarness(crashed).Log.LastIndex >= log.Log.AckableIndex);
            }

            disk.CapacityBytes = null;
            log.Log.RetryAfterDiskFull();
            log.Flush();

            Assert.Equal([true, false], log.DiskFullReports);
            Assert.Equal(log.Log.LastIndex, log.Log.AckableIndex);
            Assert.Empty(log.Failures);
            Assert.Equal(log.Contents(), new LogHarness(disk).Contents());
        }

        Assert.True(timesFull > 5);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_roll_and_a_trim_without_file_descriptors_wait_for_them(bool trims)
    {
        var disk = new SimulatedDisk(1);
        var log = new LogHarness(disk);
        log.AppendData(1);
        if (trims)
        {
            log.Roll(1);
            log.AppendData(1);
        }

        log.Flush();
        if (trims)
            Assert.True(log.Log.TrimTo(new LogIndex(2)));
        foreach (var operation in (DiskOperation[])[DiskOperation.Open, DiskOperation.SyncDirectory])
            disk.Inject(new SimulatedFault(operation, Times: int.MaxValue) { Failure = DiskFailure.Resources });
        log.Roll(1);
        log.AppendData(1);
        log.Flush();
        Assert.Equal([true], log.DiskFullReports);

        disk.HealFaults();
        log.Log.RetryAfterDiskFull();
        log.Flush();

        Assert.Empty(log.Failures);
        Assert.Equal(log.Log.LastIndex, log.Log.AckableIndex);
        Assert.Equal(log.Contents(), new LogHarness(disk).Contents());
    }

    /// <summary>A partial entry or an obsolete segment would conflict with the data written in its place.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [Slow(SlowBecause.Exhaustive)]
    public void A_write_interrupted_by_a_full_disk_does_not_reappear_after_a_power_cut(int flushedEntriesDropped)
    {
        for (var roomBytes = 0; roomBytes < 4000; roomBytes += 31)
        {
            var disk = new SimulatedDisk((ulong)roomBytes);
            var log = new LogHarness(disk);
            log.AppendData(1, valueBytes: 300);
            log.Flush();
            disk.CapacityBytes = disk.UsedBytes + roomBytes;
            Write(log, term: 1, valueBytes: 300);

            log.Log.TruncateFrom(log.Log.AckableIndex + 1 - flushedEntriesDropped);
            disk.CapacityBytes = null;
            if (log.Log.LastIndex >= log.Log.SegmentBoundaries[^1].FirstIndex)
                log.Roll(9);
            log.Flush();
            Write(log, term: 2, valueBytes: 300);

            Assert.Equal(log.Log.LastIndex, log.Log.AckableIndex);
            foreach (var crashed in disk.EnumerateCrashStates(10))
                Assert.Equal(log.Contents(), new LogHarness(crashed).Contents());
        }

        static void Write(LogHarness log, int term, int valueBytes)
        {
            for (var i = 0; i < 6; i++)
            {
                log.AppendData(term, valueBytes: valueBytes);
                PartitionLogTests.RollWhenDue(log, 500);
                log.Flush();
            }
        }
    }

    /// <summary>
    /// The previous entry is rewritten with identical bytes, so the truncated entry's CRC chain would still be valid.
    /// </summary>
    [Fact]
    public void Truncated_entry_that_a_full_disk_took_does_not_come_back_at_the_next_start()
    {
        var disk = new SimulatedDisk(1);
        var log = new LogHarness(disk);
        log.AppendData(1);
        log.Flush();
        disk.CapacityBytes = disk.UsedBytes;
        for (var i = 0; i < 3; i++)
            log.AppendData(1, valueBytes: 1500); // two fit after the first entry
        log.Flush();
        Assert.Equal((1, 4), (log.Log.AckableIndex.Value, log.Log.LastIndex.Value));

        log.Log.TruncateFrom(new LogIndex(3));
        disk.CapacityBytes = null;
        log.Flush();
        Assert.Equal(2, log.Log.AckableIndex.Value);

        Assert.Equal(log.Contents(), new LogHarness(disk).Contents());
    }

    [Fact]
    public void Flush_overtaken_by_a_truncation_does_not_vouch_for_the_entry_in_its_place()
    {
        var disk = new SimulatedDisk(1);
        var log = new LogHarness(disk);
        log.AppendData(1, fill: 1);
        log.AppendData(1, fill: 2);
        disk.BeforeChange = (operation, path) =>
        {
            if (operation != DiskOperation.SyncData || log.Log.PendingBytes > 0)
                return;
            disk.BeforeChange = null;
            log.Log.TruncateFrom(new LogIndex(2));
            log.AppendData(2, fill: 3);
        };

        Assert.True(log.Log.Flush());
        Assert.Equal([(new LogIndex(1), new Term(1))], log.Reports);
        log.Flush();

        Assert.Equal([(new LogIndex(1), new Term(1)), (new LogIndex(2), new Term(2))], log.Reports);
        Assert.Equal(log.Contents(), new LogHarness(disk).Contents());
    }

    [Fact]
    public void Trim_makes_room_on_a_full_disk_although_writes_are_waiting()
    {
        var disk = new SimulatedDisk(1);
        var log = new LogHarness(disk);
        PartitionLogTests.FillSegments(log, 40);
        log.Flush();
        disk.CapacityBytes = disk.UsedBytes + 100;
        log.AppendData(9, valueBytes: 3000); // exceeds the preallocated space
        log.Flush();
        Assert.Equal([true], log.DiskFullReports);

        Assert.True(log.Log.TrimTo(log.Log.SegmentBoundaries[^1].FirstIndex));
        log.Flush();

        Assert.Equal([true, false], log.DiskFullReports);
        Assert.Equal(log.Log.LastIndex, log.Log.AckableIndex);
    }

    [Fact]
    public void Readers_notice_nothing_of_a_truncation_that_reaches_back_into_a_sealed_segment()
    {
        var disk = new SimulatedDisk(1);
        var log = new LogHarness(disk, tailBytes: 0);
        for (var i = 0; i < 12; i++)
        {
            log.AppendData(1, valueBytes: 500);
            PartitionLogTests.RollWhenDue(log, 700);
        }

        log.Flush();
        var kept = log.Contents().Take(2).ToList();
        log.Log.TruncateFrom(new LogIndex(3));
        var reads = 0;
        disk.BeforeChange = (_, _) =>
        {
            reads++;
            Assert.Equal(kept, log.Contents());
        };
        log.Flush();

        disk.BeforeChange = null;
        Assert.Equal(kept, log.Contents());
        Assert.InRange(reads, 10, 1000);
        Assert.Empty(log.Failures);
    }

    [Fact]
    public void Truncated_entries_that_never_fitted_are_not_written_first()
    {
        var disk = new SimulatedDisk(1);
        var log = new LogHarness(disk);
        log.AppendData(1, valueBytes: 100);
        log.Flush();
        disk.CapacityBytes = disk.UsedBytes + 300;
        log.AppendData(1, valueBytes: 5000); // exceeds the preallocated space
        log.Flush();

        log.Log.TruncateFrom(new LogIndex(2));
        log.AppendData(2, valueBytes: 50);
        log.Flush();

        Assert.Equal(2, log.Log.AckableIndex.Value);
        Assert.Equal([true, false], log.DiskFullReports);

        // The next segment records the sealed segment's length. No part of the large entry may remain beyond that
        // length.
        disk.CapacityBytes = null;
        log.Roll(1);
        log.Flush();
        var reopened = new LogHarness(disk);
        Assert.Equal(RecoveryOutcome.Clean, reopened.Recovered.Outcome);
        Assert.Equal(log.Contents(), reopened.Contents());
    }

    [Fact]
    public void Full_disk_that_ends_a_reset_half_way_leaves_nothing_to_sync()
    {
        var disk = new SimulatedDisk(1);
        var log = new LogHarness(disk, LogHarness.SmallSegments with { SyncMode = SyncMode.Memory });
        log.AppendData(1);
        log.Flush();
        log.Log.Tick(nowMs: 0);
        log.Log.Tick(nowMs: 1_000_000);
        disk.CapacityBytes = disk.UsedBytes;

        log.Log.ResetTo(
            new LogSnapshot
            {
                LastIndex = new(40),
                LastTerm = new(2),
                EndOffset = new(90),
                Epochs = EpochTable.Empty.With(new(2), new(1), Offset.Zero),
            },
            1
        );
        log.Flush();

        Assert.Equal([true], log.DiskFullReports);
        Assert.Empty(log.Failures);
        disk.CapacityBytes = null;
        log.Log.RetryAfterDiskFull();
        log.Flush();
        Assert.Equal([true, false], log.DiskFullReports);
        Assert.Equal(40, log.Log.AckableIndex.Value);
    }

    /// <summary>
    /// Two concurrent trims would each delete the oldest segment. The second would delete a needed segment, and then
    /// all others.
    /// </summary>
    [Fact]
    public void Close_waits_for_the_running_flush_and_does_not_repeat_its_deletions()
    {
        var disk = new SimulatedDisk(1);
        var log = new LogHarness(disk);
        PartitionLogTests.FillSegments(log, 40);
        log.Flush();
        log.Log.TrimTo(log.Log.SegmentBoundaries[1].FirstIndex);
        var contents = log.Contents();
        var closing = new Thread(() => log.Log.Close());
        disk.BeforeChange = (operation, _) =>
        {
            if (operation != DiskOperation.SyncDirectory)
                return;
            disk.BeforeChange = null;
            closing.Start();
            SpinWait.SpinUntil(() => (closing.ThreadState & ThreadState.WaitSleepJoin) != 0 || !closing.IsAlive);
        };

        log.Flush();
        closing.Join();

        Assert.Empty(log.Failures);
        Assert.True(log.Log.IsClosedDurably);
        var reopened = new LogHarness(disk);
        Assert.Equal(contents, reopened.Contents());
        Assert.Equal(log.Log.SegmentBoundaries, reopened.Log.SegmentBoundaries);
    }

    [Fact]
    public void A_pending_flush_does_not_touch_the_folder_of_a_closed_log()
    {
        var disk = new SimulatedDisk(1);
        var log = new LogHarness(disk);
        PartitionLogTests.FillSegments(log, 10);
        log.Flush();
        log.AppendData(9);
        log.Log.RequestCheckpoint();
        log.Log.Close();
        disk.BeforeChange = (operation, path) => Assert.Fail($"{operation} {path}");

        log.Flush();

        Assert.Null(log.Log.Close());
        Assert.True(log.Log.IsClosedDurably);
    }

    [Fact]
    public void Disk_that_lied_about_a_sync_is_caught_by_the_checkpoint()
    {
        var disk = new SimulatedDisk(1);
        var log = new LogHarness(disk);
        log.AppendData(1);
        log.Flush();
        disk.Inject(new SimulatedFault(DiskOperation.SyncData, ".log", Times: int.MaxValue) { Lies = true });
        log.AppendData(1, valueBytes: 5000); // exceeds the preallocated space
        log.Flush();
        var checkpoint = log.Log.Close();

        Assert.Equal(2, checkpoint?.SyncedIndex.Value);
        disk.Crash(CrashMode.LosingAllUnsynced);
        disk.HealFaults();
        Assert.Equal(CorruptionKind.Missing, new LogHarness(disk, checkpoint: checkpoint).Recovered.Corruption?.Kind);
    }
}
