using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using RaftLog.PeerProtocol;
using RaftLog.Raft;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Settings;
using RaftLog.Simulation;
using RaftLog.Storage.Log.Caching;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>One broker's machine, with a process that can be killed and started again.</summary>
internal sealed class TestNode(ReplicationTestCluster cluster, NodeId id)
{
    private readonly Guid _uuid = new(id.Value, 0, 0, [1, 2, 3, 4, 5, 6, 7, 8]);
    private readonly List<(int Partition, IReadOnlyList<Member> Voters, PartitionSettings Settings)> _opened = [];
    private readonly List<(int Partition, IReadOnlyList<Member> Voters)> _witnessed = [];
    private ManualFlushScheduler _flushes = new();
    private DataDirectory? _directory;
    private StateJournal? _journal;
    private Process? _process;

    internal NodeId Id => id;

    internal Member Member => new(id, _uuid);

    internal Member Witness => new(id, WitnessId.Of(_uuid));

    internal SimulatedDisk Disk { get; private set; } = new((ulong)id.Value);

    internal ReplicationHost? Host { get; private set; }

    internal RecoveryCheckpoint? Checkpoint { get; private set; }

    internal Observed Observed { get; } = new();

    internal ILoggerFactory Loggers { get; set; } = NullLoggerFactory.Instance;

    /// <summary>The read timeout that the host last asked its transport for.</summary>
    internal TimeSpan ReadTimeout { get; private set; }

    internal bool IsUp => Host is not null;

    /// <summary>
    /// The last append sent by this node, and the source from which a slow transport would read its entries.
    /// </summary>
    internal (RaftMessage Message, IEntrySource Entries) LastAppend { get; private set; }

    /// <summary>Changes each Raft message that this node sends, to imitate another release.</summary>
    internal Func<RaftMessage, RaftMessage> Rewrite { get; set; } = static message => message;

    /// <summary>While false nothing becomes durable here.</summary>
    internal bool Flushes { get; set; } = true;

    /// <summary>The partition membership in the metadata, as last reported by a leader.</summary>
    internal RaftConfiguration? Reported { get; set; }

    /// <summary>The index of the reported configuration entry; null if unknown.</summary>
    internal LogIndex? ReportedIndex { get; set; }

    internal bool IsReportCurrent { get; set; } = true;

    /// <summary>How far this machine's wall clock is ahead of the others'.</summary>
    internal TimeSpan ClockOffset { get; set; }

    internal bool Has(int partition) => Host is { } host && host.TryGet(ReplicationTestCluster.Group(partition), out _);

    internal Partition Partition(int partition = 0) =>
        Host!.TryGet(ReplicationTestCluster.Group(partition), out var found)
            ? found
            : throw new InvalidOperationException($"{partition} is not open on {id}.");

    /// <summary>Starts a process: another incarnation, with the partitions that were open before.</summary>
    internal void Start(bool opens = true)
    {
        _process = new Process(cluster, this);
        _flushes = new ManualFlushScheduler();
        _directory = DataDirectory.Open(
            Disk,
            new DataDirectoryOptions
            {
                Location = $"node{id}",
                NodeId = id,
                BootId = "boot",
                CreatedBy = "test",
                NewNodeUuid = () => _uuid,
            }
        );
        _journal = StateJournal.Open(_directory, _flushes);
        Checkpoint = RecoveryCheckpoint.Load(Disk);
        var probe = new DiskProbe(Disk, _flushes);
        probe.Enable();
        Host = new ReplicationHost(
            new ReplicationEnvironment
            {
                Directory = _directory,
                Journal = _journal,
                Flusher = _flushes,
                DiskProbe = probe,
                Io = new InlineIoScheduler(),
                Payloads = new PayloadPool(poisonOnReturn: true),
                TailBudget = new TailCacheBudget(1 << 20),
                Transport = _process,
                Random = new RandomAdapter(new DeterministicRandom((ulong)(id.Value * 1000) + (ulong)_process.Number)),
                Time = _process,
                Loggers = Loggers,
                Options = cluster.Options with { DrainRoundsMax = int.MaxValue },
                Checkpoint = Checkpoint,
                Observer = Observed,
            }
        );
        DistrustACopy(Host);
        Host.Peers.Set([.. cluster.Nodes.Select(n => n.Id)]);
        if (!opens)
            return;
        foreach (var (partition, voters, settings) in _opened)
            OpenNow(partition, voters, settings);
        foreach (var (partition, voters) in _witnessed)
            OpenWitnessNow(partition, voters);
    }

    internal void OpenWitness(int partition, IReadOnlyList<Member> voters)
    {
        _witnessed.Add((partition, voters));
        OpenWitnessNow(partition, voters);
    }

    internal void Open(int partition, IReadOnlyList<Member> voters, PartitionSettings settings)
    {
        _opened.Add((partition, voters, settings));
        OpenNow(partition, voters, settings);
    }

    /// <summary>Deletes a replica that <paramref name="report"/> excludes from the group.</summary>
    internal bool DeleteExcluded(PartitionReport report)
    {
        if (!Host!.DeleteExcluded(report.Group, report.Term, report.ConfigurationIndex))
            return false;
        _opened.RemoveAll(o => ReplicationTestCluster.Group(o.Partition) == report.Group);
        return true;
    }

    /// <summary>
    /// Simulates kill -9: written data survives. With <paramref name="isNoticed"/>, peers see their connections close.
    /// </summary>
    internal void Kill(bool isNoticed = false, CrashMode mode = CrashMode.KeepingAll)
    {
        _process!.IsAlive = false;
        Host = null;
        Disk.Crash(mode);
        if (!isNoticed)
            return;
        foreach (var other in cluster.Nodes)
            other.Host?.Peers.PeerUnreachable(id, isDisconnected: true);
    }

    /// <summary>Replaces the stopped node's disk with an earlier copy.</summary>
    internal void Restore(SimulatedDisk disk)
    {
        Assert.False(IsUp);
        disk.Crash(CrashMode.LosingAllUnsynced);
        Disk = disk;
    }

    internal void Stop()
    {
        if (Host is null)
            return;
        _process!.IsAlive = false;
        Host = null;
    }

    internal bool FlushOne() => IsUp && Flushes && _flushes.FlushOne();

    /// <summary>Marks the replicas of a restored directory suspect before any is opened, as the broker does.</summary>
    private void DistrustACopy(ReplicationHost host)
    {
        var age = DirectoryGeneration.Load(Disk);
        if (age.RollbackEvidence is not null)
        {
            var onRecord = host.Rollback.MarkAllSuspectAsync();
            _flushes.FlushAll();
            Assert.True(onRecord.IsCompletedSuccessfully);
        }

        age.Increment();
    }

    private void OpenNow(int partition, IReadOnlyList<Member> voters, PartitionSettings settings) =>
        Host!.OpenPartition(
            ReplicationTestCluster.Group(partition),
            new TopicPartition("orders", partition),
            voters,
            settings,
            Reported,
            ReportedIndex,
            isReportCurrent: IsReportCurrent
        );

    private void OpenWitnessNow(int partition, IReadOnlyList<Member> voters) =>
        Host!.Witnesses.Open(ReplicationTestCluster.Group(partition), new TopicPartition("orders", partition), voters);

    private sealed class RandomAdapter(DeterministicRandom random) : IRandom
    {
        public int Next(int exclusiveMax) => random.Next(exclusiveMax);
    }

    /// <summary>One run of the broker: its clock and its connections end with it.</summary>
    private sealed class Process(ReplicationTestCluster cluster, TestNode node) : TimeProvider, IPeerTransport
    {
        internal int Number { get; } = cluster.NextProcess();

        internal bool IsAlive { get; set; } = true;

        private Guid Incarnation { get; } = Guid.NewGuid();

        public override long TimestampFrequency => cluster.Time.TimestampFrequency;

        public override DateTimeOffset GetUtcNow() => cluster.Time.GetUtcNow() + node.ClockOffset;

        public override long GetTimestamp() => cluster.Time.GetTimestamp();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            cluster.Time.CreateTimer(
                s =>
                {
                    if (IsAlive)
                        callback(s);
                },
                state,
                dueTime,
                period
            );

        public void ExtendReadTimeout(TimeSpan timeout) => node.ReadTimeout = timeout;

        public bool IsBacklogged(NodeId peer) => false;

        public void Send(RaftGroupId group, in RaftMessage message, IEntrySource entries)
        {
            if (!IsAlive)
                return;
            var copy = node.Rewrite(message);
            var list = new List<LogEntry>();
            if (message.Kind == RaftMessageKind.AppendEntries && message.LastIndex > message.PrevIndex)
            {
                node.LastAppend = (message, entries);
                var inMemory =
                    entries.TryReadFromMemory(message.PrevIndex + 1, message.LastIndex, 1 << 20, list)
                    || entries.TryRead(message.Term, message.PrevIndex + 1, message.LastIndex, 1 << 20, list);
                if (!inMemory)
                    return;
                copy = message with { LastIndex = list[^1].LastIndex };
            }

            message.Chunk?.AddReference();
            LogEntry[] taken = [.. list];
            cluster.Transmit(
                node.Id,
                message.To,
                message.Kind.ToString(),
                host => host.Peers.Deliver(group, copy, taken),
                () => Release(copy, taken)
            );
        }

        public void SendHeartbeat(NodeId to, NodeHeartbeat heartbeat)
        {
            if (IsAlive)
                cluster.Transmit(node.Id, to, "node heartbeat", host =>
                    host.Peers.HeartbeatReceived(node.Id, Incarnation, heartbeat)
                );
        }

        public void SendQuiesce(NodeId to, QuiesceStep step, in QuiescePoint point)
        {
            var copy = point;
            if (IsAlive)
                cluster.Transmit(node.Id, to, step.ToString(), host =>
                    host.Peers.QuiesceReceived(node.Id, Incarnation, step, copy)
                );
        }

        private static void Release(in RaftMessage message, LogEntry[] entries)
        {
            foreach (var entry in entries)
                entry.Payload?.Release();
            message.Chunk?.Release();
        }
    }
}
