using System.Collections.Immutable;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Records;
using RaftLog.Replication.Compaction;
using RaftLog.Replication.Producers;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Replicas.Repair;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Shares.Delivery;
using RaftLog.Replication.Tiering;
using RaftLog.Replication.Transactions;
using RaftLog.Replication.Writing;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// This broker's replica of one topic partition: a Raft group whose log holds record batches. This is the API for
/// request handlers. Members are thread-safe unless noted.
/// </summary>
/// <remarks>
/// A facade: it assembles the partition's parts, forwards calls to them, and defines the order in which they receive
/// replica events. No part knows this class.
/// </remarks>
public sealed class Partition : IReplicaListener
{
    private readonly Lock _settingsLock = new();
    private readonly PartitionServices _services;
    private readonly ReplicaPump _pump;
    private readonly ReplicatedLog _log;
    private readonly PartitionState _state;
    private readonly ProduceQueue _produces;
    private readonly PartitionReader _reader;
    private readonly PartitionReader _anyRoleReader;
    private readonly ReassignmentDriver _reassignment;
    private readonly PartitionReporter _reporter;
    private readonly PartitionTrims _trims;
    private readonly PartitionRetention _retention;
    private readonly FollowerLagContribution _lags;
    private readonly PartitionWatchers _watchers = new();
    private readonly TaskCompletionSource _settled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private (NodeId Leader, Term Epoch) _newestLeader = (NodeId.None, Term.None);
    private bool _hasChanged;
    private Partition? _successor;
    private volatile bool _isRefilling;
    private volatile bool _hasQuorumSpace = true;
    private volatile int _producerCount;
    private volatile bool _hasFullReplica;

    internal Partition(
        PublishedPartition published,
        ReplicaSettings settings,
        PartitionServices services,
        RecoveredReplica recovered,
        PartitionState state,
        IReadOnlyList<Member> initialVoters
    )
    {
        var shared = services.Replicas;
        var replica = new RaftReplica(published.Id, settings, shared, recovered, state, this);
        var (node, log, pump, commands) = (replica.Node, replica.Log, replica.Pump, replica.Commands);
        (Published, Replica, InitialVoters) = (published, replica, initialVoters);
        (_services, _state, _log, _pump) = (services, state, log, pump);

        _reporter = new(published.Id, node, log, pump, replica.Members, services.Reports);
        _reassignment = new(
            published,
            node,
            log,
            replica.Handover,
            services.CatchUp,
            shared.Liveness,
            settings.Raft.ElectionTimeoutTicks
        );
        _lags = new(services.Lags);
        var admission = new ProduceAdmission(
            published,
            node,
            log,
            state.Mirror,
            () => InSyncCount,
            shared.Admission,
            services.Uncommitted,
            settings.Raft.MaxUncommittedBytes
        );
        _produces = CreateProduceQueue(admission, settings.Raft);
        _trims = new(published, log, pump, commands, replica.TrimNotices, state, shared.Logger);
        Mirror = new(published, node, log, pump, commands, _trims, replica, state, admission, shared.Payloads);

        var aborted = new AbortedScan(published, log.Store);
        _reader = new(published, log, state, aborted, replica.Corruption, shared.Logger);
        _anyRoleReader = new(published, log, state, aborted, replica.Corruption, shared.Logger)
        {
            FollowerConsumers = replica.Consumers,
        };

        Compaction = CreateCompaction(aborted);

        var tiered = new TieredLog(
            log,
            commands,
            replica.Reads,
            replica.MissingSegments,
            state,
            state.Remote,
            replica.Compaction,
            Compaction.Compactor,
            aborted,
            services.Clock
        );
        Tiering = new(published, tiered, _trims, services.Remote, shared.Io, shared.Random, shared.Logger);
        replica.Fetcher.ReadFromStore = Tiering.ReadEntriesAsync;

        var shareReader = new ShareLogReader(published, _reader, Tiering, services.Shares);
        Shares = new(published, log, pump, commands, replica.Reads, state.Shares.Table, shareReader, services.Shares);
        _retention = new(published, log, state, _produces, _trims, Shares, services.Clock, shared.Logger);
        Publish();
    }

    /// <summary>The identity, status and settings.</summary>
    public PublishedPartition Published { get; }

    /// <inheritdoc cref="PublishedPartition.Id"/>
    public RaftGroupId Id => Published.Id;

    /// <inheritdoc cref="PublishedPartition.Name"/>
    public TopicPartition Name => Published.Name;

    /// <inheritdoc cref="PublishedPartition.Status"/>
    public PartitionStatus Status => Published.Status;

    /// <inheritdoc cref="PublishedPartition.Settings"/>
    public PartitionSettings Settings => Published.Settings;

    /// <summary>
    /// Completes when this replica can serve as leader, learns of another leader, or becomes unusable.
    /// </summary>
    public Task Settled => _settled.Task;

    /// <summary>The number of segment files in the log.</summary>
    public int SegmentCount => _log.Store.SegmentBoundaries.Length;

    /// <summary>The size on disk, including snapshots and indexes of known size.</summary>
    public long SizeInBytes => _log.Store.Bytes;

    /// <summary>The largest timestamp of the records on disk; -1 if there is none.</summary>
    public long MaxTimestampMs => _log.Store.MaxTimestampMs;

    /// <summary>
    /// True while this replica may have lost acknowledged entries and its leader is refilling it. Until the refill
    /// ends, its vote counts as that of a suspect replica.
    /// </summary>
    public bool IsRefilling => _isRefilling;

    /// <summary>Known corruption in this replica's open log, or null.</summary>
    public LogCorruption? Corruption => Replica.Corruption.Detected;

    /// <summary>
    /// The leader's report for the controller. Null unless this replica is the leader and has committed an entry in its
    /// term, because only then is the newest committed configuration certain.
    /// </summary>
    public PartitionReport? Report => _reporter.Report;

    /// <summary>
    /// The ISR size as seen by the leader; 0 on a non-leader. Produces with acks=all are rejected immediately while it
    /// is below <see cref="InSyncReplicasMin"/>.
    /// </summary>
    public int InSyncCount => _reporter.InSyncCount;

    /// <summary>The effective <c>min.insync.replicas</c>, capped at the replication factor.</summary>
    public int InSyncReplicasMin => Published.InSyncReplicasMin(_reporter.ReplicaCount);

    /// <summary>
    /// True when a witness is suspect, or does not respond to this leader. Valid while there is a <see cref="Report"/>.
    /// </summary>
    public bool HasUnhealthyWitness => _reporter.HasUnhealthyWitness;

    /// <summary>True if this replica is the leader and rejects acks=all because the ISR is too small.</summary>
    public bool LacksInSyncReplicas => Status.CanServe && InSyncCount < InSyncReplicasMin;

    /// <summary>
    /// The reason that this replica rejects produces: <see cref="DiskFailure.Full"/>, or
    /// <see cref="DiskFailure.Resources"/> for a lack of file descriptors or kernel memory. Null while the storage
    /// accepts writes.
    /// </summary>
    public DiskFailure? StorageShortage =>
        Replica.Backlog.StallCause?.Failure
        ?? (_services.Replicas.Admission.IsFull || !_hasQuorumSpace ? DiskFailure.Full : null);

    /// <summary>
    /// The voters whose disks are full. Includes other brokers only while there is a <see cref="Report"/>.
    /// </summary>
    public IEnumerable<NodeId> FullReplicas =>
        _services.Replicas.Space.FullBrokers.Where(broker =>
            Report?.Voters.Any(voter => voter.Node == broker && !voter.IsWitness) ?? broker == Replica.Node.SelfId
        );

    /// <summary>This replica's compaction progress.</summary>
    public CompactionProgress CompactionProgress => Compaction.Compactor.Progress;

    /// <inheritdoc cref="PublishedPartition.CompactionHorizon"/>
    public Offset CompactionHorizon => Published.CompactionHorizon;

    /// <summary>The delivery state of the share groups that read this partition.</summary>
    public PartitionShares Shares { get; }

    /// <summary>The records in the object store.</summary>
    public PartitionTiering Tiering { get; }

    /// <summary>The copying of another cluster's partition.</summary>
    public PartitionMirror Mirror { get; }

    internal PartitionCompaction Compaction { get; }

    /// <summary>The number of tracked idempotent producers, as of the last pump round.</summary>
    internal int ProducerCount => _producerCount;

    internal IReadOnlyList<Member> InitialVoters { get; }

    internal RaftReplica Replica { get; }

    /// <summary>
    /// Appends a validated batch and takes ownership of its payload reference. Batches posted by one thread are
    /// appended in order.
    /// </summary>
    /// <param name="batch">A batch that <c>BatchValidator</c> accepted.</param>
    /// <param name="acks">The required acknowledgement level.</param>
    /// <param name="observer">Receives the outcome once. May be null only for <see cref="AckLevel.None"/>.</param>
    /// <param name="slot">Handed back to the observer.</param>
    public void Produce(in ProducedBatch batch, AckLevel acks, IProduceObserver? observer, int slot) =>
        _produces.Post(batch, acks, observer, slot);

    /// <summary>
    /// Ends a producer's transaction in this partition, in order with <see cref="Produce"/>. Idempotent.
    /// </summary>
    /// <param name="marker">The commit or abort marker.</param>
    /// <param name="kind">Determines how the marker is matched to its transaction.</param>
    /// <param name="observer">
    /// Receives Ok once the transaction's end is committed. If no marker was needed, the outcome is a duplicate without
    /// an offset.
    /// </param>
    /// <param name="slot">Handed back to the observer.</param>
    /// <param name="onlyInTerm">See <see cref="ProducedBatch.OnlyInTerm"/>.</param>
    public void AppendMarker(
        in TransactionMarker marker,
        MarkerKind kind,
        IProduceObserver observer,
        int slot,
        Term? onlyInTerm = null
    ) =>
        Produce(
            new MarkerRequest(marker, kind).ToBatch(_services.Replicas.Payloads, onlyInTerm),
            AckLevel.Quorum,
            observer,
            slot
        );

    /// <summary>The task-based form of <see cref="AppendMarker"/>.</summary>
    public Task<ProduceOutcome> AppendMarkerAsync(TransactionMarker marker, MarkerKind kind)
    {
        var outcome = new AwaitedProduce();
        AppendMarker(marker, kind, outcome, 0);
        return outcome.Task;
    }

    /// <inheritdoc cref="AbortedScan.Between"/>
    public AbortedTransactions AbortedBetween(Offset from, Offset end) => _reader.Aborted.Between(from, end);

    /// <inheritdoc cref="PartitionReader.Read"/>
    public PartitionRead Read(Offset from, int bytesMax, bool atLeastOne, bool onlyStable) =>
        _reader.Read(from, bytesMax, atLeastOne, onlyStable);

    /// <summary>Like <c>Read</c>, but reads from disk. Blocks.</summary>
    public PartitionRead ReadFromDisk(Offset from, int bytesMax, bool atLeastOne, bool onlyStable) =>
        _reader.ReadFromDisk(from, bytesMax, atLeastOne, onlyStable);

    /// <summary>
    /// Like <c>Read</c>, or like <c>ReadFromDisk</c> if <paramref name="mayBlock"/> is true, but a follower also
    /// returns the batches that it knows to be committed (KIP-392).
    /// </summary>
    public PartitionRead ReadInAnyRole(Offset from, int bytesMax, bool atLeastOne, bool onlyStable, bool mayBlock) =>
        mayBlock
            ? _anyRoleReader.ReadFromDisk(from, bytesMax, atLeastOne, onlyStable)
            : _anyRoleReader.Read(from, bytesMax, atLeastOne, onlyStable);

    /// <summary>
    /// Returns the end offset of a leader epoch (KIP-320), or the log end offset for the current epoch (KP-19).
    /// </summary>
    public EpochEnd EndOfEpoch(Term epoch) => Tiering.Epochs.EndOf(epoch, Status.LogEndOffset);

    /// <summary>
    /// Returns the leader epoch of the batch that contains <paramref name="offset"/>, or the current epoch at the log
    /// end.
    /// </summary>
    public Term EpochAt(Offset offset) => Tiering.Epochs.At(offset);

    /// <inheritdoc cref="PartitionReader.FindByTimestamp"/>
    public TimestampLookup? FindByTimestamp(long timestampMs, bool onlyStable = false) =>
        _reader.FindByTimestamp(timestampMs, onlyStable);

    /// <inheritdoc cref="PartitionReader.FindMaxTimestamp"/>
    public TimestampLookup? FindMaxTimestamp(Offset end) => _reader.FindMaxTimestamp(end);

    /// <summary>Lists the tracked idempotent producers, for DescribeProducers. Runs on the pump.</summary>
    public Task<IReadOnlyList<ProducerDescription>> DescribeProducersAsync() =>
        _pump.QueryAsync<IReadOnlyList<ProducerDescription>>(
            () => [.. _state.Producers.Describe(_log.NowMs)],
            static () => []
        );

    /// <summary>Describes the end of the log. Runs on the pump.</summary>
    public Task<LogTail> DescribeTailAsync() =>
        _pump.QueryAsync(
            () => LogTail.Of(_state, _log.HighWatermark, _log.Store.EndOffset),
            () => new(Status.HighWatermark, Status.LogEndOffset, 0, [])
        );

    /// <summary>
    /// Subscribes <paramref name="watcher"/> to partition changes. Recheck <see cref="Status"/> afterwards, so as not
    /// to miss a concurrent change.
    /// </summary>
    public void Watch(IPartitionWatcher watcher) => _watchers.Add(watcher);

    /// <summary>Undoes <see cref="Watch"/>.</summary>
    public void Unwatch(IPartitionWatcher watcher) => _watchers.Remove(watcher);

    /// <inheritdoc cref="ILogTrimmer.TrimAsync"/>
    public Task<TrimOutcome> TrimAsync(Offset before, string reason = "DeleteRecords") =>
        _trims.TrimAsync(before, reason);

    /// <summary>
    /// Returns a leader-confirmed high watermark that covers every write acknowledged before this call, or null if
    /// confirmation fails or times out. Works on any replica.
    /// </summary>
    public Task<Offset?> ConfirmReadAsync() => Replica.Reads.ConfirmAsync();

    /// <summary>
    /// Proposes a membership change on the leader. <c>Accepted</c> means that the change has started.
    /// </summary>
    public Task<ProposeResult> ChangeConfigurationAsync(RaftConfigurationChange change) =>
        Replica.ChangeConfigurationAsync(change);

    /// <summary>
    /// Transfers leadership from this leader to another voter. <c>Accepted</c> means that the transfer has started.
    /// </summary>
    public Task<ProposeResult> TransferLeadershipAsync(NodeId target) => Replica.TransferLeadershipAsync(target);

    /// <summary>Returns the progress of all members, including the leader. Empty on a non-leader.</summary>
    public Task<IReadOnlyList<PeerProgress>> DescribeReplicasAsync() => Replica.DescribeMembersAsync();

    /// <summary>
    /// Lists the corrupt ranges found since this replica was opened, by offset. Also requests them from the other
    /// replicas again.
    /// </summary>
    public Task<IReadOnlyList<CorruptRange>> DescribeCorruptionAsync() => Replica.Repair.DescribeAsync();

    /// <summary>
    /// Replaces lost ranges, identified by offset, with gap entries, and rewrites their segments. Followers with the
    /// same corruption copy the gaps.
    /// </summary>
    public Task<DiscardOutcome> DiscardCorruptAsync(IReadOnlyList<CorruptRange> ranges) =>
        Replica.Repair.DiscardAsync(ranges);

    /// <summary>Captures this replica's diagnostic state on the pump.</summary>
    public Task<ReplicaInspection> InspectAsync() =>
        _pump.QueryAsync(Inspect, static () => new(false, default, default, [], false, 0));

    /// <summary>
    /// Sets the target voters of a reassignment. Null keeps the current voters, which cancels a reassignment and
    /// removes its learners. Call this on every replica after it opens and whenever the target changes. Only the leader
    /// acts on the target.
    /// </summary>
    public void SetTarget(ImmutableArray<Member>? target)
    {
        if (target is { IsDefaultOrEmpty: true })
            throw new ArgumentException("A partition needs at least one replica.", nameof(target));
        _pump.Post(Set, Set);

        void Set() => _reassignment.SetTarget(target);
    }

    /// <summary>
    /// Sets the preferred leader, or <see cref="NodeId.None"/> for none. Call this on every replica. Any other leader
    /// periodically tries to transfer leadership once the preferred replica is in sync and its broker is stable. When
    /// the preferred leader has just been changed, the transfer does not wait for the broker to be stable.
    /// </summary>
    public void PreferLeader(NodeId node) => Replica.PreferLeader(node);

    /// <summary>
    /// While true, this leader postpones the automatic transfer to the preferred replica, for at most
    /// <see cref="ReplicationOptions.PreferredLeaderDeferralMax"/>.
    /// </summary>
    public bool DeferPreferredLeader
    {
        get => Replica.Handover.IsDeferred;
        set => Replica.Handover.IsDeferred = value;
    }

    /// <summary>
    /// Copies the reassignment target and leader information from <paramref name="earlier"/>, this replica's instance
    /// before it was reopened.
    /// </summary>
    internal void Inherit(Partition earlier)
    {
        _reassignment.Inherit(earlier._reassignment);
        Published.ReassignmentReplicaCount = earlier.Published.ReassignmentReplicaCount;
        Published.ReportedConfigurationIndex = earlier.Published.ReportedConfigurationIndex;
        _newestLeader = earlier._newestLeader;
        Published.Publish(CurrentStatus());
        PreferLeader(earlier.Replica.Handover.Preferred);
        lock (earlier._settingsLock)
        {
            earlier._successor = this;
            if (earlier.Settings != Settings)
                Configure(earlier.Settings);
        }
    }

    /// <summary>Applies the settings, also to a reopened instance that is replacing this one. Thread-safe.</summary>
    public void Configure(PartitionSettings settings)
    {
        lock (_settingsLock)
        {
            var wasMirrored = Settings.IsMirrored;
            Published.Settings = settings;
            Replica.Configure(settings.ToLogOptions(), !settings.SyncsBeforeAck);
            Compaction.Check(mayOrder: true);
            if (wasMirrored && !settings.IsMirrored)
                _pump.Post(Mirror.Promote);
            _successor?.Configure(settings);
        }
    }

    /// <summary>On the leader, proposes a trim of the whole segments that exceed the retention limits.</summary>
    /// <returns>Completes when the trim is committed or has failed.</returns>
    internal Task EnforceRetentionAsync()
    {
        // Appends remove expired producers, but an idle partition has none.
        if (ProducerCount > 0 && _services.Clock.IsTrusted)
            _pump.Post(() => _state.Producers.RemoveExpired(_log.NowMs));
        return Replica.Commands.SubmitAsync(_retention.Decide, static outcome => outcome, freesSpace: true);
    }

    /// <summary>Queues the partition's report again, even if it is unchanged.</summary>
    internal void ReportAgain() => _reporter.ReportAgain();

    /// <summary>Called when broker liveness changes. Does not wake a quiesced group.</summary>
    internal void LivenessChanged() => _reporter.LivenessChanged();

    bool IReplicaListener.MayQuiesce => _produces.IsEmpty && !_reassignment.IsInProgress && !Mirror.IsPromotionDue;

    bool IReplicaListener.NeedsTicks =>
        _reassignment.NeedsTicks || _produces.NeedsTicks || _trims.IsInProgress || Mirror.IsPromotionDue;

    /// <summary>Called by maintenance. Only the leader can evict, so it also does for a full follower.</summary>
    internal void TickTiering(bool isDiskLow, bool isAnyDiskFull)
    {
        if (isAnyDiskFull && Status.IsLeader)
            _pump.Post(() => _hasFullReplica = _log.WorstSpaceLevel == SpaceLevel.Full);
        Tiering.Tick(isDiskLow || (isAnyDiskFull && _hasFullReplica));
    }

    void IReplicaListener.Committed(LogIndex index)
    {
        _hasChanged = true;
        _produces.Committed(index);
        _trims.DropSegments();
        CheckForMissingSegments();
        Compaction.Committed();
    }

    void IReplicaListener.Ticked()
    {
        if (Replica.Node.IsLeader)
            _reporter.RequestRefresh();
        _lags.Ticked(Replica.Node.SelfId, Replica.Node.LastIndex, Replica.Members.CopyProgress());
        _reassignment.TakeStep();
        _produces.Ticked();
        CheckForMissingSegments();
        _trims.Ticked();
        Mirror.Promote();
    }

    void IReplicaListener.DiskFilled() => _produces.FailUncommittedOnFullDisk();

    void IReplicaListener.RoleChanged()
    {
        _hasChanged = true;
        _reporter.RequestRefresh();
        _produces.RoleChanged();
        if (Replica.Node.IsLeader)
            return;
        _lags.Clear();
        _reassignment.LeadershipEnded();
    }

    void IReplicaListener.Stopped()
    {
        _hasChanged = true;
        _lags.Clear();
        _reassignment.LeadershipEnded();
        _produces.Stopped();
    }

    void IReplicaListener.CheckInvariants()
    {
        _log.CheckInvariants();
        Invariant.Check(_state.Transactions.LastStableOffset <= _log.HighWatermark);

        // A follower can apply a trim or a snapshot before it learns that the records below are committed.
        Invariant.Check(_state.LogStartOffset <= _log.HighWatermark || !_log.CanServe);
    }

    void IReplicaListener.RoundEnded()
    {
        _produces.RoundEnded();
        _trims.RoundEnded();
        _reporter.RoundEnded();
        if (!_log.LeaderId.IsNone)
            _newestLeader = (_log.LeaderId, _log.Term);
        var current = Publish();
        Shares.RoundEnded();
        if (
            !_settled.Task.IsCompleted
            && (
                current.CanServe
                || current.Health > ReplicaHealth.DiskFull
                || (!current.IsLeader && !current.Leader.IsNone)
            )
        )
            _settled.TrySetResult();
        if (!_hasChanged)
            return;
        _hasChanged = false;

        // A fetch session skips a partition until it is notified, so that must precede the producers' responses.
        if (_watchers.NotificationOf(this) is { } notification)
            _pump.DeferFirst(notification);
    }

    private void CheckForMissingSegments() =>
        Replica.MissingSegments.Check(Offset.Max(_state.PendingLogStartOffset, _state.LocalStart));

    private ProduceQueue CreateProduceQueue(ProduceAdmission admission, RaftOptions raft)
    {
        var (node, shared) = (Replica.Node, _services.Replicas);
        var idempotence = new IdempotenceCheck(Id, node, _state.Producers, shared.Time, _services.Unopened);
        return new(
            node,
            _log,
            _pump,
            Replica,
            admission,
            idempotence,
            new(Name, _state.Producers),
            new(node, _log.Store, _state, _pump, Replica.Reads, idempotence),
            raft.ElectionTimeoutTicks
        )
        {
            Timer = shared.Observer is { } observer ? new(shared.Time, observer) : null,
        };
    }

    private PartitionCompaction CreateCompaction(AbortedScan aborted)
    {
        var (tracker, orders) = (Replica.Compaction, _state.Compaction);
        var compactor = new ReplicaCompactor(
            Published,
            _log,
            _pump,
            Replica,
            tracker,
            Replica.Repair,
            _state,
            _state.Transactions,
            aborted,
            _services.Cleaner
        );
        if (orders.IsUsed)
            compactor.Load();
        return new(
            compactor,
            _log,
            _pump,
            Replica,
            Replica.Commands,
            tracker,
            _state,
            orders,
            _state.Producers,
            Mirror.CompactableEnd,
            _services.Clock,
            _services.Replicas.Admission
        );
    }

    private ReplicaInspection Inspect() =>
        new(
            _log.IsLeader && Replica.Members.HasLiveQuorum,
            Replica.Node.LastIndex,
            Replica.Node.AckableIndex,
            Replica.Members.ListInSync(),
            Replica.Members.CopyProgress().ToArray().Any(static peer => peer.IsHeldBack),
            _services.CatchUp.Reassignments
        )
        {
            AwaitedVoters = [.. _reassignment.AwaitedVoters.Select(static voter => voter.Node)],
        };

    /// <summary>Publishes the pump's state to other threads.</summary>
    private PartitionStatus Publish()
    {
        // A failed replica may have stopped during replay, and so may not know every open transaction.
        if (!_log.IsStopped)
            _state.Transactions.Advance(
                _log.CommitIndex,
                _log.HighWatermark,
                Offset.Max(_state.LogStartOffset, _log.Store.FirstOffset)
            );
        (_isRefilling, _producerCount) = (Replica.Node.IsSuspect && !_log.IsStopped, _state.Producers.Count);
        _hasQuorumSpace = !_log.LacksSpaceToCommit;
        var current = CurrentStatus();
        Published.Publish(current);
        return current;
    }

    private PartitionStatus CurrentStatus() =>
        new()
        {
            Health = _log.Health,
            IsLeader = _log.IsLeader,
            CanServe = _log.CanServe,
            CanServeAsFollower = Replica.CanServeAsFollower,
            Leader = _log.LeaderId,
            LeaderEpoch = Replica.Node.Term,
            NewestLeader = _newestLeader.Leader,
            NewestLeaderEpoch = _newestLeader.Epoch,
            LogStartOffset = _state.FirstReadable(
                Replica.MissingSegments.MayExistElsewhere
                    ? Replica.MissingSegments.LogStartOffset
                    : _log.Store.FirstOffset
            ),
            WithheldEnd = Replica.WithheldEnd,
            HighWatermark = _log.HighWatermark,
            LastStableOffset = _state.Transactions.LastStableOffset,
            Aborted = _state.Transactions.StableAborted,
            CompactionEnd = _state.CompactionEnd,
            MirroredGapsEnd = _state.Mirror.GapsEnd,
            Undecided = _state.Transactions.Undecided,
            LogEndOffset = _log.Store.EndOffset,
        };
}
