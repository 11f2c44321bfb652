using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Settings;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Partitions;
using RaftLog.Server.CoordinatorRuntime;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Caching;
using RaftLog.Storage.Node;

namespace RaftLog.Server.Tests.CoordinatorRuntime;

/// <summary>
/// A group shard on a real partition. The test triggers flushes, and everything runs on the test's thread.
/// </summary>
internal sealed class ShardHarness : IDisposable
{
    private readonly FlushesByHand _flushes = new();
    private readonly SimulatedDisk _disk = new(seed: 1);
    private readonly DataDirectory _directory;
    private readonly StateJournal _journal;
    private readonly ReplicationHost _host;
    private readonly CoordinatorServices _services;

    internal ShardHarness()
    {
        var payloads = new PayloadPool(poisonOnReturn: true);
        _directory = DataDirectory.Open(
            _disk,
            new DataDirectoryOptions
            {
                Location = "memory",
                NodeId = new NodeId(1),
                BootId = "boot",
                CreatedBy = "test",
            }
        );
        _journal = StateJournal.Open(_directory, _flushes);
        _host = new ReplicationHost(
            new ReplicationEnvironment
            {
                Directory = _directory,
                Journal = _journal,
                Flusher = _flushes,
                Io = new InlineIoScheduler(),
                Payloads = payloads,
                TailBudget = new TailCacheBudget(1 << 20),
                Transport = new NoPeers(),
                Random = new AlwaysZero(),
                Time = Time,
                Loggers = NullLoggerFactory.Instance,
            }
        );
        Partition = _host.OpenPartition(
            new RaftGroupId(new Guid(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11), 0),
            new TopicPartition(TopicNames.ConsumerOffsets, 0),
            [new Member(new NodeId(1), _directory.NodeUuid)],
            new PartitionSettings()
        );
        _services = new CoordinatorServices
        {
            Cluster = new TestClusterMetadata(
                _directory.NodeUuid,
                StaticConfigs.Create(new Dictionary<string, string>(), out _),
                static (_, _) => { }
            ),
            Partitions = new BrokerPartitions(_host, "memory"),
            Blocking = new ThisThread(),
            Payloads = payloads,
            Deadlines = _host.Deadlines,
            Time = Time,
            Logger = NullLogger.Instance,
        };
        Shard = NewShard();
    }

    internal FakeTimeProvider Time { get; } = new();

    internal Partition Partition { get; }

    internal CoordinatorShard Shard { get; private set; }

    internal void FlushAll() => _flushes.FlushAll();

    internal void FillDisk() =>
        _disk.Inject(
            new SimulatedFault(DiskOperation.Write, ".log", Times: int.MaxValue) { Failure = DiskFailure.Full }
        );

    internal async Task FreeDiskAsync()
    {
        _disk.HealFaults();
        await _host.RunMaintenanceAsync();
        FlushAll();
    }

    /// <summary>Replaces the shard with a new shard loaded from the log.</summary>
    internal void Reload()
    {
        Shard.Detach();
        FlushAll();
        Shard = NewShard();
    }

    public void Dispose()
    {
        _host.Dispose();
        _journal.Dispose();
        _directory.Dispose();
    }

    /// <summary>Flushes only the vote, so the leader has committed nothing in its term.</summary>
    internal void BecomeLeader()
    {
        while (!Partition.Status.IsLeader)
            Assert.True(_flushes.FlushOne());
        Assert.False(Partition.Status.CanServe);
    }

    private CoordinatorShard NewShard()
    {
        var shard = new CoordinatorShard(
            _services,
            GroupCoordinator.KindOf(_services, new TestGroupObserver()),
            Partition
        );
        shard.Attach();
        return shard;
    }

    private sealed class FlushesByHand : IFlushScheduler
    {
        private readonly List<IFlushable> _due = [];

        public long FlushBytesMax => IFlushScheduler.FlushBytesLimit;

        public void Schedule(IFlushable flushable)
        {
            if (!_due.Contains(flushable))
                _due.Add(flushable);
        }

        internal bool FlushOne()
        {
            if (_due.Count == 0)
                return false;
            var flushable = _due[0];
            _due.RemoveAt(0);
            if (flushable.Flush())
                Schedule(flushable);
            return true;
        }

        internal void FlushAll()
        {
            while (FlushOne())
                continue;
        }
    }

    private sealed class AlwaysZero : IRandom
    {
        public int Next(int exclusiveMax) => 0;
    }

    private sealed class ThisThread : IBlockingThreads
    {
        public bool TryRun(IThreadPoolWorkItem work)
        {
            work.Execute();
            return true;
        }
    }
}
