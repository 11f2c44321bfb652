using System.Collections.Concurrent;
using System.Threading.Channels;
using Microsoft.Extensions.Logging.Abstractions;
using RaftLog.PeerProtocol;
using RaftLog.Raft;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Writing;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Caching;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>
/// Replication hosts with real threads and a real clock, so pumps, ticks, flushers and deliveries interleave freely.
/// Short intervals make groups quiesce and wake constantly.
/// </summary>
public sealed class ThreadedClusterTests
{
    private const int Nodes = 3;
    private const int Groups = 40;

    [Fact]
    public async Task Groups_that_sleep_and_wake_all_the_time_acknowledge_everything_once_and_in_order()
    {
        var network = new Network();
        for (var id = 1; id <= Nodes; id++)
            network.Add(new Machine(network, new NodeId(id)));
        for (var group = 0; group < Groups; group++)
            network.Open(group);
        using var time = new CancellationTokenSource(TimeSpan.FromSeconds(60));

        var acknowledged = new ConcurrentDictionary<(int Group, long Offset), int>();
        await Parallel.ForEachAsync(
            Enumerable.Range(0, Groups),
            new ParallelOptions { MaxDegreeOfParallelism = 8, CancellationToken = time.Token },
            async (group, token) =>
            {
                for (var sequence = 0; sequence < 25; sequence++)
                {
                    var offset = await network.ProduceAsync(group, sequence, token);
                    Assert.True(acknowledged.TryAdd((group, offset), sequence));
                }
            }
        );

        for (var group = 0; group < Groups; group++)
        {
            var sequences = acknowledged
                .Where(a => a.Key.Group == group)
                .OrderBy(a => a.Key.Offset)
                .Select(a => a.Value);
            Assert.Equal(Enumerable.Range(0, 25), sequences);
        }

        network.Stop();
    }

    private sealed class Network
    {
        private readonly ConcurrentDictionary<NodeId, Machine> _machines = new();
        private readonly PayloadPool _payloads = new(poisonOnReturn: true);

        internal void Add(Machine machine)
        {
            _machines[machine.Id] = machine;
            machine.Host.Peers.Set([.. Enumerable.Range(1, Nodes).Select(id => new NodeId(id))]);
        }

        internal void Open(int group)
        {
            Member[] voters =
            [
                .. Enumerable.Range(0, Nodes).Select(i => _machines[new NodeId(1 + ((group + i) % Nodes))].Member),
            ];
            foreach (var (_, machine) in _machines)
                machine.Host.OpenPartition(
                    ReplicationTestCluster.Group(group),
                    new TopicPartition("orders", group),
                    voters,
                    new PartitionSettings()
                );
        }

        internal void Post(NodeId to, Action<ReplicationHost> delivery)
        {
            if (_machines.TryGetValue(to, out var machine))
                machine.Deliveries.Writer.TryWrite(delivery);
        }

        /// <summary>Produces idempotently, and retries on the current leader until acknowledged.</summary>
        internal async Task<long> ProduceAsync(int group, int sequence, CancellationToken token)
        {
            for (var attempt = 0; ; attempt++)
            {
                token.ThrowIfCancellationRequested();
                var machine = _machines.Values.FirstOrDefault(m => m.Partition(group).Status.IsLeader)
                    ?? _machines[new NodeId(1 + (attempt % Nodes))];
                var response = new AwaitableProduceObserver();
                machine.Partition(group).Produce(Batch(group, sequence), AckLevel.Quorum, response, 0);
                var outcome = await response.Task.WaitAsync(token);
                Assert.NotEqual(ProduceStatus.OutOfOrderSequence, outcome.Status);
                if (outcome.Status == ProduceStatus.Ok)
                    return outcome.BaseOffset.Value;
                await Task.Yield();
            }
        }

        internal void Stop()
        {
            foreach (var (_, machine) in _machines)
                machine.Dispose();
        }

        private ProducedBatch Batch(int group, int sequence)
        {
            var builder = new RaftLog.Records.RecordBatchBuilder(
                new RaftLog.Records.RecordBatchOptions
                {
                    ProducerId = group,
                    ProducerEpoch = 0,
                    BaseSequence = sequence,
                }
            );
            builder.Append(1_700_000_000_000, "key"u8, "value"u8);
            return new ProducedBatch
            {
                Payload = builder.ToPayload(_payloads),
                RecordSpan = 1,
                ProducerId = group,
                ProducerEpoch = 0,
                BaseSequence = sequence,
            };
        }
    }

    private sealed class AwaitableProduceObserver : TaskCompletionSource<ProduceOutcome>, IProduceObserver
    {
        public AwaitableProduceObserver()
            : base(TaskCreationOptions.RunContinuationsAsynchronously) { }

        public void Produced(int slot, in ProduceOutcome outcome) => TrySetResult(outcome);

        public bool IsAwaited(int slot) => true;

        public void Paused(int slot, bool isPaused)
        {
            // The test limits its own in-flight batches.
        }
    }

    private sealed class Machine : IPeerTransport, IDisposable
    {
        private readonly Network _network;
        private readonly Guid _uuid;
        private readonly Guid _incarnation = Guid.NewGuid();
        private readonly DataDirectory _directory;
        private readonly StateJournal _journal;
        private readonly Flusher _flusher;
        private readonly IoWorkers _io;

        internal Machine(Network network, NodeId id)
        {
            (_network, Id, _uuid) = (network, id, new Guid(id.Value, 0, 0, new byte[8]));
            _directory = DataDirectory.Open(
                new MemoryDisk(),
                new DataDirectoryOptions
                {
                    Location = "memory",
                    NodeId = id,
                    BootId = "boot",
                    CreatedBy = "test",
                    NewNodeUuid = () => _uuid,
                }
            );
            _flusher = new Flusher();
            _io = new IoWorkers();
            _journal = StateJournal.Open(_directory, _flusher);
            Host = new ReplicationHost(
                new ReplicationEnvironment
                {
                    Directory = _directory,
                    Journal = _journal,
                    Flusher = _flusher,
                    Io = _io,
                    Payloads = new PayloadPool(poisonOnReturn: true),
                    TailBudget = new TailCacheBudget(1 << 20),
                    Transport = this,
                    Random = new RandomAdapter(),
                    Time = TimeProvider.System,
                    Loggers = NullLoggerFactory.Instance,
                    Options = new ReplicationOptions
                    {
                        TickInterval = TimeSpan.FromMilliseconds(5),
                        Heartbeat = TimeSpan.FromMilliseconds(10),
                        ElectionTimeout = TimeSpan.FromMilliseconds(400),
                        QuiesceAfter = TimeSpan.Zero,
                    },
                }
            );
            Task.Factory.StartNew(Deliver, TaskCreationOptions.LongRunning);
        }

        internal NodeId Id { get; }

        internal Member Member => new(Id, _uuid);

        internal ReplicationHost Host { get; }

        internal Channel<Action<ReplicationHost>> Deliveries { get; } =
            Channel.CreateUnbounded<Action<ReplicationHost>>();

        internal Partition Partition(int group) =>
            Host.TryGet(ReplicationTestCluster.Group(group), out var partition)
                ? partition
                : throw new InvalidOperationException();

        public void Dispose()
        {
            Deliveries.Writer.TryComplete();
            Host.Dispose();
            _flusher.Dispose();
            _io.Dispose();
            _journal.Dispose();
            _directory.Dispose();
        }

        public void Send(RaftGroupId group, in RaftMessage message, IEntrySource entries)
        {
            var copy = message;
            var list = new List<LogEntry>();
            if (message.Kind == RaftMessageKind.AppendEntries && message.LastIndex > message.PrevIndex)
            {
                if (!entries.TryReadFromMemory(message.PrevIndex + 1, message.LastIndex, 1 << 20, list))
                    return;
                copy = message with { LastIndex = list[^1].LastIndex };
            }

            LogEntry[] taken = [.. list];
            _network.Post(message.To, host => host.Peers.Deliver(group, copy, taken));
        }

        public void SendHeartbeat(NodeId to, NodeHeartbeat heartbeat) =>
            _network.Post(to, host => host.Peers.HeartbeatReceived(Id, _incarnation, heartbeat));

        public void SendQuiesce(NodeId to, QuiesceStep step, in QuiescePoint point)
        {
            var copy = point;
            _network.Post(to, host => host.Peers.QuiesceReceived(Id, _incarnation, step, copy));
        }

        public void ExtendReadTimeout(TimeSpan timeout)
        {
            // These links have no read timeout.
        }

        public bool IsBacklogged(NodeId peer) => false;

        private void Deliver()
        {
            while (Deliveries.Reader.WaitToReadAsync().AsTask().GetAwaiter().GetResult())
            {
                while (Deliveries.Reader.TryRead(out var delivery))
                    delivery(Host);
            }
        }

        private sealed class RandomAdapter : IRandom
        {
            public int Next(int exclusiveMax) => Random.Shared.Next(exclusiveMax);
        }
    }
}
