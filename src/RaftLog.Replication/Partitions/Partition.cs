using System.Collections.Immutable;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Records;
using RaftLog.Replication.Compaction;
using RaftLog.Replication.Replicas;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// This broker's replica of one topic partition: a Raft group whose log holds record batches. What handlers see of it; every member
/// may be called from any thread unless it says otherwise.
/// </summary>
/// <remarks>
/// Each duty has an owner that keeps its state. Here is what they are asked for from outside, and the order in which they hear of what happens in the
/// group.
/// </remarks>
public sealed class Partition : IReplicaListener
{
    private readonly ReplicationServices _services;
    private readonly PartitionLog _log;
    private readonly PartitionState _state;
    private readonly ProduceQueue _produces;
    private readonly PartitionReader _reader;
    private readonly PartitionMove _move;
    private readonly PartitionReporter _reporter;
    private readonly PartitionTrims _trims;
    private readonly PartitionProducers _producers;
    private readonly LagShare _lags;
    private readonly PartitionWatchers _watchers;
    private readonly PublishedStatus _status;
    private readonly TaskCompletionSource _settled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private PartitionSettings _settings;
    private (NodeId Leader, Term Epoch) _newestLeader = (NodeId.None, Term.None);
    private bool _hasMoved;
    private bool _isRefilling;

    internal Partition(
        RaftGroupId id,
        TopicPartition name,
        PartitionSettings settings,
        ReplicaSettings groupSettings,
        ReplicationServices services,
        RecoveredReplica recovered,
        PartitionState state,
        IReadOnlyList<Member> initialVoters)
    {
        Id = id;
        InitialVoters = initialVoters;
        Name = name;
        _settings = settings;
        _services = services;
        _log = recovered.Log;
        _state = state;
        Replica = new RaftReplica(id, groupSettings, services, recovered, state, this);
        _produces = new ProduceQueue(this, Replica, state, services);
        _reader = new PartitionReader(this, _log, services);
        _move = new PartitionMove(Replica, services);
        _reporter = new PartitionReporter(this, Replica, services.Reports);
        _trims = new PartitionTrims(this, Replica, state, services);
        _producers = new PartitionProducers(Replica, state.Producers, state.Transactions, services);
        Compaction = new PartitionCompaction(this, Replica, state, services);
        _lags = new LagShare(Replica, services.Lags);
        _watchers = new PartitionWatchers(this);
        AdvanceTransactions();
        _status = new PublishedStatus(CurrentStatus());
        _isRefilling = Replica.Node.IsSuspect && Replica.Health < PartitionHealth.Failed;
    }

    /// <summary>The group's identity: topic id and partition.</summary>
    public RaftGroupId Id { get; }

    /// <summary>The partition's name.</summary>
    public TopicPartition Name { get; }

    /// <summary>What is known of the partition now; the fields belong together.</summary>
    public PartitionStatus Status => _status.Read();

    /// <summary>The topic's configuration as far as partitions act on it.</summary>
    public PartitionSettings Settings
    {
        get => Volatile.Read(ref _settings);
        internal set => Volatile.Write(ref _settings, value);
    }

    /// <summary>Completes when this replica first knows a leader it can name, or cannot be used at all.</summary>
    public Task Settled => _settled.Task;

    /// <summary>How many segment files the log has.</summary>
    public int SegmentCount => _log.SegmentBoundaries.Length;

    /// <summary>Bytes on disk, snapshots and indexes included as far as they are known.</summary>
    public long SizeInBytes => _log.Bytes;

    /// <summary>
    /// True while this replica may have lost what it acknowledged, and is being filled again by its leader; it does not count as a clean vote
    /// until then.
    /// </summary>
    public bool IsRefilling => Volatile.Read(ref _isRefilling);

    /// <summary>A place where this replica's log does not read back, though it is in use; null when none is known.</summary>
    public LogDamage? Damage => Replica.Care.Damage;

    /// <summary>
    /// What the controller should know; null while this replica does not lead with an entry of its own term committed, which is when it knows
    /// the newest committed configuration for certain.
    /// </summary>
    public PartitionReport? Report => _reporter.Report;

    /// <summary>
    /// The voters that keep up, as the leader sees them; 0 when this replica does not lead. acks=all is refused at once while there are fewer
    /// than <see cref="InSyncReplicasMin"/>.
    /// </summary>
    public int InSyncCount => _reporter.InSyncCount;

    /// <summary>
    /// What <c>min.insync.replicas</c> comes to here: no more than the partition has replicas, or a topic with one replica could never take
    /// acks=all where the default is two.
    /// </summary>
    public int InSyncReplicasMin => Math.Min(Settings.MinInSyncReplicas, _reporter.ReplicaCount);

    /// <summary>True when a witness is suspect, or does not respond to this leader. Valid while there is a <see cref="Report"/>.</summary>
    public bool HasUnhealthyWitness => _reporter.HasUnhealthyWitness;

    /// <summary>True while this replica leads, and refuses acks=all because too few are in sync.</summary>
    public bool LacksInSyncReplicas => Status.CanServe && InSyncCount < InSyncReplicasMin;

    /// <summary>
    /// The reason that this replica rejects produces: <see cref="DiskFailure.Full"/>, or <see cref="DiskFailure.Resources"/> for a lack of file descriptors
    /// or kernel memory. Null while the storage accepts them.
    /// </summary>
    public DiskFailure? StorageShortage => Replica.Backlog.StallCause?.Failure ?? (_services.IsOutOfDiskSpace ? DiskFailure.Full : null);

    /// <summary>How far this replica has compacted its log.</summary>
    public CompactionProgress CompactionProgress => Compaction.Progress;

    /// <summary>Below it, tombstones and markers may go at any moment. What they ended was gone before it moved there.</summary>
    public Offset CompactionHorizon => Compaction.Horizon;

    internal PartitionCompaction Compaction { get; }

    /// <summary>How many idempotent producers are remembered, as of the last round of the pump.</summary>
    internal int ProducerCount => _producers.Count;

    internal IReadOnlyList<Member> InitialVoters { get; }

    internal RaftReplica Replica { get; }

    /// <summary>The first readable offset, as of now; pump only.</summary>
    internal Offset LogStartOffset => Offset.Max(_state.LogStartOffset, _log.FirstOffset);

    /// <summary>
    /// Appends a validated batch. Batches posted by one thread are appended in that order. The batch's payload reference is taken over.
    /// </summary>
    /// <param name="batch">What <c>BatchValidator</c> accepted.</param>
    /// <param name="acks">When to answer.</param>
    /// <param name="observer">Told once how it ended; may be null only for <see cref="AckLevel.None"/>.</param>
    /// <param name="slot">Handed back to the observer.</param>
    public void Produce(in ProducedBatch batch, AckLevel acks, IProduceObserver? observer, int slot) => _produces.Post(batch, acks, observer, slot);

    /// <summary>Ends a producer's transaction here, in order with <see cref="Produce"/>. May be repeated at any time: it takes effect once.</summary>
    /// <param name="marker">What was decided.</param>
    /// <param name="kind">How it names its transaction.</param>
    /// <param name="observer">Hears Ok when the transaction's end is committed; as a duplicate, without an offset, when nothing had to be appended.</param>
    /// <param name="slot">Handed back to the observer.</param>
    /// <param name="onlyInTerm">See <see cref="ProducedBatch.OnlyInTerm"/>.</param>
    public void AppendMarker(in TransactionMarker marker, MarkerKind kind, IProduceObserver observer, int slot, Term? onlyInTerm = null) =>
        _produces.Post(new MarkerRequest(marker, kind), onlyInTerm, observer, slot);

    /// <summary>As <see cref="AppendMarker"/>.</summary>
    public Task<ProduceOutcome> AppendMarkerAsync(TransactionMarker marker, MarkerKind kind)
    {
        var outcome = new AwaitedProduce();
        AppendMarker(marker, kind, outcome, 0);
        return outcome.Task;
    }

    /// <summary>
    /// The aborted transactions that reach into a range of stable offsets; <paramref name="end"/> is exclusive. Blocks if the oldest have to be found in the log.
    /// </summary>
    /// <exception cref="StorageFailedException">The disk refused a read.</exception>
    /// <exception cref="LogCorruptException">The outcome of a transaction is lost.</exception>
    public AbortedTransactions AbortedBetween(Offset from, Offset end) => _reader.AbortedBetween(from, end);

    /// <summary>Says that compaction has removed this replica's aborted records below <paramref name="before"/>, from disk and memory, for good.</summary>
    public void ForgetAborted(Offset before) => _producers.ForgetAborted(before);

    /// <summary>
    /// Reads whole batches from <paramref name="from"/> (inclusive) up to what the reader may see. Never blocks: answers
    /// <see cref="ReadStatus.NotInMemory"/> when the batches are on disk only.
    /// </summary>
    /// <param name="from">An offset; one inside a batch reads that batch (KP-29).</param>
    /// <param name="bytesMax">Soft limit in bytes.</param>
    /// <param name="atLeastOne">True to return the first batch even if it is larger than the limit (KIP-74).</param>
    /// <param name="onlyStable">True for read_committed.</param>
    public PartitionRead Read(Offset from, int bytesMax, bool atLeastOne, bool onlyStable) => _reader.Read(from, bytesMax, atLeastOne, onlyStable);

    /// <summary>The same from disk. Blocks.</summary>
    public PartitionRead ReadFromDisk(Offset from, int bytesMax, bool atLeastOne, bool onlyStable) =>
        _reader.ReadFromDisk(from, bytesMax, atLeastOne, onlyStable);

    /// <summary>Where an epoch ended (KIP-320); the log end for the current one (KP-19).</summary>
    public EpochEnd EndOfEpoch(Term epoch) => _log.Epochs.EndOf(epoch, Status.LogEndOffset);

    /// <summary>The epoch of the batch that holds <paramref name="offset"/>; the current one at the log end.</summary>
    public Term EpochAt(Offset offset) => _log.Epochs.At(offset);

    /// <summary>
    /// The first record at or after <paramref name="timestampMs"/> below the high watermark (or last stable offset); null when there is
    /// none. Blocks.
    /// </summary>
    /// <exception cref="StorageFailedException">The disk refused a read.</exception>
    /// <exception cref="LogCorruptException">What was read is not what was written.</exception>
    public TimestampLookup? FindByTimestamp(long timestampMs, bool onlyStable = false)
    {
        var status = Status;
        return new TimestampSearch(_log, status.LogStartOffset, onlyStable ? status.LastStableOffset : status.HighWatermark).FindFirst(timestampMs);
    }

    /// <summary>
    /// The record with the largest timestamp below <paramref name="end"/> (exclusive), the first of several (KIP-734); null when there is none.
    /// Blocks.
    /// </summary>
    /// <exception cref="StorageFailedException">The disk refused a read.</exception>
    /// <exception cref="LogCorruptException">What was read is not what was written.</exception>
    public TimestampLookup? FindMaxTimestamp(Offset end) => new TimestampSearch(_log, Status.LogStartOffset, end).FindMax();

    /// <summary>The idempotent producers this partition remembers (DescribeProducers), as of a moment on the pump.</summary>
    public Task<IReadOnlyList<ProducerDescription>> DescribeProducersAsync() => _producers.DescribeAsync();

    /// <summary>Has <paramref name="watcher"/> told when the partition moves. Check <see cref="Status"/> again afterwards: it may just have.</summary>
    public void Watch(IPartitionWatcher watcher) => _watchers.Add(watcher);

    /// <summary>Undoes <see cref="Watch"/>.</summary>
    public void Unwatch(IPartitionWatcher watcher) => _watchers.Remove(watcher);

    /// <summary>Moves the log's start to <paramref name="before"/> (exclusive end of what goes); -1 stands for the high watermark (KP-37).</summary>
    public Task<TrimOutcome> TrimAsync(Offset before) => _trims.TrimAsync(before);

    /// <summary>
    /// The high watermark at a moment after this call at which it covered everything acknowledged before, confirmed by the leader; null when
    /// that could not be had in time. Any replica may be asked.
    /// </summary>
    public Task<Offset?> ConfirmReadAsync() => Replica.Reads.ConfirmAsync();

    /// <summary>Changes who votes and who learns, when this replica leads. Accepted means begun.</summary>
    public Task<ProposeResult> ChangeConfigurationAsync(RaftConfigurationChange change) => Replica.Members.ChangeAsync(change);

    /// <summary>Hands the leadership to another voter, when this replica leads. Accepted means begun.</summary>
    public Task<ProposeResult> TransferLeadershipAsync(NodeId target) => Replica.Handover.TransferAsync(target);

    /// <summary>The members' progress as the leader knows it, itself included; empty when this replica does not lead.</summary>
    public Task<IReadOnlyList<PeerProgress>> DescribeReplicasAsync() => Replica.Members.DescribeAsync();

    /// <summary>The corrupt ranges that this replica has met since it was opened, by offset. Also asks the other replicas for them again.</summary>
    public Task<IReadOnlyList<CorruptRange>> DescribeCorruptionAsync() => Replica.Repair.DescribeAsync();

    /// <summary>Replaces lost ranges, named by their offsets, by gaps. Rewrites their segments. Followers with the same corruption copy the gaps.</summary>
    public Task<DiscardOutcome> DiscardCorruptAsync(IReadOnlyList<CorruptRange> ranges) => Replica.Repair.DiscardAsync(ranges);

    /// <summary>How this replica does, as of a moment on the pump.</summary>
    public Task<ReplicaInspection> InspectAsync() => ReplicaInspection.TakeAsync(Replica, _services, _move);

    /// <summary>
    /// Says who should vote; null when the present members should stay, which ends a move where it is: newcomers that do not vote yet are taken
    /// out again. To be told on every replica, after it was opened and whenever it changes; leaders act, and forget what is reached.
    /// </summary>
    public void SetTarget(ImmutableArray<Member>? target)
    {
        if (target is { IsDefaultOrEmpty: true }) throw new ArgumentException("A partition keeps at least one replica.", nameof(target));
        _move.SetTarget(target);
    }

    /// <summary>
    /// The replica that leads when it can: a leader that is not it hands over, now and then, once it is in sync and its broker is stable.
    /// A change of the preferred replica does not wait for that stability. <see cref="NodeId.None"/> for no preference. To be told on every replica.
    /// </summary>
    public void PreferLeader(NodeId node) => Replica.Handover.Prefer(node);

    /// <summary>
    /// While true, this leader postpones the automatic transfer to the preferred replica, for at most <see cref="ReplicationOptions.PreferredLeaderDeferralMax"/>.
    /// </summary>
    public bool DeferPreferredLeader
    {
        get => Replica.Handover.IsDeferred;
        set => Replica.Handover.IsDeferred = value;
    }

    /// <summary>Takes over what <paramref name="earlier"/>, the same replica before it was opened anew, had been told.</summary>
    internal void Inherit(Partition earlier)
    {
        _move.Inherit(earlier._move);
        _newestLeader = earlier._newestLeader;
        _status.Write(CurrentStatus());
        PreferLeader(earlier.Replica.Handover.Preferred);
    }

    /// <summary>Looks for whole segments that retention no longer keeps, and trims them by a committed entry. Only a leader does.</summary>
    /// <returns>Completes when that is committed, or cannot be.</returns>
    internal Task EnforceRetentionAsync()
    {
        _producers.ForgetExpired();
        return _trims.EnforceRetentionAsync();
    }

    /// <summary>Has the partition report again, whatever it reported before.</summary>
    internal void ReportAgain() => _reporter.ReportAgain();

    /// <summary>Brokers died or came back. Does not wake a sleeping group.</summary>
    internal void LivenessChanged() => _reporter.LivenessChanged();

    bool IReplicaListener.MayRest => _produces.IsEmpty && !_move.IsUnderWay;

    bool IReplicaListener.NeedsTicks => _move.NeedsTicks || _produces.NeedsTicks;

    void IReplicaListener.Committed(LogIndex index)
    {
        _hasMoved = true;
        _produces.Committed(index);
        _trims.DropSegments();
        Replica.Repair.MissingSegments.Check(_state.PendingLogStartOffset);
        Compaction.Committed();
    }

    void IReplicaListener.Ticked()
    {
        if (Replica.Node.IsLeader) _reporter.LookAgain();
        _lags.Ticked();
        _move.TakeStep();
        _produces.Ticked();
    }

    void IReplicaListener.DiskFilled() => _produces.FailParkedOnFullDisk();

    void IReplicaListener.RoleChanged()
    {
        _hasMoved = true;
        _reporter.LookAgain();
        _produces.RoleChanged();
        if (Replica.Node.IsLeader) return;
        _lags.Clear();
        _move.LeadershipEnded();
    }

    void IReplicaListener.Stopped()
    {
        _hasMoved = true;
        _lags.Clear();
        _move.LeadershipEnded();
        _produces.Stopped(Replica.Health == PartitionHealth.Closed ? ProduceStatus.Deleted : ProduceStatus.StorageError);
    }

    void IReplicaListener.RoundEnded()
    {
        _produces.RoundEnded();
        _trims.RoundEnded();
        _reporter.RoundEnded();
        _producers.RoundEnded();
        AdvanceTransactions();
        Volatile.Write(ref _isRefilling, Replica.Node.IsSuspect && Replica.Health < PartitionHealth.Failed);
        if (!Replica.LeaderId.IsNone) _newestLeader = (Replica.LeaderId, Replica.Node.Term);
        var current = CurrentStatus();
        _status.Write(current);
        if (!_settled.Task.IsCompleted && (current.CanServe || current.Health > PartitionHealth.DiskFull || (!current.IsLeader && !current.Leader.IsNone)))
            _settled.TrySetResult();
        if (!_hasMoved) return;
        _hasMoved = false;
        _watchers.TellMoved(Replica);
    }

    /// <summary>Not for a replica that has stopped while it replayed its log: it may not know of every open transaction.</summary>
    private void AdvanceTransactions()
    {
        if (Replica.Health < PartitionHealth.Failed) _state.Transactions.Advance(Replica.CommitIndex, Replica.HighWatermark, LogStartOffset);
    }

    private PartitionStatus CurrentStatus() => new()
    {
        Health = Replica.Health,
        IsLeader = Replica.IsLeader,
        CanServe = Replica.CanServe,
        Leader = Replica.LeaderId,
        LeaderEpoch = Replica.Node.Term,
        NewestLeader = _newestLeader.Leader,
        NewestLeaderEpoch = _newestLeader.Epoch,
        LogStartOffset = LogStartOffset,
        HighWatermark = Replica.HighWatermark,
        LastStableOffset = _state.Transactions.LastStableOffset,
        Aborted = _state.Transactions.StableAborted,
        CompactionEnd = _state.CompactionEnd,
        Undecided = _state.Transactions.Undecided,
        LogEndOffset = _log.EndOffset,
    };
}
