using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using RaftLog.Coordination.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication;
using RaftLog.Replication.Partitions;
using RaftLog.Server.Cluster;
using RaftLog.Server.ConsumerGroups;
using RaftLog.Server.Coordinators;
using RaftLog.Server.Hosting;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Server.Tests.Coordinators;

/// <summary>
/// Whoever sends clients to a coordinator first waits until it serves, or is not to. Nothing becomes durable here before the test says so, and
/// all of it happens on the test's thread.
/// </summary>
public sealed class ShardServiceTests : IDisposable
{
    private readonly FlushesByHand _flushes = new();
    private readonly DataDirectory _directory;
    private readonly StateJournal _journal;
    private readonly ReplicationHost _host;
    private readonly Partition _partition;
    private readonly CoordinatorShard _shard;

    public ShardServiceTests()
    {
        var time = new FakeTimeProvider();
        var payloads = new PayloadPool(poisonOnReturn: true);
        _directory = DataDirectory.Open(
            new MemoryDisk(), new DataDirectoryOptions { Location = "memory", NodeId = new NodeId(1), BootId = "boot", CreatedBy = "test" });
        _journal = StateJournal.Open(_directory, _flushes);
        _host = new ReplicationHost(new ReplicationEnvironment
        {
            Directory = _directory,
            Journal = _journal,
            Flusher = _flushes,
            Io = new InlineIoScheduler(),
            Payloads = payloads,
            TailBudget = new TailCacheBudget(1 << 20),
            Transport = new NoPeers(),
            Random = new AlwaysZero(),
            Time = time,
            Loggers = NullLoggerFactory.Instance,
        });
        _partition = _host.OpenPartition(
            new RaftGroupId(new Guid(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11), 0),
            new TopicPartition(TopicNames.ConsumerOffsets, 0),
            [new Member(new NodeId(1), _directory.NodeUuid)],
            new PartitionSettings());
        var services = new CoordinatorServices
        {
            Cluster = new TestClusterMetadata(_directory.NodeUuid, StaticConfigs.Create(new Dictionary<string, string>(), out _), static (_, _) => { }),
            Partitions = new BrokerPartitions(_host, "memory"),
            Blocking = new NoThreads(),
            Payloads = payloads,
            Deadlines = _host.Deadlines,
            Time = time,
            Logger = NullLogger.Instance,
        };
        _shard = new CoordinatorShard(services, GroupCoordinator.KindOf(services, new TestGroupObserver()), _partition);
        _shard.Attach();
    }

    [Fact]
    public void A_coordinator_that_is_elected_is_waited_for_until_its_first_entry_is_committed()
    {
        BecomeLeader();

        var service = _shard.ServiceAsync();
        Assert.False(service.IsCompleted);
        _flushes.FlushAll();

        Assert.True(service.IsCompletedSuccessfully);
        Assert.Equal(ShardState.Active, _shard.State);
        Assert.True(_shard.ServiceAsync().IsCompleted);
    }

    [Fact]
    public void Nobody_waits_for_a_broker_that_does_not_lead_or_that_stops()
    {
        Assert.False(_partition.Status.IsLeader);
        Assert.True(_shard.ServiceAsync().IsCompleted);

        BecomeLeader();
        var service = _shard.ServiceAsync();
        Assert.False(service.IsCompleted);
        _shard.Detach();
        Assert.True(service.IsCompleted);
    }

    public void Dispose()
    {
        _host.Dispose();
        _journal.Dispose();
        _directory.Dispose();
    }

    /// <summary>Flushes the vote and no more: there is a leader, and nothing in its term is committed.</summary>
    private void BecomeLeader()
    {
        while (!_partition.Status.IsLeader) Assert.True(_flushes.FlushOne());
        Assert.False(_partition.Status.CanServe);
    }

    private sealed class FlushesByHand : IFlushScheduler
    {
        private readonly List<IFlushable> _due = [];

        public void Schedule(IFlushable flushable)
        {
            if (!_due.Contains(flushable)) _due.Add(flushable);
        }

        internal bool FlushOne()
        {
            if (_due.Count == 0) return false;
            var flushable = _due[0];
            _due.RemoveAt(0);
            if (flushable.Flush()) Schedule(flushable);
            return true;
        }

        internal void FlushAll()
        {
            while (FlushOne()) continue;
        }
    }

    private sealed class AlwaysZero : IRandom
    {
        public int Next(int exclusiveMax) => 0;
    }

    private sealed class NoThreads : IBlockingThreads
    {
        public bool TryRun(IThreadPoolWorkItem work) => false;
    }
}
