using RaftLog.Replication.Partitions;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Writing;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;

namespace RaftLog.Replication.Tests;

public sealed class FullDiskTests
{
    private const int ReserveBytes = 512 << 10;
    private const int BatchBytes = 100_000;

    private readonly SimulatedDisk _disk = new(1) { CapacityBytes = 4 << 20 };

    [Fact]
    public async Task Records_in_flight_and_a_trim_commit_on_a_full_disk()
    {
        using var broker = new Broker(_disk);
        var partition = await FillAsync(broker);
        Assert.Equal((ReplicaHealth.Healthy, DiskFailure.Full), (partition.Status.Health, partition.StorageShortage));

        await AssertTrimFreesTheDiskAsync(broker, partition);

        Assert.Equal(ReserveBytes, broker.Reserve.Bytes);
    }

    [Fact]
    public async Task A_file_system_that_reports_no_size_is_not_full()
    {
        using var broker = new Broker(new SimulatedDisk(1) { ReportsNoSize = true });
        var partition = broker.Open();
        await broker.Host.RunMaintenanceAsync();

        for (var i = 0; i < 3; i++)
            Assert.Equal(ProduceStatus.Ok, Produce(broker, partition));
    }

    [Fact]
    public async Task Retention_frees_a_log_whose_unwritten_records_exceed_their_half_of_the_reserve()
    {
        using var broker = new Broker(_disk);
        var partition = await FillAsync(broker, lastBatchBytes: 3 * BatchBytes);
        Assert.Equal((ReplicaHealth.DiskFull, ReserveBytes), (partition.Status.Health, broker.Reserve.Bytes));

        // The first sweep trims the committed records, and thereby commits the others.
        for (var sweep = 0; sweep < 2; sweep++)
        {
            _ = broker.Host.EnforceRetentionAsync();
            broker.Flushes.FlushAll();
        }

        Assert.InRange(_disk.GetSpace().Free, 10 * BatchBytes, long.MaxValue);
    }

    [Fact]
    public async Task A_trim_commits_after_a_restart_on_a_full_disk()
    {
        using (var before = new Broker(_disk))
            await FillAsync(before);
        _disk.Crash(CrashMode.KeepingAll);
        _disk.CapacityBytes = _disk.UsedBytes;

        using var broker = new Broker(_disk);

        await AssertTrimFreesTheDiskAsync(broker, broker.Open());
    }

    [Fact]
    public async Task Stalled_writes_resume_with_less_free_space_than_produces_need()
    {
        using var broker = new Broker(_disk);
        var partition = broker.Open();
        for (var i = 0; i < 30; i++)
            Produce(broker, partition);
        _disk.Inject(new SimulatedFault(DiskOperation.Write, Times: int.MaxValue) { Failure = DiskFailure.Full });
        Produce(broker, partition, bytes: 10);
        Assert.Equal(ReplicaHealth.DiskFull, partition.Status.Health);
        _disk.HealFaults();
        _disk.CapacityBytes = _disk.UsedBytes + BatchBytes;

        await broker.Host.RunMaintenanceAsync();
        broker.Flushes.FlushAll();

        Assert.Equal((ReplicaHealth.Healthy, DiskFailure.Full), (partition.Status.Health, partition.StorageShortage));
    }

    [Fact]
    public async Task A_burst_between_two_polls_stops_before_the_disk_is_full()
    {
        using var broker = new Broker(_disk);
        var partition = broker.Open();
        await broker.Host.RunMaintenanceAsync();

        ProduceUntilRejected(broker, partition);

        Assert.Equal((ReplicaHealth.Healthy, DiskFailure.Full), (partition.Status.Health, partition.StorageShortage));
    }

    [Fact]
    public async Task Dead_letters_may_use_half_of_the_free_space_that_produces_must_leave()
    {
        const int LetterBytes = 5000;
        const int PreallocatedBytes = 64 << 10;
        using var broker = new Broker(_disk);
        var partition = broker.Open();
        for (var i = 0; i < 30; i++)
            Produce(broker, partition);
        await broker.Host.RunMaintenanceAsync();
        var minimum = _disk.GetSpace().Total / 20;

        Assert.InRange(await FillUpAsync(hasDeadLetters: false), minimum - (4 * LetterBytes), minimum);
        Assert.InRange(await FillUpAsync(hasDeadLetters: true), (minimum / 2) - PreallocatedBytes, minimum * 6 / 10);
        Assert.Equal(ReplicaHealth.Healthy, partition.Status.Health);

        async Task<long> FillUpAsync(bool hasDeadLetters)
        {
            while (Produce(broker, partition, LetterBytes, hasDeadLetters) == ProduceStatus.Ok)
                await broker.Host.RunMaintenanceAsync();
            return _disk.GetSpace().Free;
        }
    }

    [Fact]
    public void A_lack_of_descriptors_is_not_reported_as_a_full_disk()
    {
        using var broker = new Broker(_disk);
        var partition = broker.Open(new PartitionSettings { SegmentBytes = 2 * BatchBytes });
        _disk.Inject(new SimulatedFault(DiskOperation.Open, Times: int.MaxValue) { Failure = DiskFailure.Resources });

        ProduceUntilRejected(broker, partition);

        Assert.Equal(DiskFailure.Resources, partition.StorageShortage);
    }

    /// <summary>Writes some records, and then lets another process take all free space.</summary>
    private async Task<Partition> FillAsync(Broker broker, int lastBatchBytes = BatchBytes)
    {
        var partition = broker.Open(new PartitionSettings { RetentionMs = 1000 });
        broker.Reserve.TargetBytes = ReserveBytes;
        await broker.Host.RunMaintenanceAsync();
        for (var i = 0; i < 10; i++)
            Assert.Equal(ProduceStatus.Ok, Produce(broker, partition));
        _disk.CapacityBytes = _disk.UsedBytes;
        Produce(broker, partition, lastBatchBytes);
        ProduceUntilRejected(broker, partition);
        return partition;
    }

    private async Task AssertTrimFreesTheDiskAsync(Broker broker, Partition partition)
    {
        var trim = partition.TrimAsync(new Offset(-1));
        broker.Flushes.FlushAll();

        Assert.True(trim.IsCompleted);
        Assert.Equal(ReadStatus.Ok, (await trim).Status);
        await broker.Host.RunMaintenanceAsync();
        Assert.True(_disk.GetSpace().Free > 5 * BatchBytes, $"{_disk.GetSpace().Free} bytes are free");
        Assert.Equal(ProduceStatus.Ok, Produce(broker, partition));
    }

    private static void ProduceUntilRejected(Broker broker, Partition partition) =>
        Assert.Equal(
            ProduceStatus.StorageError,
            Enumerable.Range(0, 100).Select(_ => Produce(broker, partition)).First(status => status != ProduceStatus.Ok)
        );

    private static ProduceStatus Produce(
        Broker broker,
        Partition partition,
        int bytes = BatchBytes,
        bool hasDeadLetters = false
    )
    {
        var responses = new RecordingProduceObserver();
        var batch = broker.Batch(valueBytes: bytes) with { HasDeadLetters = hasDeadLetters };
        partition.Produce(batch, AckLevel.Quorum, responses, 0);
        broker.Flushes.FlushAll();
        return responses[0].Status;
    }
}
