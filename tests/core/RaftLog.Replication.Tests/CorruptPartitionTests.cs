using RaftLog.Replication.Partitions;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Tests.Replicas.Repair;
using RaftLog.Replication.Writing;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Tests;

/// <summary>
/// A single-replica partition with a corrupt log. There is no other copy, so all intact data stays available.
/// </summary>
public sealed class CorruptPartitionTests
{
    private static readonly PartitionSettings TinySegments = new() { SegmentBytes = 2048 };

    [Fact]
    public void A_partition_with_an_old_corrupt_batch_stays_readable_and_writable_across_restarts()
    {
        var disk = new MemoryDisk();
        Fill(disk, 60);
        Flip(disk, segment: 1, position: 128 + 64 + 80);

        for (var starts = 0; starts < 3; starts++)
        {
            using var broker = new Broker(disk);
            var partition = broker.Open(TinySegments);
            var responses = new RecordingProduceObserver();
            partition.Produce(broker.Batch(), AckLevel.Quorum, responses, 0);
            broker.Flushes.FlushAll();

            Assert.Equal((ProduceStatus.Ok, 60L + starts), (responses[0].Status, responses[0].BaseOffset.Value));
            var lost = Assert.Single(Unreadable(partition));
            Assert.Equal(ReplicaHealth.Healthy, partition.Status.Health);
            Assert.Equal(lost, partition.Corruption!.Offset.Value);
            broker.Stop();
        }
    }

    [Fact]
    public void One_bad_bit_in_what_a_start_after_a_kill_has_to_read_closes_nothing()
    {
        var disk = new SimulatedDisk(1);
        var killed = new Broker(disk);
        killed.Open();
        Fill(killed, 60);
        disk.Crash(CrashMode.KeepingAll);
        disk.FlipBit($"{FolderOf(disk)}/00000000000000000001.log", 1000, bit: 2);

        using var broker = new Broker(disk);
        var partition = broker.Open();
        Assert.Equal(ReplicaHealth.Healthy, partition.Status.Health);
        Assert.Single(Unreadable(partition));
        Fill(broker, 1);
        Assert.Equal(61, partition.Status.HighWatermark.Value);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Producer_state_is_rebuilt_from_the_intact_batches(bool isClean)
    {
        var disk = new MemoryDisk();
        Fill(disk, 60, isClean);
        Flip(disk, segment: -1, position: 128 + 64 + 80);

        using var broker = new Broker(disk);
        var partition = broker.Open(TinySegments);
        var responses = new RecordingProduceObserver();
        partition.Produce(broker.Batch(1, producerId: 7, epoch: 0, sequence: 59), AckLevel.Quorum, responses, 0);
        partition.Produce(broker.Batch(1, producerId: 7, epoch: 0, sequence: 60), AckLevel.Quorum, responses, 1);
        broker.Flushes.FlushAll();

        Assert.Equal((ProduceStatus.Ok, 59L), (responses[0].Status, responses[0].BaseOffset.Value));
        Assert.Equal((ProduceStatus.Ok, 60L), (responses[1].Status, responses[1].BaseOffset.Value));
        Assert.Single(Unreadable(partition));
    }

    [Fact]
    public void Retention_frees_the_log_of_its_corruption()
    {
        var disk = new MemoryDisk();
        Fill(disk, 60);
        Flip(disk, segment: 1, position: 128 + 64 + 80);
        using var broker = new Broker(disk);
        var partition = broker.Open(TinySegments with { RetentionBytes = 6000, RetentionMs = -1 });
        Assert.Single(Unreadable(partition));

        _ = broker.Host.EnforceRetentionAsync();
        broker.Flushes.FlushAll();

        Assert.True(partition.Status.LogStartOffset.Value > 20);
        Assert.Empty(Unreadable(partition));
        partition.Produce(broker.Batch(), AckLevel.Quorum, new RecordingProduceObserver(), 0);
        broker.Flushes.FlushAll();
        Assert.Null(partition.Corruption);
    }

    [Fact]
    public void A_look_up_by_time_finds_the_next_record_that_can_be_read()
    {
        var disk = new MemoryDisk();
        Fill(disk, 60);
        Flip(disk, segment: 1, position: 128 + 64 + 80);
        using var broker = new Broker(disk);
        var partition = broker.Open(TinySegments);
        var lost = Assert.Single(Unreadable(partition));

        Assert.Equal(lost + 1, partition.FindByTimestamp(1000 + lost)!.Value.Offset.Value);
        Assert.Equal(59, partition.FindMaxTimestamp(partition.Status.HighWatermark)!.Value.Offset.Value);
    }

    [Theory]
    [InlineData(DiskOperation.Open)]
    [InlineData(DiskOperation.Read)]
    public void An_unreadable_segment_is_reported_until_the_error_passes_and_is_never_skipped(DiskOperation operation)
    {
        var disk = new SimulatedDisk(1);
        using var broker = new Broker(disk);
        var partition = broker.Open(TinySegments);
        Fill(broker, 60);
        disk.Inject(new SimulatedFault(operation, "00000000000000000001.log", Times: int.MaxValue));

        Assert.True(
            Xunit.Record.Exception(() => partition.FindByTimestamp(1000))
                is StorageFailedException
                    or LogCorruptException
        );
        Assert.NotNull(partition.Corruption);
        Assert.Equal(ReadStatus.StorageError, partition.ReadFromDisk(Offset.Zero, 1, true, false).Status);

        disk.HealFaults();
        broker.Time.Advance(TimeSpan.FromSeconds(2));
        Assert.Null(partition.Corruption);
        Assert.Empty(Unreadable(partition));
    }

    [Fact]
    public void A_read_error_does_not_replace_the_index_files()
    {
        const string First = "00000000000000000001";
        var disk = new SimulatedDisk(1);
        using var broker = new Broker(disk);
        var partition = broker.Open(TinySegments);
        Fill(broker, 60);
        var path = $"{FolderOf(disk)}/{First}.index";
        var before = Corruption.ReadAll(disk, path);

        disk.Inject(new SimulatedFault(DiskOperation.Read, First, Times: int.MaxValue));
        partition.ReadFromDisk(Offset.Zero, 1, atLeastOne: true, onlyStable: false);
        disk.HealFaults();
        Fill(broker, 1);

        Assert.Equal(before, Corruption.ReadAll(disk, path));
        Assert.Empty(Unreadable(partition));
    }

    [Fact]
    public void Index_files_that_cannot_be_opened_hide_no_record()
    {
        var disk = new SimulatedDisk(1);
        using var broker = new Broker(disk);
        var partition = broker.Open(TinySegments);
        Fill(broker, 60);
        disk.Inject(
            new SimulatedFault(DiskOperation.Open, "index", Times: int.MaxValue) { Failure = DiskFailure.Access }
        );

        Assert.Equal(30, partition.FindByTimestamp(1030)!.Value.Offset.Value);
        Assert.Empty(Unreadable(partition));
        Assert.Null(partition.Corruption);
    }

    private static void Fill(MemoryDisk disk, int batches, bool isClean = true)
    {
        var broker = new Broker(disk);
        broker.Open(TinySegments);
        Fill(broker, batches);
        if (isClean)
            broker.Stop();
        else
            broker.Dispose();
    }

    private static void Fill(Broker broker, int batches)
    {
        var partition = Assert.Single(broker.Host.Partitions);
        for (var i = 0; i < batches; i++)
        {
            var sequence = (int)partition.Status.LogEndOffset.Value;
            partition.Produce(
                broker.Batch(1, producerId: 7, epoch: 0, sequence, timestampMs: 1000 + sequence),
                AckLevel.Quorum,
                new RecordingProduceObserver(),
                0
            );
            broker.Flushes.FlushAll();
        }
    }

    /// <summary>Returns the offsets whose reads fail. All others are readable.</summary>
    private static List<long> Unreadable(Partition partition)
    {
        var rejected = new List<long>();
        for (var offset = partition.Status.LogStartOffset; offset < partition.Status.HighWatermark; offset += 1)
        {
            var read = partition.ReadFromDisk(offset, 1, atLeastOne: true, onlyStable: false);
            using var batches = read.Batches;
            if (read.Status == ReadStatus.Ok)
            {
                Assert.Equal(offset, batches!.FirstOffset);
                continue;
            }

            Assert.Equal((ReadStatus.Corrupt, offset + 1), (read.Status, read.CorruptRangeEnd));
            rejected.Add(offset.Value);
        }

        return rejected;
    }

    private static string FolderOf(IDisk disk) =>
        disk.ListDirectories("").Single(static name => name.StartsWith("orders-0.", StringComparison.Ordinal));

    private static void Flip(MemoryDisk disk, int segment, long position)
    {
        var folder = FolderOf(disk);
        var logs = disk.ListFiles(folder)
            .Where(static name => name.EndsWith(".log", StringComparison.Ordinal))
            .ToList();
        using var file = disk.Open(
            $"{folder}/{logs[segment < 0 ? logs.Count + segment : segment]}",
            DiskOpenMode.ReadWrite
        );
        Span<byte> one = stackalloc byte[1];
        file.Read(one, position);
        one[0] ^= 4;
        file.Write(one, position);
    }
}
