using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Partitions.Delivery;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Time;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication;

/// <summary>
/// Hosts all Raft groups of a broker: opens, closes and ticks them, enforces retention, and monitors disk space and the
/// clock.
/// </summary>
/// <remarks>
/// Lookups and message delivery are thread-safe. Opening and closing do disk I/O, so call them only on threads that may
/// block.
/// </remarks>
public sealed partial class ReplicationHost : IPeerReceiver, IDisposable
{
    private readonly ReplicationEnvironment _environment;
    private readonly ReplicationServices _services;
    private readonly PartitionServices _partitionServices;
    private readonly ILogger _logger;
    private readonly ConcurrentDictionary<RaftGroupId, Partition> _partitions = new();
    private readonly ConcurrentDictionary<TopicPartition, Partition> _byName = new();
    private readonly ConcurrentDictionary<RaftGroupId, StateMachineReplica> _stateMachineReplicas = new();
    private readonly ConcurrentDictionary<
        RaftGroupId,
        Func<LogCorruption?, PartitionLog?, RecoveredReplica>
    > _reopenings = new();
    private readonly ProducerLimits _producerLimits;
    private readonly ExcludedReplicas _excluded;
    private readonly PeerLivenessMonitor _liveness;
    private readonly MaintenanceScheduler _maintenance;
    private readonly IDisposable _ticks;
    private readonly Lock _spaceLock = new();
    private readonly LeadershipDrains _drains;

    // Held while a replica is closed and opened. Only threads that may block take it.
    private readonly IoLock _replaceLock = new();
    private DiskSpace? _space;
    private long _retentionInterval;
    private int _isTicking;
    private bool _isStopped;
    private volatile bool _hasLeftUnsynced;

    /// <summary>Creates the host; no group is open yet.</summary>
    public ReplicationHost(ReplicationEnvironment environment)
    {
        ArgumentNullException.ThrowIfNull(environment);
        _environment = environment;
        _reopenBackoff = new ReopenBackoff(environment.Time);
        _logger = environment.Loggers.CreateLogger("raft");
        _liveness = new PeerLivenessMonitor(environment.Transport, environment.Options, environment.Random);
        _liveness.LivenessChanged += OnLivenessChanged;
        _liveness.BrokerLost += OnBrokerLost;
        _partitionServices = new PartitionServices
        {
            Remote = environment.Remote,
            Cleaner = new Cleaner(environment, () => Partitions, _logger),
            Unopened = new UnopenedPartitionRejections(environment.Time),
        };
        _services = new ReplicationServices(environment.Options)
        {
            Liveness = _liveness,
            Disk = new DiskMonitor(environment.Options, environment.DiskProbe),
            Observer = environment.Observer,
            Refill = ScheduleRefill,
            ReopenLater = ReopenLater,
            ReopenNow = replica => Reopen(replica, corruption: null),
            Directory = environment.Directory,
            CatchUpBytesPerTick = environment.Options.PerTick(environment.Options.CatchUpBytesPerSecond),
            Journal = environment.Journal,
            Transport = environment.Transport,
            Io = environment.Io,
            Truncations = environment.Truncations,
            Random = environment.Random,
            Time = environment.Time,
            Calendar = environment.Calendar ?? environment.Time,
            Payloads = environment.Payloads,
            Logger = _logger,
        };
        _retentionInterval = environment.Options.RetentionInterval.Ticks;
        _producerLimits = new ProducerLimits((long)environment.Options.ProducerExpiration.TotalMilliseconds)
        {
            AbortedMax = environment.Options.AbortedTransactionsMax,
        };
        Deadlines = new DeadlineWheel(environment.Time);
        Rollback = new RollbackState(environment.Journal, _replaceLock, AllReplicas);
        _drains = new LeadershipDrains(environment.Time, CountLeadersWithPeers);
        _excluded = new ExcludedReplicas(environment);
        _witnesses = new Witnesses(environment, _services, Rollback, _logger);
        _deletions = new Deletions(environment, _logger, ReportDeletions);
        _maintenance = new MaintenanceScheduler(this, environment, _services, _partitionServices, _logger);
        Scrubber = new Scrubber(environment, Find, _logger);
        UncleanRecovery = new UncleanRecovery(this, environment, _replaceLock, _logger);
        _ticks = TickThread.Start(environment.Time, Tick, environment.Options.TickInterval);
    }

    /// <summary>The deadlines of delayed requests, such as long-polling fetches.</summary>
    public DeadlineWheel Deadlines { get; }

    /// <summary>Marks replicas as suspect after a data directory rollback.</summary>
    public RollbackState Rollback { get; }

    /// <summary>Recovers partitions from one replica after a permanent loss of the majority.</summary>
    public UncleanRecovery UncleanRecovery { get; }

    /// <summary>The latency of this broker's disk, and the state of the other brokers' disks.</summary>
    public DiskMonitor Disk => _services.Disk;

    /// <summary>Compacts the logs.</summary>
    public Cleaner Cleaner => _partitionServices.Cleaner;

    /// <summary>Checks the logs for corruption in the background.</summary>
    public Scrubber Scrubber { get; }

    internal ReplicationEnvironment Dependencies => _environment;

    /// <summary>Runs the periodic disk, clock and retention checks immediately. For tests.</summary>
    public Task RunMaintenanceAsync() => _maintenance.RunAsync();

    /// <summary>The open partitions, in no particular order.</summary>
    public IEnumerable<Partition> Partitions => _partitions.Select(p => p.Value);

    internal int PartitionCount => _partitions.Count;

    /// <summary>The replicas of internal state machines.</summary>
    public IEnumerable<StateMachineReplica> StateMachineReplicas => _stateMachineReplicas.Select(g => g.Value);

    /// <summary>The space on the data directory's file system at the last check; null before the first check.</summary>
    public DiskSpace? Space
    {
        get
        {
            lock (_spaceLock)
                return _space;
        }
        internal set
        {
            lock (_spaceLock)
                _space = value;
        }
    }

    /// <summary>
    /// Raised when reports become available from <see cref="TakeReports"/>. May be raised on any thread, including a
    /// pump's; handlers must not block.
    /// </summary>
    public event Action? ReportsPending
    {
        add => _partitionServices.Reports.Pending += value;
        remove => _partitionServices.Reports.Pending -= value;
    }

    /// <summary>
    /// False after a wall-clock jump or system suspend, until the clock jumps back or runs steadily for
    /// <see cref="ReplicationOptions.ClockSettlingTime"/>. Nothing may be deleted by age while this is false.
    /// </summary>
    public bool IsClockTrusted => _services.IsClockTrusted;

    /// <summary>The interval between retention checks, initialized from the options. Thread-safe.</summary>
    public TimeSpan RetentionInterval
    {
        get => new(Volatile.Read(ref _retentionInterval));
        set => Volatile.Write(ref _retentionInterval, value.Ticks);
    }

    /// <summary>The number of quiesced groups, which get no ticks and send no messages.</summary>
    public int QuiescedCount => _liveness.QuiescedCount;

    /// <summary>The number of locally led partitions that are being reassigned.</summary>
    public int ReassignmentsInProgress => _services.Reassignments;

    /// <summary>Each follower broker's total lag in entries for locally led partitions, as of the last tick.</summary>
    public IReadOnlyList<(NodeId Follower, long Entries)> FollowerLags => _partitionServices.Lags.List();

    /// <summary>The number of groups that get ticks.</summary>
    public int AwakeCount => _services.Awake.Count;

    /// <summary>The other brokers whose heartbeats are current, sorted by id.</summary>
    public IReadOnlyList<NodeId> AlivePeers => _liveness.Alive;

    /// <summary>
    /// True once <see cref="Stop"/> has made all logs durable. Otherwise the clean-shutdown marker must not be written,
    /// because replicas that acknowledge from memory may have lost entries.
    /// </summary>
    public bool IsStoppedDurably => _isStopped && !_hasLeftUnsynced;

    /// <summary>False while produces are rejected because of low disk space.</summary>
    public bool AcceptsProduces => !_services.IsOutOfDiskSpace;

    /// <summary>Finds an open partition by name.</summary>
    public bool TryGet(TopicPartition name, [NotNullWhen(true)] out Partition? partition) =>
        _byName.TryGetValue(name, out partition);

    /// <summary>Finds an open partition by its group's id.</summary>
    public bool TryGet(RaftGroupId id, [NotNullWhen(true)] out Partition? partition) =>
        _partitions.TryGetValue(id, out partition);

    /// <summary>
    /// Records that a batch is about to get a retriable error because its partition is not open. Once the partition
    /// opens, the producer's later batches are rejected until the retry arrives. Look the partition up again
    /// afterwards, since it may have just opened.
    /// </summary>
    /// <param name="id">The partition.</param>
    /// <param name="producerId">Negative for a non-idempotent producer, which is ignored.</param>
    /// <param name="producerEpoch">The producer epoch.</param>
    /// <param name="baseSequence">The batch's first sequence number.</param>
    public void RecordRejection(RaftGroupId id, long producerId, short producerEpoch, int baseSequence) =>
        _partitionServices.Unopened.Add(id, producerId, producerEpoch, baseSequence);

    /// <summary>
    /// Opens this broker's replica of a partition, creating it if the journal has no record of it. Blocks.
    /// </summary>
    /// <param name="id">Topic id and partition.</param>
    /// <param name="name">The partition's name.</param>
    /// <param name="voters">
    /// The partition's initial voters, even if they were since replaced; they apply until the log has a newer
    /// configuration. The local replica's UUID is that of the data directory. In a new partition, the first voter
    /// campaigns immediately.
    /// </param>
    /// <param name="settings">The topic's configuration.</param>
    /// <param name="reported">
    /// The membership reported by a leader, or null. Used if a corrupt log cannot provide it.
    /// </param>
    /// <param name="reportedIndex">
    /// That configuration's log index; null if unknown. A newer configuration in the log takes precedence.
    /// </param>
    /// <param name="electionFloor">
    /// The reporting leader's epoch and that index; see <see cref="RestoredState.ElectionFloor"/>.
    /// </param>
    public Partition OpenPartition(
        RaftGroupId id,
        TopicPartition name,
        IReadOnlyList<Member> voters,
        PartitionSettings settings,
        RaftConfiguration? reported = null,
        LogIndex? reportedIndex = null,
        LogPosition? electionFloor = null
    )
    {
        ArgumentNullException.ThrowIfNull(settings);
        var marker = Rollback.Latest;
        var recovery = new ReplicaRecovery(_environment, _logger)
        {
            MarksNewAsSuspect = Rollback.MayHaveLostReplicas,
            Reported = ReportedMembers.Of(reported, reportedIndex),
            ElectionFloor = electionFloor,
        };
        var partition = Open(recovery, id, name, voters, settings, corruption: null, out var isInitialCandidate);
        Invariant.Check(_partitions.TryAdd(id, partition));
        _byName[name] = partition;
        Rollback.ApplyMissedMarker(partition.Replica, marker);
        partition.Replica.Start(isInitialCandidate);
        return partition;
    }

    /// <summary>Opens the replica of a group whose log holds commands to <paramref name="state"/>. Blocks.</summary>
    public StateMachineReplica OpenStateMachine(
        RaftGroupId id,
        string directory,
        IReadOnlyList<Member> voters,
        IReplicatedState state,
        StateMachineReplicaSettings settings
    )
    {
        ArgumentNullException.ThrowIfNull(settings);
        var options = new LogOptions { SegmentBytes = settings.SegmentBytes };
        RecoveredReplica Reopen(LogCorruption? corruption, PartitionLog? failed) =>
            new ReplicaRecovery(_environment, _logger)
            {
                MarksNewAsSuspect = Rollback.MayHaveLostReplicas,
                Failed = failed,
            }.Open(id, directory, voters, options, state, acksFromMemory: false, corruption);
        var marker = Rollback.Latest;
        var recovered = Reopen(corruption: null, failed: null);
        var replica = new StateMachineReplica(
            id,
            ReplicaSettings.Of(_environment, acksFromMemory: false, announcesCommits: true),
            _services,
            recovered,
            state,
            settings
        );
        Invariant.Check(_stateMachineReplicas.TryAdd(id, replica));
        _reopenings[id] = Reopen;
        Rollback.ApplyMissedMarker(replica.Replica, marker);
        replica.Replica.Start(IsInitialCandidate(recovered, voters));
        return replica;
    }

    /// <summary>
    /// Adds the leader reports for the controller queued since the last call. Returns false if there are none.
    /// Thread-safe.
    /// </summary>
    public bool TakeReports(List<PartitionReport> reports)
    {
        ArgumentNullException.ThrowIfNull(reports);
        return _partitionServices.Reports.Take(reports);
    }

    /// <summary>Resends the leader and ISR of every locally led partition, for a new controller. Thread-safe.</summary>
    public void ReportAll()
    {
        foreach (var (_, partition) in _partitions)
            partition.ReportAgain();
    }

    /// <summary>Applies a topic's changed configuration.</summary>
    public static void Configure(Partition partition, PartitionSettings settings)
    {
        ArgumentNullException.ThrowIfNull(partition);
        partition.Configure(settings);
    }

    /// <summary>
    /// Sets the total bytes per second that local leaders may send to lagging new replicas; null restores the
    /// configured value. Also applies to reassignments in progress. Thread-safe.
    /// </summary>
    public void ThrottleCatchUp(long? bytesPerSecond) =>
        _services.CatchUpBytesPerTick = _environment.Options.PerTick(
            bytesPerSecond ?? _environment.Options.CatchUpBytesPerSecond
        );

    /// <summary>
    /// Overrides the idle time after which producer state expires (<c>producer.id.expiration.ms</c>). Thread-safe.
    /// </summary>
    public void ExpireProducersAfter(TimeSpan expiration) =>
        _producerLimits.ExpirationMs = (long)expiration.TotalMilliseconds;

    /// <summary>
    /// Closes a partition and moves its directory to the trash, because the leader reported a committed configuration
    /// without this replica. The journal record is kept, since members that have not seen the removal still count this
    /// replica's votes and acknowledgements. If the replica rejoins, it starts as a refilling replica. Blocks.
    /// </summary>
    /// <param name="id">The partition.</param>
    /// <param name="reportedIn">The term of the leader that reported the configuration.</param>
    /// <param name="excludedAt">The log index of that configuration.</param>
    /// <returns>
    /// False if nothing was deleted: the replica is not open, or it is a member of a later configuration and may
    /// already have acknowledged entries.
    /// </returns>
    public bool DeleteExcluded(RaftGroupId id, Term reportedIn, LogIndex excludedAt)
    {
        if (!_partitions.TryGetValue(id, out var partition))
            return false;
        var (index, isMember) = partition.Replica.Members.DescribeOwnAsync().GetAwaiter().GetResult();
        if (isMember && index > excludedAt)
            return false;
        DeleteReplica(id, reportedIn);
        return true;
    }

    /// <summary>
    /// Lists every group that has had a local replica or witness, even if closed or reassigned away, until its topic is
    /// deleted.
    /// </summary>
    public IEnumerable<RaftGroupId> ListReplicas() =>
        _environment
            .Journal.ListReplicas()
            .Select(static r => r.Key.IsForWitness ? r.Key.ForWitness : r.Key)
            .Distinct();

    /// <summary>Lists the full replicas that are not open and may still have data on disk.</summary>
    public IReadOnlyList<RaftGroupId> ListLeftovers() =>
        [
            .. _environment
                .Journal.ListReplicas()
                .Where(r =>
                    !r.Key.IsForWitness
                    && !ExcludedReplicas.IsEmptied(r.Value)
                    && !_partitions.ContainsKey(r.Key)
                    && !_stateMachineReplicas.ContainsKey(r.Key)
                )
                .Select(static r => r.Key),
        ];

    /// <summary>Empties the trash in the background, including replicas left by an earlier process.</summary>
    public void ScheduleTrashPurge() =>
        _environment.Io.TryRun(new DelegateIoJob(() => _environment.Directory.PurgeTrash()));

    /// <summary>Runs the retention check on all partitions now. Completes when the trims are committed.</summary>
    public Task EnforceRetentionAsync() => _maintenance.EnforceRetentionAsync();

    /// <summary>Flushes and closes every group. Call after produces have stopped. Blocks.</summary>
    /// <returns>The end position of each log that is fully durable.</returns>
    public IReadOnlyDictionary<RaftGroupId, LogCheckpoint> Stop()
    {
        var checkpoints = new ConcurrentDictionary<RaftGroupId, LogCheckpoint>();
        if (_isStopped)
            return checkpoints;

        // Wait for a replica that is being reopened, so that it is closed with the others.
        using (_replaceLock.EnterScope())
            _isStopped = true;
        _ticks.Dispose();
        _maintenance.Dispose();
        Scrubber.Dispose();
        Cleaner.Stop();
        _deletions.Stop();
        _drains.Complete(isStopping: true);
        if (_environment.Options.ClosesInParallel)
            Parallel.ForEach(AllReplicas(), CloseOne);
        else
            foreach (var replica in AllReplicas().OrderBy(replica => replica.Id.Partition))
                CloseOne(replica);
        _hasLeftUnsynced |= _environment.Wal?.Close() == false;
        return checkpoints;

        void CloseOne(RaftReplica replica)
        {
            if (replica.Close() is { } checkpoint)
                checkpoints[replica.Store.Group] = checkpoint;
            if (!replica.Store.IsClosedDurably)
                _hasLeftUnsynced = true;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Stop();
        Deadlines.Dispose();
    }

    /// <summary>Lets the partitions deliver records to share groups.</summary>
    public void ServeShareGroups(IShareHost host) => _partitionServices.ServeShareGroups(host, Partitions);

    /// <summary>The suspect records that share group members have locked on this broker.</summary>
    public Shares.SuspectLocks SuspectLocks => _partitionServices.Suspects;

    /// <summary>Checks the broker-wide producer limit, above which partitions evict producers early.</summary>
    internal void CountProducers() =>
        _producerLimits.IsOverBrokerLimit =
            Partitions.Sum(static partition => (long)partition.ProducerCount) > ProducerLimits.BrokerMax;

    /// <summary>
    /// Makes all leaders, even if quiesced, consider a transfer. Used when draining, and for a full or failed disk.
    /// </summary>
    internal void ReconsiderLeading()
    {
        foreach (var replica in AllReplicas())
            replica.Handover.Reconsider();
    }

    /// <summary>Lazily enumerates each log's current durable position.</summary>
    internal IEnumerable<(RaftGroupId Group, LogCheckpoint Entry)> TakeCheckpoints()
    {
        foreach (var replica in AllReplicas())
        {
            if (replica.Store.TakeCheckpoint() is { } checkpoint)
                yield return (replica.Store.Group, checkpoint);
        }
    }

    /// <summary>True if any log's durable position differs from the checkpoint file.</summary>
    internal bool HaveLogsGrown(RecoveryCheckpoint checkpoint) =>
        TakeCheckpoints().Any(log => !checkpoint.TryGet(log.Group, out var known) || known != log.Entry);

    internal void RetryAfterDiskFull()
    {
        _environment.Journal.RetryIfStalled();
        foreach (var partition in Partitions)
            partition.Replica.Backlog.Retry();
        foreach (var replica in StateMachineReplicas.Concat(_witnesses.All))
            replica.Replica.Backlog.Retry();
    }

    private void DeleteReplica(RaftGroupId id, Term reportedIn)
    {
        using (_replaceLock.EnterScope())
        {
            if (Detach(id) is not { } partition)
                return;
            _excluded.DeleteReplica(id, partition.Replica, ReplicaFolders.Of(partition.Name, id), reportedIn);
        }

        ScheduleTrashPurge();
    }

    private Partition Open(
        ReplicaRecovery recovery,
        RaftGroupId id,
        TopicPartition name,
        IReadOnlyList<Member> voters,
        PartitionSettings settings,
        LogCorruption? corruption,
        out bool isInitialCandidate
    )
    {
        var state = new PartitionState(_producerLimits);
        var recovered = recovery.Open(
            id,
            ReplicaFolders.Of(name, id),
            voters,
            settings.ToLogOptions(),
            state,
            !settings.SyncsBeforeAck,
            corruption
        );
        isInitialCandidate = IsInitialCandidate(recovered, voters);
        return new Partition(
            id,
            name,
            settings,
            ReplicaSettings.Of(_environment, !settings.SyncsBeforeAck),
            _services,
            _partitionServices,
            recovered,
            state,
            voters
        );
    }

    private RaftReplica? Find(RaftGroupId id) =>
        _partitions.TryGetValue(id, out var partition) ? partition.Replica
        : _stateMachineReplicas.TryGetValue(id, out var replica) ? replica.Replica
        : null;

    private bool IsInitialCandidate(RecoveredReplica recovered, IReadOnlyList<Member> voters) =>
        voters[0].Node == _environment.Directory.NodeId
        && !recovered.IsCorrupt
        && recovered.Log.LastIndex == LogIndex.Zero
        && recovered.Restored.HardState.Term == Term.Zero
        && !recovered.Restored.IsRefilling;

    private IEnumerable<RaftReplica> AllReplicas() =>
        Partitions.Select(p => p.Replica).Concat(StateMachineReplicas.Concat(_witnesses.All).Select(g => g.Replica));
}
