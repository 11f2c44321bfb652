using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using RaftLog.PeerProtocol;
using RaftLog.Raft;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Writing;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Caching;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Tests;

/// <summary>
/// Deleting a topic with many partitions does not block on disk I/O, and a crash during deletion leaks no files
/// permanently.
/// </summary>
public sealed class DeletionTests
{
    private const int Partitions = 100;

    private static readonly Guid Topic = new("11111111-2222-3333-4444-555555555555");

    private static IEnumerable<(RaftGroupId Id, TopicPartition Name)> All =>
        Enumerable
            .Range(0, Partitions)
            .Select(static p => (new RaftGroupId(Topic, p), new TopicPartition("orders", p)));

    [Fact]
    public void Deleted_partitions_disappear_immediately_and_their_files_are_removed_gradually()
    {
        var disk = new MemoryDisk();
        using var run = new Run(disk);
        run.Open();

        run.Host.DeletePartitions(All);

        Assert.All(All, partition => Assert.False(run.Host.TryGet(partition.Id, out _)));
        Assert.Equal(Partitions, Folders(disk));
        Assert.Equal(Partitions, run.Host.PendingDeletionCount);
        run.Io.RunOne();
        Assert.InRange(Folders(disk), 1, Partitions - 1);
        run.Io.RunAll();
        Assert.Equal((0, 0), (Folders(disk), run.Host.PendingDeletionCount));
        Assert.Empty(run.Host.ListReplicas());
        Assert.Empty(disk.ListDirectories("trash"));
    }

    [Fact]
    public void A_topic_can_be_recreated_while_its_deletion_is_in_progress()
    {
        var disk = new MemoryDisk();
        using var run = new Run(disk);
        run.Open();
        run.Host.DeletePartitions(All);

        var id = new RaftGroupId(new Guid("99999999-2222-3333-4444-555555555555"), 0);
        run.Open(id, new TopicPartition("orders", 0));
        run.Io.RunAll();

        Assert.True(run.Host.TryGet(new TopicPartition("orders", 0), out var open));
        Assert.Equal((id, 1), (open.Id, Folders(disk)));
        Assert.Equal([id], run.Host.ListReplicas());
    }

    [Fact]
    public void A_deletion_interrupted_by_a_crash_completes_on_retry()
    {
        var disk = new MemoryDisk();
        using (var run = new Run(disk))
        {
            run.Open();
            run.Host.DeletePartitions(All);
            run.Io.RunOne();
        }

        Assert.NotEqual(0, Folders(disk));
        using var again = new Run(disk);
        again.Host.DeletePartitions(All);
        again.Io.RunAll();

        Assert.Equal(0, Folders(disk));
        Assert.Empty(again.Host.ListReplicas());
    }

    [Fact]
    public void Partition_state_is_prepared_for_saving_on_close_but_not_on_deletion()
    {
        using var deleted = new Broker(new MemoryDisk());
        using var closed = new Broker(new MemoryDisk());
        var partitions = new[] { deleted, closed }
            .Select(static broker =>
            {
                var partition = broker.Open();
                partition.Produce(
                    broker.Batch(valueBytes: 4 << 20),
                    AckLevel.Leader,
                    new RecordingProduceObserver(),
                    0
                );
                broker.Flushes.FlushAll();
                return partition;
            })
            .ToList();

        deleted.Host.DeletePartition(Broker.Group);
        closed.Host.Stop();

        Assert.Null(partitions[0].Replica.LastState);
        Assert.NotNull(partitions[1].Replica.LastState);
    }

    [Theory]
    [InlineData(DiskOperation.Rename, "orders-5.", int.MaxValue, 1)]
    [InlineData(DiskOperation.SyncDirectory, "trash", 1, 0)]
    public void A_failed_deletion_blocks_no_other_and_completes_when_the_disk_recovers(
        DiskOperation operation,
        string path,
        int times,
        int left
    )
    {
        var disk = new SimulatedDisk(1);
        using (var run = new Run(disk))
        {
            run.Open();
            disk.Inject(new SimulatedFault(operation, path, Times: times));

            run.Host.DeletePartitions(All);
            run.Io.RunAll();
            Assert.Equal(
                (left, left, left),
                (Folders(disk), run.Host.PendingDeletionCount, run.Host.ListReplicas().Count())
            );

            disk.HealFaults();
            run.Time.Advance(new ReplicationOptions().MaintenanceInterval);
            run.Io.RunAll();
            Assert.Equal((0, 0), (Folders(disk), run.Host.PendingDeletionCount));
            Assert.Empty(run.Host.ListReplicas());
        }

        disk.Crash(CrashMode.LosingAllUnsynced);
        Assert.Equal(0, Folders(disk));
    }

    [Fact]
    public void A_folder_that_cannot_be_purged_blocks_no_other_and_is_purged_when_the_disk_recovers()
    {
        var disk = new SimulatedDisk(1);
        using var run = new Run(disk);
        run.Open();
        disk.Inject(new SimulatedFault(DiskOperation.Delete, "trash/orders-0.", Times: int.MaxValue));

        run.Host.DeletePartitions(All);
        run.Io.RunAll();
        Assert.Single(disk.ListDirectories("trash"));

        disk.HealFaults();
        run.Time.Advance(new ReplicationOptions().MaintenanceInterval);
        run.Io.RunAll();
        Assert.Empty(disk.ListDirectories("trash"));
    }

    private static int Folders(IDisk disk) =>
        disk.ListDirectories("").Count(static name => name.StartsWith("orders-", StringComparison.Ordinal));

    /// <summary>Holds jobs until the test runs them.</summary>
    private sealed class HeldJobs : IIoScheduler
    {
        private readonly Queue<IIoJob> _jobs = new();

        public bool TryRun(IIoJob job)
        {
            _jobs.Enqueue(job);
            return true;
        }

        internal void RunOne() => _jobs.Dequeue().Run();

        internal void RunAll()
        {
            while (_jobs.TryDequeue(out var job))
                job.Run();
        }
    }

    /// <summary>One broker process. It ends as if killed, without flushing.</summary>
    private sealed class Run : IDisposable
    {
        private readonly DataDirectory _directory;
        private readonly StateJournal _journal;
        private readonly ManualFlushScheduler _flushes = new();

        internal Run(IDisk disk)
        {
            _directory = DataDirectory.Open(
                disk,
                new DataDirectoryOptions
                {
                    Location = "test",
                    NodeId = new NodeId(1),
                    BootId = "boot",
                    CreatedBy = "test",
                }
            );
            _journal = StateJournal.Open(_directory, _flushes);
            Host = new ReplicationHost(
                new ReplicationEnvironment
                {
                    Directory = _directory,
                    Journal = _journal,
                    Flusher = _flushes,
                    Io = Io,
                    Payloads = new PayloadPool(poisonOnReturn: true),
                    TailBudget = new TailCacheBudget(1 << 20),
                    Transport = new NoPeers(),
                    Random = new FirstChoice(),
                    Time = Time,
                    Loggers = NullLoggerFactory.Instance,
                }
            );
        }

        internal ReplicationHost Host { get; }

        internal HeldJobs Io { get; } = new();

        internal FakeTimeProvider Time { get; } = new();

        internal void Open()
        {
            foreach (var (id, name) in All)
                Open(id, name);
        }

        internal void Open(RaftGroupId id, TopicPartition name)
        {
            Host.OpenPartition(id, name, [new Member(new NodeId(1), _directory.NodeUuid)], new PartitionSettings());
            _flushes.FlushAll();
        }

        public void Dispose()
        {
            Host.Dispose();
            _flushes.FlushAll();
            _journal.Dispose();
            _directory.Dispose();
        }
    }

    private sealed class FirstChoice : IRandom
    {
        public int Next(int exclusiveMax) => 0;
    }
}
