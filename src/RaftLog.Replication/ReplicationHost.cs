using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Compaction;
using RaftLog.Replication.Hosting;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Producers;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Replicas.Disks;
using RaftLog.Replication.Replicas.Recovery;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Shares;
using RaftLog.Replication.Shares.Delivery;
using RaftLog.Replication.Time;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.Replication;

/// <summary>
/// Hosts all Raft groups of a broker. It assembles the parts in <c>Hosting</c>, and runs them on each tick and each
/// maintenance.
/// </summary>
/// <remarks>
/// Members are thread-safe. Opening and closing do disk I/O, so call them only on threads that may block.
/// </remarks>
public sealed class ReplicationHost : IDisposable
{
    /// <summary>Each multiple of this many partitions skips a maintenance between the checks that can wait.</summary>
    private const int PartitionsPerMaintenance = 5000;

    private readonly ReplicaRegistry _registry = new();
    private readonly ReplicationServices _services;
    private readonly PartitionServices _partitionServices;
    private readonly ReplicaStorage _storage;
    private readonly ReplicaOpener _opener;
    private readonly ReplicaReopener _reopener;
    private readonly Deletions _deletions;
    private readonly LeadershipDrains _drains;
    private readonly HighWatermarkCheckpoint _highWatermarks;
    private readonly DiskAccount _account;
    private readonly QuarantineRelease _quarantine;

    private readonly RetentionCheck _retention;

    private readonly MaintenanceScheduler _maintenance;
    private readonly IDisposable _ticks;
    private int _isTicking;
    private int _skippedScans;
    private volatile bool _hasLeftUnsynced;

    /// <summary>Creates the host; no group is open yet.</summary>
    public ReplicationHost(ReplicationEnvironment environment)
    {
        ArgumentNullException.ThrowIfNull(environment);
        var (options, io, time) = (environment.Options, environment.Io, environment.Time);
        var logger = environment.Loggers.CreateLogger("raft");
        _reopener = new((replica, corruption) => _opener!.Reopen(replica, corruption), io, time, logger);
        _services = environment.CreateServices(_reopener, logger);
        _storage = environment.CreateStorage();
        _partitionServices = new(_services)
        {
            Remote = environment.Remote,
            Cleaner = new(
                options.Cleaner,
                () => Partitions.Select(static each => each.Compaction),
                io,
                time,
                _services.Calendar,
                environment.Observer,
                logger
            ),
        };

        Deadlines = new(time);
        Rollback = new(environment.Journal, _registry);
        _opener = new(_registry, _storage, Rollback, _partitionServices);
        _deletions = new(_registry, _storage, io, logger);
        _quarantine = new(_registry, environment.Directory, _deletions, io, logger);
        Witnesses = new(_registry, _storage, _opener, _deletions);
        Restorer = new(_storage, Rollback, _deletions, io, _services.Admission, _services.Calendar);
        _highWatermarks = new(_registry, _storage, time);
        UncleanRecovery = new(_registry, _storage, Rollback, _highWatermarks, time, logger);
        Peers = new(environment.Directory.NodeId, _registry, _services.Awake, _services.Liveness, Disk, ClusterSpace);

        // Single-replica groups do not count, because their leadership cannot be transferred.
        _drains = new(time, () => _registry.All.Count(static replica => replica.IsLeaderWithPeers));
        SpaceCheck = new(_registry, _storage, _services.Admission, ClusterSpace, options, logger);
        SpaceCheck.Run(retriesWrites: false);
        _account = new(_registry, _storage, Cleaner, time, _services.Calendar);
        _retention = new(
            _registry,
            _partitionServices.Shares,
            _partitionServices.Clock,
            options.RetentionInterval,
            environment.Directory.Disk,
            logger
        );
        _retention.Restore();
        Checkpoints = new(_registry, environment.Checkpoint, options.CheckpointInterval, time);
        _maintenance = new(Maintain, options.MaintenanceInterval, io, time);
        Scrubber = new(options, _registry, _storage, io, time, logger);
        _ticks = TickThread.Start(time, Tick, options.TickInterval);
    }

    /// <summary>
    /// Raised on an I/O thread when replicas passed to <see cref="DeletePartitions"/> are removed. Handlers must not
    /// block.
    /// </summary>
    public event Action? PartitionsDeleted
    {
        add => _deletions.Deleted += value;
        remove => _deletions.Deleted -= value;
    }

    /// <summary>Receives the other brokers' messages.</summary>
    public PeerEvents Peers { get; }

    /// <summary>The witnesses, which do not appear in the lists of partitions or full replicas.</summary>
    public Witnesses Witnesses { get; }

    /// <summary>Creates replicas from a backup.</summary>
    public ReplicaRestorer Restorer { get; }

    /// <summary>The deadlines of delayed requests, such as long-polling fetches.</summary>
    public DeadlineWheel Deadlines { get; }

    /// <summary>Marks replicas as suspect after a data directory rollback.</summary>
    public RollbackState Rollback { get; }

    /// <summary>Recovers partitions from one replica after a permanent loss of the majority.</summary>
    public UncleanRecovery UncleanRecovery { get; }

    /// <summary>The latency of this broker's disk, and the state of the other brokers' disks.</summary>
    public DiskMonitor Disk => _services.Disk;

    /// <summary>The free disk space of all live brokers.</summary>
    public ClusterSpace ClusterSpace => _services.Space;

    /// <summary>Compacts the logs.</summary>
    public Cleaner Cleaner => _partitionServices.Cleaner;

    /// <summary>Checks the logs for corruption in the background.</summary>
    public Scrubber Scrubber { get; }

    /// <summary>The suspect records that share group members have locked on this broker.</summary>
    public SuspectLocks SuspectLocks => _partitionServices.Shares.Suspects;

    internal DiskSpaceCheck SpaceCheck { get; }

    internal CheckpointWriter Checkpoints { get; }

    /// <summary>Runs the periodic disk, clock and retention checks immediately. For tests.</summary>
    public Task RunMaintenanceAsync() => _maintenance.RunAsync();

    /// <summary>The open partitions, in no particular order.</summary>
    public IEnumerable<Partition> Partitions => _registry.Partitions;

    /// <summary>The replicas of internal state machines.</summary>
    public IEnumerable<StateMachineReplica> StateMachineReplicas =>
        _registry.StateMachines.Select(static each => each.Value);

    /// <summary>The space on the data directory's file system at the last check; null if unknown.</summary>
    public DiskSpace? Space => SpaceCheck.Space;

    /// <inheritdoc cref="DiskAccount.Holders"/>
    public IReadOnlyList<DiskHolder> DiskHolders => _account.Holders;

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
    /// <see cref="ReplicationOptions.ClockSettlingTime"/>, and while <see cref="IsClockDisputed"/>. Nothing may be
    /// deleted by age while this is false.
    /// </summary>
    public bool IsClockTrusted => _partitionServices.Clock.IsTrusted;

    /// <inheritdoc cref="ClockGuard.IsDisputed"/>
    public bool IsClockDisputed
    {
        get => _partitionServices.Clock.IsDisputed;
        set => _partitionServices.Clock.IsDisputed = value;
    }

    /// <inheritdoc cref="ReplicationOptions.ClockDeviationMax"/>
    public TimeSpan ClockDeviationMax => _services.Options.ClockDeviationMax;

    /// <summary>The interval between retention checks, initialized from the options.</summary>
    public TimeSpan RetentionInterval
    {
        get => _retention.Interval;
        set => _retention.Interval = value;
    }

    /// <summary>The number of quiesced groups, which get no ticks and send no messages.</summary>
    public int QuiescedCount => _services.Liveness.QuiescedCount;

    /// <summary>The number of locally led partitions that are being reassigned.</summary>
    public int ReassignmentsInProgress => _partitionServices.CatchUp.Reassignments;

    /// <summary>Each follower broker's total lag in entries for locally led partitions, as of the last tick.</summary>
    public IReadOnlyList<(NodeId Follower, long Entries)> FollowerLags => _partitionServices.Lags.List();

    /// <summary>The number of groups that get ticks.</summary>
    public int AwakeCount => _services.Awake.Count;

    /// <inheritdoc cref="Deletions.Count"/>
    public int PendingDeletionCount => _deletions.Count;

    /// <summary>
    /// True once <see cref="Stop"/> has made all logs durable. Otherwise the clean-shutdown marker must not be written,
    /// because replicas that acknowledge from memory may have lost entries.
    /// </summary>
    public bool IsStoppedDurably => _registry.IsStopped && !_hasLeftUnsynced;

    /// <summary>False while this broker's disk is full.</summary>
    public bool AcceptsProduces => !_services.Admission.IsFull;

    /// <summary>The bytes that new replicas may take on this broker; <see cref="long.MaxValue"/> if unknown.</summary>
    public long RoomForReplicas => _services.Admission.RoomForReplicas;

    /// <summary>Finds an open partition by name.</summary>
    public bool TryGet(TopicPartition name, [NotNullWhen(true)] out Partition? partition) =>
        (partition = _registry.FindPartition(name)) is not null;

    /// <summary>Finds an open partition by its group's id.</summary>
    public bool TryGet(RaftGroupId id, [NotNullWhen(true)] out Partition? partition) =>
        (partition = _registry.FindPartition(id)) is not null;

    /// <summary>
    /// Records that a batch is about to get a retriable error because its partition is not open. Once the partition
    /// opens, the producer's later batches are rejected until the retry arrives. Look the partition up again
    /// afterwards, since it may have just opened.
    /// </summary>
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
    /// <param name="isReportCurrent">False if a leader may have reported a later membership.</param>
    public Partition OpenPartition(
        RaftGroupId id,
        TopicPartition name,
        IReadOnlyList<Member> voters,
        PartitionSettings settings,
        RaftConfiguration? reported = null,
        LogIndex? reportedIndex = null,
        LogPosition? electionFloor = null,
        bool isReportCurrent = true
    )
    {
        ArgumentNullException.ThrowIfNull(settings);
        return _opener.OpenPartition(
            new(id, name, settings),
            voters,
            ReportedMembers.Of(reported, reportedIndex),
            electionFloor,
            isReportCurrent ? MembershipSource.CurrentMetadata : MembershipSource.StaleMetadata
        );
    }

    /// <summary>Opens the replica of a group whose log holds commands to <paramref name="state"/>. Blocks.</summary>
    public StateMachineReplica OpenStateMachine(
        RaftGroupId id,
        string directory,
        IReadOnlyList<Member> voters,
        IReplicatedState state,
        StateMachineReplicaSettings settings
    ) => _opener.OpenStateMachine(id, directory, voters, state, settings);

    /// <summary>Describes the partition's local replica and witness, if open. Does not wake the group.</summary>
    public Task<ReplicaDescription[]> DescribeOpenAsync(RaftGroupId id) =>
        Task.WhenAll(
            new[] { _registry.FindPartition(id)?.Replica, Witnesses.Find(id) }
                .OfType<RaftReplica>()
                .Select(static replica => replica.DescribeAsync())
        );

    /// <summary>
    /// Adds the leader reports for the controller queued since the last call. Returns false if there are none.
    /// </summary>
    public bool TakeReports(List<PartitionReport> reports) => _partitionServices.Reports.Take(reports);

    /// <summary>Resends the leader and ISR of every locally led partition, for a new controller.</summary>
    public void ReportAll()
    {
        foreach (var partition in Partitions)
            partition.ReportAgain();
    }

    /// <summary>
    /// Prepares for shutdown: transfers all leaderships to in-sync replicas, and declines new leaderships until the
    /// host is disposed. Reads and writes continue. A group with no other in-sync replica keeps its leader.
    /// </summary>
    /// <returns>The number of multi-replica groups that this broker still leads.</returns>
    public Task<int> DrainAsync(TimeSpan timeout)
    {
        _services.Leadership.IsDraining = true;
        _registry.ReconsiderLeading();
        return _drains.WaitAsync(timeout);
    }

    /// <summary>Sets the broker that leads only as a last resort (ADR 0032), or none. One thread at a time.</summary>
    public void SetBrokerInMaintenance(NodeId broker)
    {
        if (_services.Leadership.BrokerInMaintenance == broker)
            return;
        _services.Leadership.BrokerInMaintenance = broker;
        _registry.ReconsiderLeading();
    }

    /// <summary>
    /// Makes this broker lead only as a last resort while only other brokers reach the controller (ADR 0008). One
    /// thread at a time.
    /// </summary>
    /// <returns>False if the value is unchanged.</returns>
    public bool SetCutOffFromController(bool isCutOff)
    {
        if (_services.Leadership.IsCutOffFromController == isCutOff)
            return false;
        _services.Leadership.IsCutOffFromController = isCutOff;
        _registry.ReconsiderLeading();
        return true;
    }

    /// <summary>
    /// Sets the total bytes per second that local leaders may send to lagging new replicas; null restores the
    /// configured value. Also applies to reassignments in progress.
    /// </summary>
    public void ThrottleCatchUp(long? bytesPerSecond) => _partitionServices.CatchUp.SetRate(bytesPerSecond);

    /// <summary>
    /// Overrides the idle time after which producer state expires (<c>producer.id.expiration.ms</c>).
    /// </summary>
    public void ExpireProducersAfter(TimeSpan expiration) =>
        _partitionServices.ProducerLimits.ExpirationMs = (long)expiration.TotalMilliseconds;

    /// <summary>
    /// Closes a partition and moves its directory to the trash, because the leader reported a committed configuration
    /// without this replica. The journal record is kept, since members that have not seen the removal still count this
    /// replica's votes and acknowledgements. If the replica rejoins, it starts as a refilling replica. Blocks.
    /// </summary>
    /// <param name="reportedIn">The term of the leader that reported the configuration.</param>
    /// <param name="excludedAt">The log index of that configuration.</param>
    /// <returns>
    /// False if nothing was deleted: the replica is not open, or it is a member of a later configuration and may
    /// already have acknowledged entries.
    /// </returns>
    public bool DeleteExcluded(RaftGroupId id, Term reportedIn, LogIndex excludedAt)
    {
        var own = _registry.FindPartition(id)?.Replica.DescribeAsync().GetAwaiter().GetResult();
        if (own is null || (own.Configuration!.IsMember(own.Self) && own.ConfigurationIndex > excludedAt))
            return false;
        using (_registry.ReplaceLock.EnterScope())
        {
            if (_registry.Detach(id) is not { } partition)
                return true;
            partition.Replica.Close(savesState: false);
            _storage.DeleteExcluded(id, ReplicaFolders.Of(partition.Name, id), reportedIn);
        }

        ScheduleTrashPurge();
        return true;
    }

    /// <inheritdoc cref="Deletions.Delete"/>
    public void DeletePartitions(
        IEnumerable<(RaftGroupId Id, TopicPartition Name)> partitions,
        Predicate<RaftGroupId>? isKept = null
    ) => _deletions.Delete(partitions, isKept);

    /// <summary>Deletes one partition, if it is open.</summary>
    public void DeletePartition(RaftGroupId id)
    {
        if (TryGet(id, out var partition))
            DeletePartitions([(id, partition.Name)]);
    }

    /// <summary>
    /// Lists every group that has had a local replica or witness, even if closed or reassigned away, until its topic is
    /// deleted.
    /// </summary>
    public IEnumerable<RaftGroupId> ListReplicas() =>
        _storage.Journal.ListReplicas().Select(static r => r.Key.IsForWitness ? r.Key.ForWitness : r.Key).Distinct();

    /// <summary>Lists the full replicas that are not open and may still have data on disk.</summary>
    public IReadOnlyList<RaftGroupId> ListLeftovers() =>
        [.. _storage.ListStored().Where(key => !key.IsForWitness && _registry.Find(key) is null)];

    /// <inheritdoc cref="Deletions.ScheduleTrashPurge"/>
    public void ScheduleTrashPurge() => _deletions.ScheduleTrashPurge();

    /// <summary>Runs the retention check on all partitions now. Completes when the trims are committed.</summary>
    public Task EnforceRetentionAsync() => _retention.RunAsync();

    /// <summary>Flushes and closes every group. Call after produces have stopped. Blocks.</summary>
    /// <returns>The end position of each log that is fully durable.</returns>
    public IReadOnlyDictionary<RaftGroupId, LogCheckpoint> Stop()
    {
        var checkpoints = new ConcurrentDictionary<RaftGroupId, LogCheckpoint>();
        if (_registry.IsStopped)
            return checkpoints;

        // Wait for a replica that is being reopened, so that it is closed with the others.
        using (_registry.ReplaceLock.EnterScope())
            _registry.IsStopped = true;
        _ticks.Dispose();
        _maintenance.Dispose();
        Scrubber.Dispose();
        Cleaner.Stop();
        _deletions.Stop();
        _drains.Complete(isStopping: true);
        _highWatermarks.Write();
        if (_services.Options.ClosesInParallel)
            Parallel.ForEach(_registry.All, CloseOne);
        else
            foreach (var replica in _registry.All.OrderBy(replica => replica.Id.Partition))
                CloseOne(replica);
        _hasLeftUnsynced |= _storage.Logs.Wal?.Close() == false;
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
    public void ServeShareGroups(IShareHost host)
    {
        _partitionServices.Shares.Host = host;
        foreach (var partition in Partitions)
            partition.Shares.Resume();
    }

    /// <summary>Runs on the tick timer. Skips the tick if the previous tick is still running.</summary>
    private void Tick()
    {
        if (Interlocked.Exchange(ref _isTicking, 1) != 0)
            return;
        try
        {
            using var nonBlocking = NonBlockingScope.Enter();
            var (liveness, awake, firstElections) = (_services.Liveness, _services.Awake, _services.FirstElections);
            if (Disk.Tick(liveness.Alive))
            {
                Log.DiskStateChanged(_services.Logger, Disk.Report, _services.Options.SlowDiskThreshold);
                if (Disk.IsFailed)
                    _registry.ReconsiderLeading();
            }

            liveness.Tick(awake.Count + firstElections.WaitingCount, Disk.Report, SpaceCheck.Report());
            awake.Tick(_services.Time, liveness.IsAnyPeerBacklogged);
            using (SendBatch.Begin())
                firstElections.Tick();
            _drains.Complete();
        }
        finally
        {
            Volatile.Write(ref _isTicking, 0);
        }
    }

    /// <summary>Runs on the maintenance timer, and blocks. The result completes when trims are committed.</summary>
    private Task Maintain()
    {
        var scansPartitions = ++_skippedScans > _registry.PartitionCount / PartitionsPerMaintenance;

        // Before the check, which retries stalled writes: a refill's failed write can leave much of the disk free.
        if (_services.Admission.Level != SpaceLevel.Sufficient)
            _quarantine.Run();
        SpaceCheck.Run(retriesWrites: scansPartitions);
        var isAnyDiskFull = ClusterSpace.FullBrokers.Any();
        _retention.CheckClock();
        if (scansPartitions)
        {
            _skippedScans = 0;
            _partitionServices.ProducerLimits.IsOverBrokerLimit =
                Partitions.Sum(static partition => (long)partition.ProducerCount) > ProducerLimits.BrokerMax;
            Cleaner.RunMaintenance(isAnyDiskFull);
            _account.UpdateIfDue(Space, _services.Admission.Level);
        }

        _services.MemoryModeLogs.Tick(_services.Calendar.GetUtcNow().ToUnixTimeMilliseconds());
        _storage.Logs.Wal?.Maintain();
        Checkpoints.WriteIfDue();
        _highWatermarks.WriteIfDue();
        _reopener.ScheduleDue();
        _deletions.Retry();
        if (_partitionServices.Remote is { } remote)
        {
            remote.Tick();
            foreach (var partition in Partitions)
                partition.TickTiering(SpaceCheck.WantsEviction, isAnyDiskFull);
        }

        return _retention.RunIfDueAsync(isAnyDiskFull, isAnyDiskLow: ClusterSpace.Levels.Count > 0);
    }
}
