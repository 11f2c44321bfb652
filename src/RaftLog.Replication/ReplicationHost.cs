using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Compaction;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Peers;
using RaftLog.Replication.Time;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;
using RaftLog.PeerProtocol;

namespace RaftLog.Replication;

/// <summary>
/// All Raft groups of one broker: opens and closes them, gives them their ticks, looks after retention, disk space and the clock.
/// </summary>
/// <remarks>
/// Lookups and what the transport delivers may come from any thread. Opening and closing block on the disk, so they belong on threads that may.
/// </remarks>
public sealed partial class ReplicationHost : IPeerReceiver, IDisposable
{
    private readonly ReplicationEnvironment _environment;
    private readonly ReplicationServices _services;
    private readonly ILogger _logger;
    private readonly ConcurrentDictionary<RaftGroupId, Partition> _partitions = new();
    private readonly ConcurrentDictionary<TopicPartition, Partition> _byName = new();
    private readonly ConcurrentDictionary<RaftGroupId, StateMachineReplica> _stateMachineReplicas = new();
    private readonly ConcurrentDictionary<RaftGroupId, Func<LogDamage?, PartitionLog?, RecoveredReplica>> _reopenings = new();
    private readonly ProducerLimits _producerLimits;
    private readonly ExcludedReplicas _excluded;
    private readonly PeerWatch _watch;
    private readonly BrokerCare _care;
    private readonly IDisposable _ticks;
    private readonly Lock _spaceLock = new();
    private readonly Lock _drainGate = new();

    // Held while a replica is closed and opened. Only threads that may block take it.
    private readonly Lock _replaceLock = new();
    private DiskSpace? _space;
    private RaftReplica[] _ticked = [];
    private volatile Drain[] _drains = [];
    private long _retentionInterval;
    private int _isTicking;
    private bool _isStopped;
    private volatile bool _hasLeftUnsynced;

    /// <summary>Creates the host; no group is open yet.</summary>
    public ReplicationHost(ReplicationEnvironment environment)
    {
        ArgumentNullException.ThrowIfNull(environment);
        _environment = environment;
        _pauses = new ReopeningPauses(environment.Time);
        _logger = environment.Loggers.CreateLogger("raft");
        _watch = new PeerWatch(environment.Transport, environment.Options, environment.Random);
        _watch.LivenessChanged += TellLeadersOfLiveness;
        _watch.BrokerLost += TellReplicasOfLoss;
        _services = new ReplicationServices(environment.Options)
        {
            Watch = _watch,
            Cleaner = new Cleaner(environment, () => Partitions, _logger),
            Observer = environment.Observer,
            Refill = RefillSoon,
            ReopenLater = ReopenLater,
            ReopenNow = replica => Reopen(replica, damage: null),
            Directory = environment.Directory,
            CatchUpBytesPerTick = environment.Options.PerTick(environment.Options.CatchUpBytesPerSecond),
            Journal = environment.Journal,
            Transport = environment.Transport,
            Io = environment.Io,
            Random = environment.Random,
            Time = environment.Time,
            Calendar = environment.Calendar ?? environment.Time,
            Unopened = new UnopenedRefusals(environment.Time),
            Payloads = environment.Payloads,
            Logger = _logger,
        };
        _retentionInterval = environment.Options.RetentionInterval.Ticks;
        _producerLimits = new ProducerLimits((long)environment.Options.ProducerExpiration.TotalMilliseconds) { AbortedMax = environment.Options.AbortedTransactionsMax };
        Deadlines = new DeadlineWheel(environment.Time);
        Doubt = new DirectoryDoubt(environment.Journal, _replaceLock, AllReplicas);
        _excluded = new ExcludedReplicas(environment);
        _witnesses = new Witnesses(environment, _services, Doubt, _logger);
        _deletions = new Deletions(environment, _logger, ReportDeletions);
        _care = new BrokerCare(this, environment, _services, _logger);
        Survivors = new Survivors(this, environment, _replaceLock, _logger);
        _ticks = TickThread.Start(environment.Time, Tick, environment.Options.TickInterval);
    }

    /// <summary>Deadlines of parked requests.</summary>
    public DeadlineWheel Deadlines { get; }

    /// <summary>Whether the replicas here are to be trusted with their votes.</summary>
    public DirectoryDoubt Doubt { get; }

    /// <summary>Partitions that go on from one replica because their majority is lost for good.</summary>
    public Survivors Survivors { get; }

    /// <summary>Compacts the logs.</summary>
    public Cleaner Cleaner => _services.Cleaner;

    /// <summary>Looks at the disk, the clock and what is too old at once, and not within a second; for tests that have changed one of them.</summary>
    public Task CareNowAsync() => _care.RunAsync();

    /// <summary>The open partitions, in no particular order.</summary>
    public IEnumerable<Partition> Partitions => _partitions.Select(p => p.Value);

    /// <summary>The groups that hold state machines of our own.</summary>
    public IEnumerable<StateMachineReplica> StateMachineReplicas => _stateMachineReplicas.Select(g => g.Value);

    /// <summary>Room on the data directory's file system, as of the last look; null before the first.</summary>
    public DiskSpace? Space
    {
        get
        {
            lock (_spaceLock) return _space;
        }

        internal set
        {
            lock (_spaceLock) _space = value;
        }
    }

    /// <summary>
    /// There are reports where there were none: take them with <see cref="TakeReports"/>. Raised on any thread, pumps' included; handlers must
    /// not block.
    /// </summary>
    public event Action? ReportsPending
    {
        add => _services.Reports.Pending += value;
        remove => _services.Reports.Pending -= value;
    }

    /// <summary>
    /// False after the wall clock has jumped, or the machine slept, until the clock is back or has gone on evenly for a while
    /// (<see cref="ReplicationOptions.ClockSettlingTime"/>): nothing is to be deleted for its age.
    /// </summary>
    public bool IsClockTrusted => _services.IsClockTrusted;

    /// <summary>How often retention looks for segments that may go; at first what the options say. Any thread.</summary>
    public TimeSpan RetentionInterval
    {
        get => new(Volatile.Read(ref _retentionInterval));
        set => Volatile.Write(ref _retentionInterval, value.Ticks);
    }

    /// <summary>How many of the open groups sleep: they are not ticked and send nothing.</summary>
    public int SleepingCount => _watch.SleepingCount;

    /// <summary>How many of the partitions led here are being moved to other brokers.</summary>
    public int MovesUnderWay => _services.Moves;

    /// <summary>How many entries of the partitions led here the replicas on each other broker lack, as of the last tick.</summary>
    public IReadOnlyList<(NodeId Follower, long Entries)> FollowerLags => _services.Lags.List();

    /// <summary>How many groups are ticked.</summary>
    public int AwakeCount => _services.Awake.Count;

    /// <summary>The other brokers that are heard, in the order of their numbers.</summary>
    public IReadOnlyList<NodeId> AlivePeers => _watch.Alive;

    /// <summary>
    /// True once <see cref="Stop"/> has made everything durable. Otherwise the stop is none that replicas which acknowledge from memory may be
    /// trusted after: the mark of a clean stop must not be left.
    /// </summary>
    public bool IsStoppedDurably => _isStopped && !_hasLeftUnsynced;

    /// <summary>False while produces are refused because the disk has less room than the reserve.</summary>
    public bool AcceptsProduces => !_services.IsOutOfDiskSpace;

    /// <summary>Finds an open partition by name.</summary>
    public bool TryGet(TopicPartition name, [NotNullWhen(true)] out Partition? partition) => _byName.TryGetValue(name, out partition);

    /// <summary>Finds an open partition by its group's id.</summary>
    public bool TryGet(RaftGroupId id, [NotNullWhen(true)] out Partition? partition) => _partitions.TryGetValue(id, out partition);

    /// <summary>
    /// Notes that a produced batch is about to be refused with an error that clients retry because its partition is not open (yet). What was
    /// sent behind it is refused alike once the partition is open. Look for the partition again afterwards: it may have been opened meanwhile.
    /// </summary>
    /// <param name="id">The partition.</param>
    /// <param name="producerId">Negative for a producer that is not idempotent: nothing is noted.</param>
    /// <param name="producerEpoch">Its epoch.</param>
    /// <param name="baseSequence">The batch's first sequence number.</param>
    public void NoteRefusal(RaftGroupId id, long producerId, short producerEpoch, int baseSequence) =>
        _services.Unopened.Add(id, producerId, producerEpoch, baseSequence);

    /// <summary>Opens this broker's replica of a partition, creating it when the journal says that it was never here. Blocks.</summary>
    /// <param name="id">Topic id and partition.</param>
    /// <param name="name">Its name.</param>
    /// <param name="voters">
    /// The voters it was created with, also when others have taken their places since: they are in force until the log says otherwise. On this
    /// broker the replica's uuid is that of the data directory. The first of them campaigns at once when the partition is new.
    /// </param>
    /// <param name="settings">The topic's configuration.</param>
    /// <param name="reported">The members that a leader has reported, for a log that is damaged and cannot say who they are; null when nobody has.</param>
    /// <param name="reportedIndex">The entry that made them members: a log that knows of a later change is believed; null when that is not known.</param>
    /// <param name="electionFloor">The epoch of the leader that reported, with that index; see <see cref="RestoredState.ElectionFloor"/>.</param>
    public Partition OpenPartition(
        RaftGroupId id, TopicPartition name, IReadOnlyList<Member> voters, PartitionSettings settings, RaftConfiguration? reported = null,
        LogIndex? reportedIndex = null, LogPosition? electionFloor = null)
    {
        ArgumentNullException.ThrowIfNull(settings);
        var doubt = Doubt.Latest;
        var recovery = new ReplicaRecovery(_environment, _logger) { DistrustsNew = Doubt.IsForgetful, Reported = ReportedMembers.Of(reported, reportedIndex), ElectionFloor = electionFloor };
        var partition = Open(recovery, id, name, voters, settings, damage: null, out var isFirstOfNew);
        Invariant.Check(_partitions.TryAdd(id, partition));
        _byName[name] = partition;
        Doubt.CatchUp(partition.Replica, doubt);
        partition.Replica.Start(isFirstOfNew);
        return partition;
    }

    /// <summary>Opens the replica of a group whose log holds commands to <paramref name="state"/>. Blocks.</summary>
    public StateMachineReplica OpenStateGroup(
        RaftGroupId id, string directory, IReadOnlyList<Member> voters, IReplicatedState state, StateMachineReplicaSettings settings)
    {
        ArgumentNullException.ThrowIfNull(settings);
        var options = new LogOptions { SegmentBytes = settings.SegmentBytes };
        RecoveredReplica Reopen(LogDamage? damage, PartitionLog? failed) =>
            new ReplicaRecovery(_environment, _logger) { DistrustsNew = Doubt.IsForgetful, Failed = failed }.Open(id, directory, voters, options, state, acksFromMemory: false, damage);
        var doubt = Doubt.Latest;
        var recovered = Reopen(damage: null, failed: null);
        var replica = new StateMachineReplica(id, ReplicaSettings.Of(_environment, acksFromMemory: false, isReadEverywhere: true), _services, recovered, state, settings.SegmentsKept);
        Invariant.Check(_stateMachineReplicas.TryAdd(id, replica));
        _reopenings[id] = Reopen;
        Doubt.CatchUp(replica.Replica, doubt);
        replica.Replica.Start(IsFirstOfNew(recovered, voters));
        return replica;
    }

    /// <summary>Adds what the partitions led here have to tell the controller since the last call; false when that is nothing. Any thread.</summary>
    public bool TakeReports(List<PartitionReport> reports)
    {
        ArgumentNullException.ThrowIfNull(reports);
        return _services.Reports.Take(reports);
    }

    /// <summary>Has every partition led here report again: there is a new controller. Any thread.</summary>
    public void ReportAll()
    {
        foreach (var (_, partition) in _partitions) partition.ReportAgain();
    }

    /// <summary>Takes over a topic's altered configuration.</summary>
    public static void Configure(Partition partition, PartitionSettings settings)
    {
        ArgumentNullException.ThrowIfNull(partition);
        partition.Settings = settings;
        partition.Replica.Durability.Configure(settings.ToLogOptions(), !settings.SyncsBeforeAck);
        partition.Compaction.Look(mayOrder: true);
    }

    /// <summary>
    /// Says how many bytes per second this broker's leaders may send, all together, to new replicas that are behind; null for what the options say.
    /// Moves under way follow it. Any thread.
    /// </summary>
    public void LimitCatchUp(long? bytesPerSecond) =>
        _services.CatchUpBytesPerTick = _environment.Options.PerTick(bytesPerSecond ?? _environment.Options.CatchUpBytesPerSecond);

    /// <summary>
    /// Says how long partitions remember an idempotent producer they hear nothing of (<c>producer.id.expiration.ms</c>), instead of what the options say.
    /// Any thread.
    /// </summary>
    public void ExpireProducersAfter(TimeSpan silence) => _producerLimits.ExpirationMs = (long)silence.TotalMilliseconds;

    /// <summary>
    /// Closes a partition and moves its folder to the trash, because the group's leader reported a committed configuration without this replica.
    /// The replica is not forgotten: what it voted and acknowledged still counts among those that have not heard of its leaving. Should it come
    /// back, it is refilling until a leader has filled it. Blocks.
    /// </summary>
    /// <param name="id">The partition.</param>
    /// <param name="reportedIn">The term of the leader that reported.</param>
    /// <param name="excludedAt">Where that configuration is in the group's log.</param>
    /// <returns>
    /// False when nothing was done: the replica is not open, or knows of a later configuration that has it again, in which it may have
    /// acknowledged entries already.
    /// </returns>
    public bool DeleteExcluded(RaftGroupId id, Term reportedIn, LogIndex excludedAt)
    {
        if (!_partitions.TryGetValue(id, out var partition)) return false;
        var (index, isMember) = partition.Replica.Members.DescribeOwnAsync().GetAwaiter().GetResult();
        if (isMember && index > excludedAt) return false;
        ThrowOut(id, reportedIn);
        return true;
    }

    /// <summary>
    /// The groups that this node has ever made a replica or a witness of and whose topics it has not seen deleted, open or not, moved away or not.
    /// </summary>
    public IEnumerable<RaftGroupId> ListReplicas() =>
        _environment.Journal.ListReplicas().Select(static r => r.Key.IsForWitness ? r.Key.ForWitness : r.Key).Distinct();

    /// <summary>Copies that are not open and may have left something on the disk.</summary>
    public IReadOnlyList<RaftGroupId> ListLeftovers() => [.. _environment.Journal.ListReplicas()
        .Where(r => !r.Key.IsForWitness && !ExcludedReplicas.IsEmptied(r.Value) && !_partitions.ContainsKey(r.Key) && !_stateMachineReplicas.ContainsKey(r.Key))
        .Select(static r => r.Key)];

    /// <summary>Frees what deleted replicas still take, also those of an earlier process that did not get to it; blocks nobody.</summary>
    public void PurgeTrashSoon() => _environment.Io.TryRun(new DelegateIoJob(() => _environment.Directory.PurgeTrash()));

    /// <summary>Runs retention over all partitions now, as the host does from time to time; completes when what it trims is committed.</summary>
    public Task EnforceRetentionAsync() => _care.EnforceRetentionAsync();

    /// <summary>Closes every group; what was appended is flushed first. Call once nothing is produced any more. Blocks.</summary>
    /// <returns>Where each log ends, of those whose every byte is durable.</returns>
    public IReadOnlyDictionary<RaftGroupId, LogCheckpoint> Stop()
    {
        var checkpoints = new ConcurrentDictionary<RaftGroupId, LogCheckpoint>();
        if (_isStopped) return checkpoints;

        // A replica that is just being opened anew is closed with the others.
        lock (_replaceLock) _isStopped = true;
        _ticks.Dispose();
        _care.Dispose();
        Cleaner.Stop();
        _deletions.Stop();
        foreach (var drain in _drains) drain.Completion.TrySetResult(CountLedWithOthers());
        if (_environment.Options.ClosesInParallel) Parallel.ForEach(AllReplicas(), CloseOne);
        else foreach (var replica in AllReplicas().OrderBy(replica => replica.Id.Partition)) CloseOne(replica);
        return checkpoints;

        void CloseOne(RaftReplica replica)
        {
            if (replica.Close() is { } checkpoint) checkpoints[replica.Store.Group] = checkpoint;
            if (!replica.Store.IsClosedDurably) _hasLeftUnsynced = true;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Stop();
        Deadlines.Dispose();
    }

    /// <summary>Lets logs sync in the background what was acknowledged from memory.</summary>
    internal void TickLogs(long nowMs)
    {
        foreach (var partition in Partitions) partition.Replica.Store.Tick(nowMs);
    }

    /// <summary>Counts the producers that are remembered, so that partitions forget some earlier when there are too many.</summary>
    internal void CountProducers() => _producerLimits.IsCrowded = Partitions.Sum(static partition => (long)partition.ProducerCount) > ProducerLimits.BrokerMax;

    /// <summary>While draining or refusing writes, leaders hand over, also those of sleeping groups.</summary>
    internal void ReconsiderLeading()
    {
        foreach (var replica in AllReplicas()) replica.Handover.Reconsider();
    }

    /// <summary>What each log reports as durable at the moment it is enumerated.</summary>
    internal IEnumerable<(RaftGroupId Group, LogCheckpoint Entry)> TakeCheckpoints()
    {
        foreach (var replica in AllReplicas())
        {
            if (replica.Store.TakeCheckpoint() is { } checkpoint) yield return (replica.Store.Group, checkpoint);
        }
    }

    /// <summary>True when some log is durable further than the file says.</summary>
    internal bool HaveLogsGrown(RecoveryCheckpoint checkpoint) =>
        TakeCheckpoints().Any(log => !checkpoint.TryGet(log.Group, out var known) || known != log.Entry);

    internal void RetryAfterDiskFull()
    {
        _environment.Journal.RetryIfStalled();
        foreach (var partition in Partitions) partition.Replica.Backlog.Retry();
        foreach (var replica in StateMachineReplicas.Concat(_witnesses.All)) replica.Replica.Backlog.Retry();
    }

    private void ThrowOut(RaftGroupId id, Term reportedIn)
    {
        lock (_replaceLock)
        {
            if (TakeOut(id) is not { } partition) return;
            _excluded.ThrowOut(id, partition.Replica, ReplicaFolders.Of(partition.Name, id), reportedIn);
        }

        PurgeTrashSoon();
    }

    private Partition Open(
        ReplicaRecovery recovery, RaftGroupId id, TopicPartition name, IReadOnlyList<Member> voters, PartitionSettings settings, LogDamage? damage, out bool isFirstOfNew)
    {
        var state = new PartitionState(_producerLimits);
        var recovered = recovery.Open(id, ReplicaFolders.Of(name, id), voters, settings.ToLogOptions(), state, !settings.SyncsBeforeAck, damage);
        isFirstOfNew = IsFirstOfNew(recovered, voters);
        return new Partition(id, name, settings, ReplicaSettings.Of(_environment, !settings.SyncsBeforeAck), _services, recovered, state, voters);
    }

    private RaftReplica? Find(RaftGroupId id) =>
        _partitions.TryGetValue(id, out var partition) ? partition.Replica
        : _stateMachineReplicas.TryGetValue(id, out var replica) ? replica.Replica
        : null;

    private bool IsFirstOfNew(RecoveredReplica recovered, IReadOnlyList<Member> voters) =>
        voters[0].Node == _environment.Directory.NodeId
        && !recovered.IsDamaged
        && recovered.Log.LastIndex == LogIndex.Zero
        && recovered.Restored.HardState.Term == Term.Zero
        && !recovered.Restored.IsRefilling;

    private IEnumerable<RaftReplica> AllReplicas() =>
        Partitions.Select(p => p.Replica).Concat(StateMachineReplicas.Concat(_witnesses.All).Select(g => g.Replica));
}
