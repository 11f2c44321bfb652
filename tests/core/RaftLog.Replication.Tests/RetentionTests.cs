using RaftLog.Replication.Partitions;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Tests.Transactions;
using RaftLog.Replication.Writing;
using RaftLog.Storage.Disks;

namespace RaftLog.Replication.Tests;

public class RetentionTests
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    /// <summary>Retention runs only when the test triggers it.</summary>
    private static readonly ReplicationOptions NoPeriodicRetention = new()
    {
        RetentionInterval = TimeSpan.FromDays(10_000),
    };

    private static readonly PartitionSettings AWeek = new()
    {
        RetentionMs = (long)TimeSpan.FromDays(7).TotalMilliseconds,
        SegmentMs = (long)Day.TotalMilliseconds,
    };

    [Fact]
    public void Imported_records_expire_by_their_timestamps()
    {
        using var broker = new Broker(new MemoryDisk(), NoPeriodicRetention);
        var partition = broker.Open(AWeek);
        for (var day = 30; day >= 0; day -= 5)
            Produce(broker, partition, Ago(broker, Day * day));

        Enforce(broker);

        // The records from 30, 25, 20, 15 and 10 days ago are deleted.
        Assert.Equal((5, 7), (partition.Status.LogStartOffset.Value, partition.Status.HighWatermark.Value));
    }

    [Theory]
    [InlineData(0, 10, 23 * 60, 0, 0)]
    [InlineData(0, 10, 25 * 60, 0, 1)]
    [InlineData(-25 * 60, 10, 0, 0, 1)]
    [InlineData(0, 10, 600, 9, 0)]
    [InlineData(0, 10, 600, 11, 3)]
    [InlineData(0, 120, 600, 59, 0)]
    [InlineData(0, 120, 600, 61, 3)]
    public void After_a_recovery_retention_pauses_until_producers_have_written_for_its_time_or_an_hour(
        int minutesSinceRecovery,
        int retentionMinutes,
        int idleMinutes,
        int writingMinutes,
        long start
    )
    {
        using var broker = new Broker(new MemoryDisk(), NoPeriodicRetention);
        var recoveredAtMs = Ago(broker, TimeSpan.FromMinutes(minutesSinceRecovery));
        var partition = broker.Open(
            AWeek with
            {
                RetentionMs = retentionMinutes * 60_000L,
                RecoveredAtMs = recoveredAtMs,
            }
        );
        Produce(broker, partition, Ago(broker, Day * 30));
        Enforce(broker);
        broker.Time.Advance(TimeSpan.FromMinutes(idleMinutes));

        foreach (var minutes in new[] { 0, writingMinutes })
        {
            broker.Time.Advance(TimeSpan.FromMinutes(minutes));
            if (writingMinutes > 0)
                Produce(broker, partition, Ago(broker, Day * 20));
            Enforce(broker);
        }

        Assert.Equal(start, partition.Status.LogStartOffset.Value);
    }

    [Theory]
    [InlineData("markers")]
    [InlineData("rejected batches")]
    [InlineData("one batch")]
    public void The_pause_after_a_recovery_outlasts_traffic_that_does_not_grow_the_log(string traffic)
    {
        using var broker = new Broker(new MemoryDisk(), NoPeriodicRetention);
        var steps = TransactionSteps.On(broker, AWeek with { RecoveredAtMs = Ago(broker, TimeSpan.Zero) });
        for (var producer = 0; producer < 3; producer++)
            steps.Write(producer, sequence: 0);
        Enforce(broker);

        for (var hour = 0; hour < 3; hour++)
        {
            if (traffic == "markers")
                steps.End(producer: hour, commits: false);
            else if (traffic == "rejected batches")
                steps.Write(producer: 0, sequence: 9);
            else if (hour == 0)
                steps.Write(producer: 0, sequence: 1);
            Enforce(broker);
            broker.Time.Advance(TimeSpan.FromHours(1));
        }

        for (var producer = 0; producer < 3; producer++)
            steps.End(producer, commits: false);
        Enforce(broker);

        Assert.Equal(0, steps.Partition.Status.LogStartOffset.Value);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(3, true)]
    public void The_time_under_another_leader_does_not_end_the_pause(int term, bool isPaused)
    {
        var (pause, settings) = (new RetentionPause(), AWeek with { RecoveredAtMs = 0 });
        pause.Check(settings, new(1), batches: 0, new(5), excessEnd: null, nowMs: 0);
        pause.Check(settings, new(1), batches: 1, new(6), excessEnd: null, nowMs: 1);

        Assert.Equal(isPaused, pause.Check(settings, new(term), batches: 2, new(7), excessEnd: null, nowMs: 7_200_000));
    }

    [Fact]
    public void A_trim_does_not_end_the_pause_after_a_recovery()
    {
        using var broker = new Broker(new MemoryDisk(), NoPeriodicRetention);
        var steps = TransactionSteps.On(broker, AWeek with { RecoveredAtMs = Ago(broker, TimeSpan.Zero) });
        Enforce(broker);
        Produce(broker, steps.Partition, Ago(broker, Day * 30));
        Produce(broker, steps.Partition, Ago(broker, Day * 30));

        steps.Trim(before: 1);
        Enforce(broker);

        Assert.Equal(1, steps.Partition.Status.LogStartOffset.Value);
    }

    [Fact]
    public void After_a_recovery_a_log_exceeds_its_size_limit_until_the_new_records_do_whatever_their_timestamps()
    {
        using var broker = new Broker(new MemoryDisk(), NoPeriodicRetention);
        var recoveredAtMs = Ago(broker, TimeSpan.Zero);
        var partition = broker.Open(
            AWeek with
            {
                RetentionMs = -1,
                RetentionBytes = 1000,
                SegmentMs = 1000,
                RecoveredAtMs = recoveredAtMs,
            }
        );

        Assert.Equal(0, StartAfter(fromMinutesAgo: 100, records: 45));
        Assert.Equal(0, StartAfter(fromMinutesAgo: 49, records: 2));
        Assert.True(StartAfter(fromMinutesAgo: 45, records: 40) > 47);

        long StartAfter(int fromMinutesAgo, int records)
        {
            for (var i = 0; i < records; i++)
                Produce(broker, partition, Ago(broker, TimeSpan.FromMinutes(fromMinutesAgo - i)));
            Enforce(broker);
            return partition.Status.LogStartOffset.Value;
        }
    }

    [Fact]
    public void After_a_restart_a_segment_is_as_old_as_before()
    {
        var disk = new MemoryDisk();
        var first = new Broker(disk, NoPeriodicRetention);
        Produce(first, first.Open(AWeek), Ago(first, Day * 30));
        first.Stop();

        using var second = new Broker(disk, NoPeriodicRetention);
        var partition = second.Open(AWeek);
        Produce(second, partition, Ago(second, TimeSpan.Zero));
        Enforce(second);

        Assert.Equal(1, partition.Status.LogStartOffset.Value);
    }

    [Fact]
    public void An_idle_partition_collects_no_segments_from_its_elections()
    {
        var disk = new MemoryDisk();
        for (var start = 0; start < 5; start++)
        {
            using var broker = new Broker(disk, NoPeriodicRetention);
            broker.Time.SetUtcNow(broker.Time.GetUtcNow() + (2 * start * Day));
            var partition = broker.Open(AWeek);
            if (start == 0)
                Produce(broker, partition, Ago(broker, Day * 30));
            Enforce(broker);

            Assert.Equal((1, 1), (partition.Status.LogStartOffset.Value, partition.SegmentCount));
            broker.Stop();
        }
    }

    [Fact]
    public void Records_that_are_older_than_the_first_of_their_segment_stay_in_it()
    {
        using var broker = new Broker(new MemoryDisk(), NoPeriodicRetention);
        var partition = broker.Open(AWeek);
        for (var day = 0; day < 30; day++)
            Produce(broker, partition, Ago(broker, Day * day));

        Assert.Equal(1, partition.SegmentCount);
    }

    [Fact]
    public void Records_without_timestamps_expire_by_append_time()
    {
        var disk = new MemoryDisk();
        var first = new Broker(disk, Broker.ForWeeks);
        var partition = first.Open(AWeek);
        for (var day = 0; day < 10; day++)
        {
            Produce(first, partition, -1);
            Enforce(first);
            first.Time.Advance(Day + TimeSpan.FromSeconds(1));
        }

        // The newest record is one day old. The record from seven days ago has just expired.
        Enforce(first);
        Assert.Equal((4, 10), (partition.Status.LogStartOffset.Value, partition.Status.HighWatermark.Value));
        first.Stop();

        using var second = new Broker(disk, Broker.ForWeeks);
        second.Time.Advance(Day * 14);
        partition = second.Open(AWeek);
        Enforce(second);
        Assert.Equal(7, partition.Status.LogStartOffset.Value);
        second.Time.Advance(Day * 30);
        Enforce(second);
        Assert.Equal((10, 10), (partition.Status.LogStartOffset.Value, partition.Status.HighWatermark.Value));
    }

    [Fact]
    public void A_recent_record_without_a_timestamp_retains_its_whole_segment()
    {
        using var broker = new Broker(new MemoryDisk(), Broker.ForWeeks);
        var partition = broker.Open(AWeek with { SegmentMs = long.MaxValue });
        Produce(broker, partition, Ago(broker, Day * 30));
        Produce(broker, partition, -1);

        Enforce(broker);
        Assert.Equal(0, partition.Status.LogStartOffset.Value);
        broker.Time.Advance(Day * 8);
        Enforce(broker);
        Assert.Equal(2, partition.Status.LogStartOffset.Value);
    }

    [Fact]
    public void Future_timestamps_block_retention_by_age_but_not_by_size()
    {
        using var broker = new Broker(new MemoryDisk(), NoPeriodicRetention);
        var partition = broker.Open(AWeek with { SegmentBytes = 1024 });
        Produce(broker, partition, Ago(broker, -Day * 3650));
        for (var i = 0; i < 100; i++)
            Produce(broker, partition, Ago(broker, Day * 30));

        Enforce(broker);
        Assert.Equal(0, partition.Status.LogStartOffset.Value);
        partition.Configure(partition.Settings with { RetentionBytes = 0 });
        Enforce(broker);
        Assert.InRange(partition.Status.LogStartOffset.Value, 90, 101);
    }

    [Fact]
    public void Jitter_begins_segments_earlier_and_not_all_at_once()
    {
        using var broker = new Broker(new MemoryDisk(), NoPeriodicRetention);
        var partition = broker.Open(AWeek with { SegmentMs = 1000, SegmentJitterMs = 1000 });
        for (var i = 0; i < 1000; i++)
            Produce(broker, partition, 1_000_000 + (i * 100));

        // 99.9 s in segments of 0 to 1 s. Without jitter, each would span just over a second.
        Assert.InRange(partition.SegmentCount, 120, 300);
    }

    [Fact]
    public void Retention_by_age_resumes_after_the_clock_is_corrected()
    {
        using var broker = new Broker(
            new MemoryDisk(),
            new ReplicationOptions { RetentionInterval = TimeSpan.FromMinutes(5) }
        );
        var partition = broker.Open(AWeek with { RetentionMs = (long)(Day / 4).TotalMilliseconds });
        Produce(broker, partition, Ago(broker, TimeSpan.Zero));

        broker.Clock.WallOffset = Day / 2;
        Pass(broker, TimeSpan.FromMinutes(9));
        Assert.Equal((false, 0), (broker.Host.IsClockTrusted, partition.Status.LogStartOffset.Value));
        Pass(broker, TimeSpan.FromMinutes(7));
        Assert.Equal((true, 1), (broker.Host.IsClockTrusted, partition.Status.LogStartOffset.Value));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_restart_keeps_the_pause_after_a_clock_jump_unless_the_clock_was_corrected(bool isCorrected)
    {
        var (disk, jump) = (new MemoryDisk(), 365 * Day);
        using (var first = new Broker(disk))
        {
            Produce(first, first.Open(AWeek), Ago(first, TimeSpan.Zero));
            first.Clock.WallOffset = jump;
            Pass(first, TimeSpan.FromSeconds(2));
        }

        using var broker = new Broker(disk, wallOffset: isCorrected ? TimeSpan.Zero : jump);
        var partition = broker.Open(AWeek);
        Enforce(broker);
        Assert.Equal((isCorrected, 0), (broker.Host.IsClockTrusted, partition.Status.LogStartOffset.Value));

        broker.Clock.WallOffset = TimeSpan.Zero;
        Pass(broker, TimeSpan.FromSeconds(2));
        Assert.True(broker.Host.IsClockTrusted);
    }

    [Fact]
    public void A_pause_after_a_clock_jump_ends_although_the_broker_keeps_restarting()
    {
        var disk = new MemoryDisk();
        var isTrusted = new List<bool>();
        for (var run = 0; run < 4; run++)
        {
            using var broker = new Broker(disk, wallOffset: run == 0 ? TimeSpan.Zero : Day / 2);
            broker.Clock.WallOffset = Day / 2;
            Pass(broker, TimeSpan.FromMinutes(4));
            isTrusted.Add(broker.Host.IsClockTrusted);
        }

        Assert.Equal([false, false, true, true], isTrusted);
    }

    [Theory]
    [InlineData(3, 0, 1)]
    [InlineData(3, 2, 0)] // after a long downtime, the operator gets a whole interval
    [InlineData(8, 0, 0)] // the first run has had its check
    public void Runs_that_end_before_a_retention_check_count_towards_the_interval(int minutes, int daysDown, int start)
    {
        var disk = new MemoryDisk();
        using (var first = new Broker(disk))
        {
            Produce(first, first.Open(AWeek with { RetentionMs = -1 }), Ago(first, 8 * Day));
            Pass(first, TimeSpan.FromMinutes(minutes));
        }

        using var broker = new Broker(disk, wallOffset: TimeSpan.FromMinutes(minutes) + (daysDown * Day));
        var partition = broker.Open(AWeek);
        Pass(broker, TimeSpan.FromMinutes(3));

        Assert.Equal(start, partition.Status.LogStartOffset.Value);
    }

    [Fact]
    public void Snapshots_are_rare_with_many_producers_and_few_new_writes()
    {
        var disk = new MemoryDisk();
        var first = new Broker(disk, NoPeriodicRetention);
        var settings = AWeek with { RetentionMs = -1, SegmentBytes = 64 << 10 };
        var partition = first.Open(settings);
        for (var id = 0; id < 4000; id++)
            partition.Produce(
                first.Batch(producerId: id, epoch: 0, sequence: 0, valueBytes: 1),
                AckLevel.Quorum,
                new RecordingProduceObserver(),
                0
            );
        first.Flushes.FlushAll();
        _ = partition.TrimAsync(new Offset(-1));
        first.Flushes.FlushAll();
        for (var i = 0; i < 20; i++)
            partition.Produce(first.Batch(valueBytes: 40 << 10), AckLevel.Quorum, new RecordingProduceObserver(), 0);
        first.Flushes.FlushAll();

        var snapshots = disk.ListFiles(Folder(disk))
            .Where(static name => name.EndsWith(".snapshot", StringComparison.Ordinal))
            .ToList();
        var bytes = snapshots.Sum(name => LengthOf(disk, name));
        Assert.InRange(bytes, 200_000, partition.SizeInBytes + 250_000);
        Assert.InRange(partition.SegmentCount, 15, 25);
        Assert.InRange(snapshots.Count, 2, 6);

        // The uses of snapshots still work: trimming, and restoring producer state after a restart.
        _ = partition.TrimAsync(new Offset(4018));
        first.Flushes.FlushAll();
        Assert.Equal(4018, partition.Status.LogStartOffset.Value);
        Assert.InRange(partition.SizeInBytes, 80_000, 500_000);
        first.Stop();
        using var second = new Broker(disk, NoPeriodicRetention);
        partition = second.Open(settings);
        Assert.Equal([4018, 4019], Broker.ReadAll(partition));
        var responses = new RecordingProduceObserver();
        partition.Produce(
            second.Batch(producerId: 3, epoch: 0, sequence: 0, valueBytes: 1),
            AckLevel.Quorum,
            responses,
            0
        );
        second.Flushes.FlushAll();
        Assert.Equal((ProduceStatus.Ok, 3), (responses[0].Status, responses[0].BaseOffset.Value));
    }

    [Fact]
    public void A_commit_costs_the_same_however_many_segments_there_are_behind_the_log_start()
    {
        using var broker = new Broker(new MemoryDisk(), NoPeriodicRetention);
        var partition = broker.Open(AWeek with { RetentionMs = -1, SegmentBytes = 1024 });
        for (var i = 0; i < 2000; i++)
            Produce(broker, partition, 0);
        var inside = partition.Replica.Store.SegmentBoundaries[1].BaseOffset + 1;
        _ = partition.TrimAsync(inside);
        broker.Flushes.FlushAll();
        Assert.Equal(inside, partition.Status.LogStartOffset);
        Assert.InRange(partition.SegmentCount, 200, 2000);

        Assert.InRange(
            Allocations.Of(() => ((IReplicaListener)partition).Committed(partition.Replica.Log.CommitIndex)),
            0,
            100
        );
    }

    private static string Folder(MemoryDisk disk) =>
        disk.ListDirectories("").Single(static name => name.StartsWith("orders-0.", StringComparison.Ordinal));

    private static long LengthOf(MemoryDisk disk, string name)
    {
        using var file = disk.Open($"{Folder(disk)}/{name}", DiskOpenMode.Read);
        return file.Length;
    }

    private static void Pass(Broker broker, TimeSpan time)
    {
        for (var passed = TimeSpan.Zero; passed < time; passed += TimeSpan.FromSeconds(1))
        {
            broker.Time.Advance(TimeSpan.FromSeconds(1));
            broker.Flushes.FlushAll();
        }
    }

    private static long Ago(Broker broker, TimeSpan age) => (broker.Clock.GetUtcNow() - age).ToUnixTimeMilliseconds();

    private static void Produce(Broker broker, Partition partition, long timestampMs)
    {
        var responses = new RecordingProduceObserver();
        partition.Produce(broker.Batch(timestampMs: timestampMs), AckLevel.Quorum, responses, 0);
        broker.Flushes.FlushAll();
        Assert.Equal(ProduceStatus.Ok, responses[0].Status);
    }

    private static void Enforce(Broker broker)
    {
        _ = broker.Host.EnforceRetentionAsync();
        broker.Flushes.FlushAll();
    }
}
