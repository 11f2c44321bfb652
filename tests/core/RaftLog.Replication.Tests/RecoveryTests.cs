using RaftLog.Replication.Partitions;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Writing;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;

namespace RaftLog.Replication.Tests;

public class RecoveryTests
{
    private static readonly PartitionSettings TinySegments = new() { SegmentBytes = 2048 };

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Acknowledged_batches_and_the_producers_behind_them_survive_a_restart(bool isClean)
    {
        var disk = new MemoryDisk();
        var first = new Broker(disk);
        var partition = first.Open(TinySegments);
        var responses = new RecordingProduceObserver();
        for (var i = 0; i < 40; i++)
        {
            partition.Produce(
                first.Batch(1, producerId: 7 + (i % 3), epoch: 0, sequence: i / 3),
                AckLevel.Quorum,
                responses,
                i
            );
            first.Flushes.FlushAll();
        }

        if (isClean)
            first.Stop();
        else
            first.Dispose();
        using var second = new Broker(disk);
        partition = second.Open(TinySegments);

        // A new leader first waits for the batch that a gap lacks.
        second.Time.Advance(RejectedBatches.Expiration + TimeSpan.FromSeconds(1));
        var retried = new RecordingProduceObserver();
        partition.Produce(second.Batch(1, producerId: 7, epoch: 0, sequence: 13), AckLevel.Quorum, retried, 0);
        partition.Produce(second.Batch(1, producerId: 8, epoch: 0, sequence: 13), AckLevel.Quorum, retried, 1);
        partition.Produce(second.Batch(1, producerId: 9, epoch: 0, sequence: 12), AckLevel.Quorum, retried, 2);
        partition.Produce(second.Batch(1, producerId: 9, epoch: 0, sequence: 14), AckLevel.Quorum, retried, 3);
        second.Flushes.FlushAll();

        // 40 batches: producer 7 sent 14 of them (sequences 0 to 13), 8 and 9 sent 13 each (0 to 12).
        Assert.Equal((ProduceStatus.Ok, 39L), (retried[0].Status, retried[0].BaseOffset.Value));
        Assert.Equal((ProduceStatus.Ok, 40L), (retried[1].Status, retried[1].BaseOffset.Value));
        Assert.Equal((ProduceStatus.Ok, 38L), (retried[2].Status, retried[2].BaseOffset.Value));
        Assert.Equal(ProduceStatus.OutOfOrderSequence, retried[3].Status);
        Assert.Equal(Enumerable.Range(0, 41).Select(i => (long)i), Broker.ReadAll(partition));
        Assert.True(partition.Status.LeaderEpoch.Value > 1);
    }

    [Fact]
    public void Acknowledged_data_survives_any_loss_of_unsynced_bytes()
    {
        for (ulong seed = 1; seed <= 60; seed++)
        {
            var disk = new SimulatedDisk(seed);
            var random = new DeterministicRandom(seed);
            var first = new Broker(disk);
            var partition = first.Open(TinySegments);
            var responses = new RecordingProduceObserver();
            for (var i = 0; i < 30; i++)
            {
                partition.Produce(first.Batch(1, 7, 0, i, valueBytes: random.Next(600)), AckLevel.Quorum, responses, i);
                if (random.Chance(0.4))
                    first.Flushes.FlushOne(random);
            }

            disk.Crash(CrashMode.Random);
            using var second = new Broker(disk);
            partition = second.Open(TinySegments);

            var kept = Broker.ReadAll(partition);
            Assert.Equal(Enumerable.Range(0, kept.Count).Select(i => (long)i), kept);
            Assert.True(
                kept.Count >= responses.Count,
                $"seed {seed}: {responses.Count} acknowledged, {kept.Count} kept"
            );
        }
    }

    [Fact]
    public void A_replica_whose_log_is_gone_is_damaged_and_never_taken_for_new()
    {
        var disk = new MemoryDisk();
        var first = new Broker(disk);
        first.Open().Produce(first.Batch(), AckLevel.Quorum, new RecordingProduceObserver(), 0);
        first.Flushes.FlushAll();
        first.Stop();
        disk.DeleteDirectory(disk.ListDirectories("").Single(d => d.StartsWith("orders-0.", StringComparison.Ordinal)));

        using var second = new Broker(disk);
        var partition = second.Open();
        var responses = new RecordingProduceObserver();
        partition.Produce(second.Batch(), AckLevel.Quorum, responses, 0);
        second.Flushes.FlushAll();

        Assert.Equal(
            (ReplicaHealth.Damaged, ProduceStatus.StorageError),
            (partition.Status.Health, responses[0].Status)
        );
        Assert.DoesNotContain(disk.ListDirectories(""), d => d.StartsWith("orders-0.", StringComparison.Ordinal));
    }

    /// <summary>A power cut cannot explain the missing folder: a log's first segment is always fsynced.</summary>
    [Fact]
    public void A_replica_that_acknowledges_from_memory_and_lost_its_folder_is_corrupt_also_after_a_power_cut()
    {
        var disk = new MemoryDisk();
        var settings = new PartitionSettings { SyncsBeforeAck = false };
        var first = new Broker(disk);
        first.Open(settings).Produce(first.Batch(), AckLevel.Quorum, new RecordingProduceObserver(), 0);
        first.Flushes.FlushAll();
        first.Distrust();
        first.Stop();
        disk.DeleteDirectory(disk.ListDirectories("").Single(d => d.StartsWith("orders-0.", StringComparison.Ordinal)));

        using var second = new Broker(disk);

        Assert.Equal(ReplicaHealth.Damaged, second.Open(settings).Status.Health);
    }

    [Fact]
    public void A_replica_that_acknowledges_from_memory_and_lost_every_entry_to_a_power_cut_is_suspect_and_not_damaged()
    {
        var disk = new SimulatedDisk(1);
        var settings = new PartitionSettings { SyncsBeforeAck = false };
        var first = new Broker(disk);
        first.Open(settings).Produce(first.Batch(), AckLevel.Quorum, new RecordingProduceObserver(), 0);
        first.Flushes.FlushAll();
        first.Distrust();
        disk.Crash(CrashMode.LosingAllUnsynced);

        // A sole voter fsyncs its first entry, but a follower can lose that too.
        const int segmentHeaderBytes = 128;
        var folder = disk.ListDirectories("").Single(d => d.StartsWith("orders-0.", StringComparison.Ordinal));
        using (var file = disk.Open($"{folder}/00000000000000000001.log", DiskOpenMode.ReadWrite))
            file.SetLength(segmentHeaderBytes);

        using var second = new Broker(disk);

        Assert.Equal(ReplicaHealth.Healthy, second.Open(settings).Status.Health);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_stop_counts_as_clean_only_when_the_disk_took_everything(bool isFull)
    {
        var disk = new SimulatedDisk(1);
        var broker = new Broker(disk);
        var partition = broker.Open(new PartitionSettings { SyncsBeforeAck = false });
        partition.Produce(broker.Batch(), AckLevel.Quorum, new RecordingProduceObserver(), 0);
        broker.Flushes.FlushAll();
        if (isFull)
            disk.CapacityBytes = disk.UsedBytes;
        partition.Produce(broker.Batch(valueBytes: 5000), AckLevel.Quorum, new RecordingProduceObserver(), 0);

        broker.Host.Stop();

        Assert.Equal(!isFull, broker.Host.IsStoppedDurably);
    }

    [Fact]
    public void Records_acknowledged_from_memory_are_fsynced_before_the_topic_switches_to_fsync_mode()
    {
        var disk = new SimulatedDisk(1);
        var first = new Broker(disk);
        var partition = first.Open(new PartitionSettings { SyncsBeforeAck = false });
        partition.Produce(first.Batch(), AckLevel.Quorum, new RecordingProduceObserver(), 0);
        first.Flushes.FlushAll();
        Assert.Equal(1, partition.Status.HighWatermark.Value);
        Assert.True(IsOnRecordAsMemory(disk));

        partition.Configure(new PartitionSettings());
        Assert.True(first.Flushes.FlushOne());
        Assert.True(IsOnRecordAsMemory(disk));
        first.Flushes.FlushAll();
        Assert.False(IsOnRecordAsMemory(disk));
        disk.Crash(CrashMode.LosingAllUnsynced);

        using var second = new Broker(disk);
        Assert.Equal(1, second.Open().Status.HighWatermark.Value);
    }

    [Fact]
    public void Nothing_is_acknowledged_from_memory_before_memory_mode_is_persisted()
    {
        var disk = new SimulatedDisk(1);
        var first = new Broker(disk);
        var partition = first.Open();
        var responses = new RecordingProduceObserver();
        partition.Produce(first.Batch(), AckLevel.Quorum, responses, 0);

        partition.Configure(new PartitionSettings { SyncsBeforeAck = false });
        while (!responses.Has(0))
            first.Flushes.FlushOne();
        Assert.False(IsOnRecordAsMemory(disk));
        disk.Crash(CrashMode.LosingAllUnsynced);

        using var second = new Broker(disk);
        Assert.Equal(1, second.Open().Status.HighWatermark.Value);
    }

    [Fact]
    public void A_replica_that_was_made_and_never_written_to_starts_as_new()
    {
        var disk = new MemoryDisk();
        using (var first = new Broker(disk))
        {
            first.Open(elect: false);
            Assert.True(first.Flushes.FlushOne());
        }

        using var second = new Broker(disk);
        Assert.True(second.Open().Status.CanServe);
    }

    [Fact]
    public void The_longest_topic_name_gives_a_valid_folder_name()
    {
        using var broker = new Broker(new MemoryDisk());
        var name = new TopicPartition(new string('t', 249), 12345);

        broker.OpenAs(name);

        Assert.All(broker.Disk.ListDirectories(""), d => Assert.InRange(d.Length, 1, 255));
        Assert.True(broker.Host.TryGet(name, out var partition) && partition.Status.CanServe);
    }

    [Fact]
    public async Task A_trimmed_start_survives_a_restart_and_its_segments_go()
    {
        var disk = new MemoryDisk();
        var first = new Broker(disk);
        var partition = first.Open(TinySegments);
        for (var i = 0; i < 60; i++)
            partition.Produce(first.Batch(), AckLevel.Quorum, new RecordingProduceObserver(), i);
        first.Flushes.FlushAll();
        var segmentsBefore = partition.SegmentCount;

        var trim = partition.TrimAsync(new Offset(45));
        first.Flushes.FlushAll();
        var outcome = await trim;
        first.Flushes.FlushAll();

        Assert.Equal((ReadStatus.Ok, 45L), (outcome.Status, outcome.LogStartOffset.Value));
        Assert.True(partition.SegmentCount < segmentsBefore);
        Assert.Equal(ReadStatus.OffsetOutOfRange, partition.Read(new Offset(44), 1, true, false).Status);
        first.Stop();

        using var second = new Broker(disk);
        partition = second.Open(TinySegments);
        Assert.Equal((45L, 60L), (partition.Status.LogStartOffset.Value, partition.Status.HighWatermark.Value));
        Assert.Equal(Enumerable.Range(45, 15).Select(i => (long)i), Broker.ReadAll(partition));
    }

    [Fact]
    public async Task Trimming_above_the_high_watermark_is_out_of_range()
    {
        using var broker = new Broker(new MemoryDisk());
        var partition = broker.Open();

        var outcome = await partition.TrimAsync(new Offset(1));

        Assert.Equal(ReadStatus.OffsetOutOfRange, outcome.Status);
    }

    [Fact]
    public void Retention_by_size_keeps_whole_segments_up_to_the_bound_and_the_active_one()
    {
        using var broker = new Broker(new MemoryDisk());
        var partition = broker.Open(TinySegments with { RetentionBytes = 6000, RetentionMs = -1 });
        for (var i = 0; i < 100; i++)
            partition.Produce(broker.Batch(), AckLevel.Quorum, new RecordingProduceObserver(), i);
        broker.Flushes.FlushAll();

        _ = broker.Host.EnforceRetentionAsync();
        broker.Flushes.FlushAll();

        Assert.InRange(partition.SizeInBytes, 4000, 8100);
        Assert.True(partition.Status.LogStartOffset.Value > 0);
        Assert.Equal(100, partition.Status.HighWatermark.Value);
    }

    [Fact]
    public void Retention_by_age_spares_young_records_and_does_nothing_while_the_clock_cannot_be_trusted()
    {
        using var broker = new Broker(
            new MemoryDisk(),
            new ReplicationOptions { RetentionInterval = TimeSpan.FromDays(10_000) }
        );
        var partition = broker.Open(TinySegments with { RetentionMs = 60_000 });
        var now = broker.Time.GetUtcNow().ToUnixTimeMilliseconds();
        for (var i = 0; i < 50; i++)
            partition.Produce(
                broker.Batch(timestampMs: now - 120_000),
                AckLevel.Quorum,
                new RecordingProduceObserver(),
                i
            );
        for (var i = 50; i < 100; i++)
            partition.Produce(broker.Batch(timestampMs: now), AckLevel.Quorum, new RecordingProduceObserver(), i);
        broker.Flushes.FlushAll();

        _ = broker.Host.EnforceRetentionAsync();
        broker.Flushes.FlushAll();
        Assert.InRange(partition.Status.LogStartOffset.Value, 30, 50);

        var start = partition.Status.LogStartOffset;
        broker.Clock.WallOffset = TimeSpan.FromDays(3650);
        broker.Time.Advance(TimeSpan.FromSeconds(2));
        _ = broker.Host.EnforceRetentionAsync();
        broker.Flushes.FlushAll();
        Assert.Equal(start, partition.Status.LogStartOffset);
    }

    [Fact]
    public void Retention_by_age_empties_a_log_in_which_everything_is_too_old()
    {
        using var broker = new Broker(new MemoryDisk(), Broker.ForWeeks);
        var partition = broker.Open(new PartitionSettings { RetentionMs = 60_000 });
        var now = broker.Time.GetUtcNow().ToUnixTimeMilliseconds();
        for (var i = 0; i < 50; i++)
            partition.Produce(
                broker.Batch(timestampMs: now - 120_000),
                AckLevel.Quorum,
                new RecordingProduceObserver(),
                i
            );
        broker.Flushes.FlushAll();
        var full = partition.SizeInBytes;

        for (var i = 0; i < 3; i++)
        {
            _ = broker.Host.EnforceRetentionAsync();
            broker.Flushes.FlushAll();
            Assert.Equal((50, 50), (partition.Status.LogStartOffset.Value, partition.Status.HighWatermark.Value));
            Assert.InRange(partition.SizeInBytes, 0, full / 10);
            Assert.Equal(1, partition.SegmentCount);
        }

        partition.Produce(broker.Batch(timestampMs: now), AckLevel.Quorum, new RecordingProduceObserver(), 50);
        broker.Flushes.FlushAll();
        _ = broker.Host.EnforceRetentionAsync();
        broker.Flushes.FlushAll();
        Assert.Equal((50, 51), (partition.Status.LogStartOffset.Value, partition.Status.HighWatermark.Value));

        // The segment with only the trim entry is past its maximum age. The next batch rolls a new segment, and
        // retention still deletes that batch.
        broker.Time.Advance(TimeSpan.FromDays(30));
        partition.Produce(broker.Batch(timestampMs: now), AckLevel.Quorum, new RecordingProduceObserver(), 51);
        broker.Flushes.FlushAll();
        _ = broker.Host.EnforceRetentionAsync();
        broker.Flushes.FlushAll();
        Assert.Equal((52, 52), (partition.Status.LogStartOffset.Value, partition.Status.HighWatermark.Value));
    }

    [Fact]
    public void A_start_after_a_clean_stop_reads_no_records()
    {
        var disk = new MemoryDisk();
        var options = new ReplicationOptions { StateIntervalBytes = 64_000 };
        var first = new Broker(disk, options);
        var partition = first.Open();
        for (var i = 0; i < 22; i++)
            partition.Produce(
                first.Batch(producerId: 7, epoch: 0, sequence: i),
                AckLevel.Quorum,
                new RecordingProduceObserver(),
                i
            );
        first.Flushes.FlushAll();
        first.Stop();

        // Reads still verify the CRC.
        var folder = disk.ListDirectories("")
            .Single(static name => name.StartsWith("orders-0.", StringComparison.Ordinal));
        using (var file = disk.Open($"{folder}/00000000000000000001.log", DiskOpenMode.ReadWrite))
            file.Write(new byte[8], 128 + 64 + 64 + 70);
        using var second = new Broker(disk, options);
        var again = second.Open();
        Assert.Equal(ReplicaHealth.Healthy, again.Status.Health);
        var responses = new RecordingProduceObserver();
        again.Produce(second.Batch(producerId: 7, epoch: 0, sequence: 21), AckLevel.Quorum, responses, 0);
        again.Produce(second.Batch(producerId: 7, epoch: 0, sequence: 22), AckLevel.Quorum, responses, 1);
        second.Flushes.FlushAll();

        Assert.Equal(
            (true, 21, 22),
            (responses[0].IsDuplicate, responses[0].BaseOffset.Value, responses[1].BaseOffset.Value)
        );
    }

    [Fact]
    public void Records_are_found_by_time_in_memory_and_on_disk()
    {
        var disk = new MemoryDisk();
        var first = new Broker(disk);
        var partition = first.Open(TinySegments);
        for (var i = 0; i < 50; i++)
            partition.Produce(
                first.Batch(records: 2, timestampMs: 1000 + (10 * i)),
                AckLevel.Quorum,
                new RecordingProduceObserver(),
                i
            );
        first.Flushes.FlushAll();
        AssertFinds(partition);
        first.Stop();

        using var second = new Broker(disk);
        AssertFinds(second.Open(TinySegments));
    }

    [Fact]
    public void The_latest_timestamp_is_found_without_reading_the_log_also_while_later_records_are_not_committed()
    {
        var disk = new SimulatedDisk(1);
        using var broker = new Broker(disk);
        var partition = broker.Open();
        for (var i = 0; i < 600; i++)
            partition.Produce(
                broker.Batch(valueBytes: 32 << 10, timestampMs: 1000 + (10 * i)),
                AckLevel.Quorum,
                new RecordingProduceObserver(),
                i
            );
        broker.Flushes.FlushAll();

        disk.Inject(new SimulatedFault(DiskOperation.Read, ".log", Skip: 100, Times: int.MaxValue));
        Assert.Equal((599L, 6990L), Found(partition.FindMaxTimestamp(partition.Status.HighWatermark)));
        partition.Produce(broker.Batch(timestampMs: 9000), AckLevel.Quorum, new RecordingProduceObserver(), 600);
        Assert.Equal((599L, 6990L), Found(partition.FindMaxTimestamp(partition.Status.HighWatermark)));
    }

    [Fact]
    public void The_latest_timestamp_lookup_returns_the_first_readable_record_on_a_tie()
    {
        using var broker = new Broker(new MemoryDisk());
        var partition = broker.Open();
        Assert.Null(partition.FindMaxTimestamp(partition.Status.HighWatermark));
        long[] times = [long.MaxValue, 50, 70, 70, 60, -1];
        for (var i = 0; i < times.Length; i++)
            partition.Produce(broker.Batch(timestampMs: times[i]), AckLevel.Quorum, new RecordingProduceObserver(), i);
        broker.Flushes.FlushAll();

        Assert.Equal((0L, long.MaxValue), Found(partition.FindMaxTimestamp(partition.Status.HighWatermark)));
        _ = partition.TrimAsync(new Offset(1));
        broker.Flushes.FlushAll();
        Assert.Equal((2L, 70L), Found(partition.FindMaxTimestamp(partition.Status.HighWatermark)));
        Assert.Equal((1L, 50L), Found(partition.FindMaxTimestamp(new Offset(2))));
        _ = partition.TrimAsync(new Offset(5));
        broker.Flushes.FlushAll();
        Assert.Equal((5L, -1L), Found(partition.FindMaxTimestamp(partition.Status.HighWatermark)));
    }

    [Fact]
    public void The_latest_timestamp_ignores_the_trimmed_part_of_a_batch()
    {
        using var broker = new Broker(new MemoryDisk());
        var partition = broker.Open();
        partition.Produce(
            broker.Batch(records: 3, timestampMs: 90, stepMs: -10),
            AckLevel.Quorum,
            new RecordingProduceObserver(),
            0
        );
        broker.Flushes.FlushAll();

        _ = partition.TrimAsync(new Offset(1));
        broker.Flushes.FlushAll();

        Assert.Equal((1L, 80L), Found(partition.FindMaxTimestamp(partition.Status.HighWatermark)));
    }

    private static bool IsOnRecordAsMemory(SimulatedDisk disk)
    {
        var crashed = disk.Clone();
        crashed.Crash(CrashMode.LosingAllUnsynced);
        using var after = new Broker(crashed);
        return after.IsOnRecordAsMemory;
    }

    private static void AssertFinds(Partition partition)
    {
        Assert.Equal((0L, 1000L), Found(partition.FindByTimestamp(0)));
        Assert.Equal((41L, 1201L), Found(partition.FindByTimestamp(1201)));
        Assert.Equal((42L, 1210L), Found(partition.FindByTimestamp(1202)));
        Assert.Null(partition.FindByTimestamp(1492));
        Assert.Equal((99L, 1491L), Found(partition.FindMaxTimestamp(partition.Status.HighWatermark)));
    }

    private static (long Offset, long Timestamp) Found(TimestampLookup? lookup) =>
        (lookup!.Value.Offset.Value, lookup.Value.TimestampMs);
}
