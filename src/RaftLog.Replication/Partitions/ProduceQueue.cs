using System.Collections.Concurrent;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// What producers send to a partition, from its arrival to its answer. The one place that decides whether a batch is appended, waits in its order, or
/// is refused. For the pump only, unless a member says otherwise.
/// </summary>
/// <remarks>
/// A batch waits <em>before</em> its append while the leadership is handed over in an orderly way, and while more comes than gets committed and
/// written. In both cases a refusal would cost more than the wait: a client that hears it can only be told that somebody else will lead, asks around,
/// hears the old leader's name and waits longer each time; and what was sent behind the refused batch would be written before its retry. After its
/// append it waits until its entry, of the same term and index, is committed. The first batch of a transaction also waits for its
/// coordinator, in the <see cref="VerificationGuard"/>.
/// </remarks>
internal sealed class ProduceQueue
{
    private const int IdleMax = 256;

    private readonly Partition _partition;
    private readonly RaftReplica _replica;
    private readonly RaftNode _node;
    private readonly ReplicationServices _services;
    private readonly ProducerTable _producers;
    private readonly IdempotenceCheck _idempotence;
    private readonly VerificationGuard _guard;
    private readonly ConcurrentQueue<PendingProduce> _idle = new();

    // Before the append.
    private readonly Queue<PendingProduce> _held = new();
    private PendingProduce? _released;
    private bool _isReleasing;
    private long _countedBytes;

    // After it.
    private readonly Queue<PendingProduce> _parked = new();
    private readonly List<PendingProduce> _parkedDuplicates = [];
    private readonly OwnSyncs _syncs;
    private LogIndex _lastParked;
    private int _diskFullTicks;

    // Appended and not committed when this replica stepped down for its successor: their fate is unknown.
    private readonly Queue<PendingProduce> _orphans = new();
    private bool _isBetweenLeaders;
    private int _ticksBetweenLeaders;

    internal ProduceQueue(Partition partition, RaftReplica replica, PartitionState state, ReplicationServices services)
    {
        (_partition, _replica, _node, _producers, _services) = (partition, replica, replica.Node, state.Producers, services);
        _idempotence = new IdempotenceCheck(replica, state.Producers, services);
        _guard = new VerificationGuard(partition, this, state.Producers);
        _syncs = new OwnSyncs(services.Time);
    }

    /// <summary>True when nothing waits here.</summary>
    internal bool IsEmpty => _parked.Count == 0 && _parkedDuplicates.Count == 0 && _held.Count == 0 && _orphans.Count == 0 && _guard.IsEmpty;

    /// <summary>Producers may give up batches that are held. That is noticed at ticks.</summary>
    internal bool NeedsTicks => _held.Count > 0;

    /// <summary>Takes a batch in; any thread.</summary>
    internal void Post(in ProducedBatch batch, AckLevel acks, IProduceObserver? observer, int slot)
    {
        if (!_idle.TryDequeue(out var produce)) produce = new PendingProduce(this);
        produce.Start(batch, acks, observer, slot);
        if (_services.Observer is not null) produce.PostedAt = _services.Time.GetTimestamp();
        _replica.Post(produce);
    }

    /// <summary>Takes a marker in; any thread.</summary>
    internal void Post(MarkerRequest marker, Term? onlyInTerm, IProduceObserver observer, int slot) =>
        Post(marker.ToBatch(_services.Payloads, onlyInTerm), AckLevel.Quorum, observer, slot);

    /// <summary>An answer has left; any thread.</summary>
    internal void Recycle(PendingProduce produce)
    {
        if (_idle.Count < IdleMax) _idle.Enqueue(produce);
    }

    /// <summary>Appends a client's batch, or lets it wait behind those that came before it.</summary>
    internal void Arrived(PendingProduce produce)
    {
        FollowHandover();
        if (_held.Count == 0 && !_isBetweenLeaders && !HasToWait(produce))
        {
            Append(produce);
            return;
        }

        // Handovers are short, so keep reading the connection. A partition that has too much to do pauses it.
        _held.Enqueue(produce);
        if (!_isBetweenLeaders) produce.Pause(true);
    }

    /// <summary>A coordinator has answered. A batch of another epoch, or one that a marker has overtaken, asks again.</summary>
    internal void Verified(TransactionVerification verification, ProduceStatus status)
    {
        if (!_guard.TryEnd(verification)) return;
        foreach (var produce in verification.Waiting)
        {
            if (produce.Batch.ProducerEpoch != verification.ProducerEpoch) continue;
            if (status == ProduceStatus.Unverified) Refuse(produce, status);
            else if (status != ProduceStatus.Ok) Answer(produce, status);
            else if (!verification.IsOvertaken) produce.VerifiedIn = verification.Term;
        }

        verification.Waiting.RemoveAll(static produce => produce.IsAnswered);
        HoldFirst(verification.Waiting);
        Release();
    }

    /// <summary>The batch whose append threw is in no queue any more.</summary>
    internal void ReleaseThrew() => _released?.Threw(_replica);

    internal void Answer(PendingProduce produce, ProduceStatus status) => produce.Answer(_replica, new ProduceOutcome(
        status, produce.BaseOffset, produce.LogAppendTimeMs, _partition.LogStartOffset, _node.LeaderId, _node.Term, produce.IsDuplicate)
    {
        Times = produce.Times,
    });

    /// <summary>
    /// Answers what is committed. Only a leader has parked batches, and it fails them all when its term ends: what is parked here was appended in the
    /// term that commits it.
    /// </summary>
    internal void Committed(LogIndex commitIndex)
    {
        while (_parked.TryPeek(out var produce) && produce.Index <= commitIndex && HasEnoughReplicas(produce.Index))
        {
            _parked.Dequeue();
            if (_services.Observer is { } observer) TimeCommit(produce, observer);
            Answer(produce, ProduceStatus.Ok);
        }

        for (var i = _parkedDuplicates.Count - 1; i >= 0; i--)
        {
            if (_parkedDuplicates[i].Index > commitIndex || !HasEnoughReplicas(_parkedDuplicates[i].Index)) continue;
            Answer(_parkedDuplicates[i], ProduceStatus.Ok);
            _parkedDuplicates.RemoveAt(i);
        }
    }

    internal void RoleChanged()
    {
        _idempotence.RoleChanged();
        if (_node.IsLeader) return;
        FollowHandover();
        if (_isBetweenLeaders) OrphanParked();
        else FailParked(ProduceStatus.NotLeader);
        HoldFirst(_guard.TakeAll());
    }

    internal void Ticked()
    {
        if (_isBetweenLeaders && !_node.IsLeader) _ticksBetweenLeaders++;
        FailParkedOnFullDisk();
        DropWhatNobodyAwaits();
    }

    /// <summary>
    /// A full disk here need not hold up a commit that others can reach without it, so those get an election timeout; after that, and at once
    /// where there are no others, the client hears that it should try again. Its records may still be written when there is room: their fate
    /// is unknown, as after any such error, and a retry of an idempotent producer is recognised.
    /// </summary>
    internal void FailParkedOnFullDisk()
    {
        if (_replica.Health != PartitionHealth.DiskFull)
        {
            _diskFullTicks = 0;
            return;
        }

        if (_node.IsLoneVoter() || ++_diskFullTicks > _replica.Settings.Raft.ElectionTimeoutTicks) FailParked(ProduceStatus.StorageError);
    }

    /// <summary>At the end of each round: tells the broker what is under way here, and goes on with what waited.</summary>
    internal void RoundEnded()
    {
        // When a replica beyond the majority catches up, the commit does not move. But min.insync.replicas may wait for it.
        if (_partition.Settings.MinInSyncReplicas > 1 && _node.IsLeader) Committed(_replica.CommitIndex);
        if (_services.Observer is not null) _syncs.RoundEnded(_node.AckableIndex, _parked.Count > 0 ? _lastParked : null);
        CountUncommitted();
        FollowHandover();
        if (_isBetweenLeaders) return;
        while (_orphans.TryDequeue(out var produce)) Refuse(produce, ProduceStatus.NotLeader);
        if (_isReleasing || !_held.TryPeek(out var next) || HasToWait(next)) return;

        // As an operation of its own: what a leader appends has to be followed by carrying it out.
        _isReleasing = true;
        _replica.Post(new ReleaseOperation(this));
    }

    /// <summary>The replica is of no use any more.</summary>
    internal void Stopped(ProduceStatus status)
    {
        FailParked(status);
        EndHandover();
        while (_orphans.TryDequeue(out var produce)) Refuse(produce, status);
        HoldFirst(_guard.TakeAll());
        while (_held.Count > 0) Refuse(TakeHeld(), status);
    }

    private void Append(PendingProduce produce)
    {
        var refusal = Refusal(produce);
        if (refusal != ProduceStatus.Ok)
        {
            Refuse(produce, refusal);
            return;
        }

        var nowMs = _replica.NowMs;
        var batch = produce.Batch;
        if (batch.ProducerId >= 0 || batch.Marker is not null)
        {
            if (batch.Verifier is { } verifier && _guard.TryHold(produce, verifier, nowMs)) return;
            var check = _idempotence.Check(batch, nowMs, out var original, out var shared);
            if (check != ProducerCheck.Accept)
            {
                AnswerUnaccepted(produce, check, original, shared);
                return;
            }
        }

        if (batch.TakesAppendTime)
        {
            // The clock may have been set back a little, or be behind that of the last leader. A time further ahead was a mistake, which must not
            // hold for all that follows.
            var lastMs = _producers.LastAppendTimeMs;
            if (lastMs > nowMs && lastMs - nowMs <= PartitionTrims.FutureMsMax) nowMs = lastMs;
            produce.StampAppendTime(nowMs);
        }

        var result = _replica.Propose(EntryKind.Data, batch.RecordSpan, nowMs, produce.TakePayload(), out var entry);
        if (result != ProposeResult.Accepted)
        {
            Refuse(produce, result == ProposeResult.TooManyUncommitted ? ProduceStatus.Overloaded : ProduceStatus.NotLeader);
            return;
        }

        produce.Appended(entry);
        _services.UseDiskSpace(entry.PayloadLength);
        if (batch.Marker is { } request) _guard.MarkerAppended(request.Marker, request.Kind);
        if (_services.Observer is not null) TimeAppend(produce);
        if (produce.Acks == AckLevel.Quorum) Park(produce);
        else Answer(produce, ProduceStatus.Ok);
    }

    private void Park(PendingProduce produce)
    {
        _parked.Enqueue(produce);
        _lastParked = produce.Index;
    }

    private void TimeAppend(PendingProduce produce)
    {
        produce.AppendedAt = _services.Time.GetTimestamp();
        produce.Times = new ProduceTimes(_services.Time.GetElapsedTime(produce.PostedAt, produce.AppendedAt), TimeSpan.Zero, TimeSpan.Zero);
    }

    private void TimeCommit(PendingProduce produce, IReplicationObserver observer)
    {
        var whole = _services.Time.GetElapsedTime(produce.AppendedAt);
        var disk = _syncs.TakeUpTo(produce.Index) is { } syncedAt ? _services.Time.GetElapsedTime(produce.AppendedAt, syncedAt) : whole;
        produce.Times = produce.Times with { Disk = disk, Followers = whole - disk };
        observer.Committed(whole);
    }

    private ProduceStatus Refusal(PendingProduce produce)
    {
        if (!_node.IsLeader) return ProduceStatus.NotLeader;
        if (produce.Batch.OnlyInTerm is { } term && term != _node.Term) return ProduceStatus.NotLeader;
        if (_replica.Health != PartitionHealth.Healthy) return ProduceStatus.StorageError;

        // The reserve is there for what the cluster lives on, and that includes coordinators' records: consumers that cannot commit cannot read
        // either, and reading is what a full disk still offers. For the same reason it includes markers.
        if (_services.IsOutOfDiskSpace && produce.Batch is { OnlyInTerm: null, Marker: null }) return ProduceStatus.StorageError;
        var asked = ReplicasAsked();
        return produce.Acks == AckLevel.Quorum && asked > 1 && _partition.InSyncCount < asked ? ProduceStatus.NotEnoughReplicas : ProduceStatus.Ok;
    }

    /// <summary>Answers with an error that the client retries; what it sent behind this batch has to wait for the retry.</summary>
    internal void Refuse(PendingProduce produce, ProduceStatus status)
    {
        _idempotence.Refused(produce.Batch, status);
        Answer(produce, status);
    }

    /// <summary>
    /// A duplicate is answered with its original's offset and time, and with acks=all not before the original is committed: an answer before that
    /// would promise what a failover may still take back (KP-9).
    /// </summary>
    private void AnswerUnaccepted(PendingProduce produce, ProducerCheck check, in RememberedBatch original, ProduceStatus shared)
    {
        produce.ReleasePayload();
        switch (check)
        {
            case ProducerCheck.BehindRefused:
                Answer(produce, shared);
                break;
            case ProducerCheck.AheadOfOthers:
                Refuse(produce, ProduceStatus.NotLeader);
                break;
            case ProducerCheck.Fenced:
                AnswerWhenConfirmed(produce, ProduceStatus.InvalidProducerEpoch);
                break;
            case ProducerCheck.OutOfOrder:
                AnswerWhenConfirmed(produce, ProduceStatus.OutOfOrderSequence);
                break;
            case ProducerCheck.WrongTransaction:
                AnswerWhenConfirmed(produce, ProduceStatus.InvalidTransactionState);
                break;
            case ProducerCheck.CoordinatorFenced:
                AnswerWhenConfirmed(produce, ProduceStatus.CoordinatorFenced);
                break;
            case ProducerCheck.Duplicate:
                produce.AppendedBefore(original);
                if (produce.Acks == AckLevel.Quorum && (original.Index > _replica.CommitIndex || !HasEnoughReplicas(original.Index))) _parkedDuplicates.Add(produce);
                else Answer(produce, ProduceStatus.Ok);
                break;
            default:
                throw new InvariantBrokenException($"Unexpected check {check}.");
        }
    }

    /// <summary>
    /// A deposed leader that does not know it yet lacks newer records. It would refuse a batch for good that only has to be sent to the new leader.
    /// So these refusals, which clients do not retry, are reads: they leave once a quorum has confirmed that this replica still led after the request
    /// came.
    /// </summary>
    private void AnswerWhenConfirmed(PendingProduce produce, ProduceStatus refusal)
    {
        if (_node.TryLeaseRead(out _)) Answer(produce, refusal);
        else _replica.Reads.Confirm(new RefusalWaiter(this, produce, refusal));
    }

    /// <summary>The topic may ask for more than the majority that commits.</summary>
    private bool HasEnoughReplicas(LogIndex index)
    {
        var asked = ReplicasAsked();
        return asked <= 1 || _node.CountVotersHolding(index) >= asked;
    }

    /// <summary>As <see cref="Partition.InSyncReplicasMin"/>, by what is committed at this moment.</summary>
    private int ReplicasAsked() => Math.Min(_partition.Settings.MinInSyncReplicas, _node.CommittedConfiguration.SmallestVoterSet);

    private void FailParked(ProduceStatus status)
    {
        // The entries may be cut off before this replica leads again, and then a batch sent behind them finds a gap.
        while (_parked.TryDequeue(out var produce)) Refuse(produce, status);
        foreach (var produce in _parkedDuplicates) Refuse(produce, status);
        _parkedDuplicates.Clear();
    }

    /// <summary>This replica leads no more: what is parked is answered when the successor can be named.</summary>
    private void OrphanParked()
    {
        while (_parked.TryDequeue(out var produce)) _orphans.Enqueue(produce);
        foreach (var produce in _parkedDuplicates) _orphans.Enqueue(produce);
        _parkedDuplicates.Clear();
    }

    /// <summary>
    /// A partition is between leaders from the moment this one appends nothing more for a successor's sake until either of them leads; an election
    /// timeout at most after it stepped down. A leader that was deposed is none of this: it may not hear of its successor for long.
    /// </summary>
    private void FollowHandover()
    {
        if (_node.IsTransferring) _isBetweenLeaders = true;
        else if (_isBetweenLeaders && (_node.IsLeader || !_node.LeaderId.IsNone || _ticksBetweenLeaders > _replica.Settings.Raft.ElectionTimeoutTicks)) EndHandover();
    }

    private void EndHandover() => (_isBetweenLeaders, _ticksBetweenLeaders) = (false, 0);

    /// <summary>True when the partition or the broker has too much uncommitted. Coordinators have a bound of their own.</summary>
    private bool HasToWait(PendingProduce produce)
    {
        var underWay = _node.UncommittedBytes;
        if (produce.Batch.OnlyInTerm is not null) return false;
        var length = produce.Batch.Payload.Length;
        var isTooMuch = (underWay > 0 && underWay + length > _replica.Settings.Raft.MaxUncommittedBytes)
            || !_services.Uncommitted.Admits(underWay - _countedBytes + length, isGroupIdle: underWay == 0);

        // Who is to be refused hears of it at once.
        return isTooMuch && Refusal(produce) == ProduceStatus.Ok;
    }

    private void CountUncommitted()
    {
        var bytes = _replica.IsLeader ? _node.UncommittedBytes : 0;
        if (bytes == _countedBytes) return;
        _services.Uncommitted.Add(bytes - _countedBytes);
        _countedBytes = bytes;
    }

    /// <summary>These came before all that is held. So nothing gets between a batch's verification and its append, least of all a marker.</summary>
    private void HoldFirst(List<PendingProduce> earlier)
    {
        var later = _held.Count;
        foreach (var produce in earlier) _held.Enqueue(produce);
        for (; later > 0; later--) _held.Enqueue(_held.Dequeue());
    }

    private PendingProduce TakeHeld()
    {
        var produce = _held.Dequeue();
        produce.Pause(false);
        return produce;
    }

    private void Release()
    {
        _isReleasing = false;
        FollowHandover();
        while (!_isBetweenLeaders && _held.TryPeek(out var next) && !HasToWait(next))
        {
            _released = next;
            Append(TakeHeld());
        }

        _released = null;
    }

    /// <summary>A disk that hangs for longer than producers wait must not fill the memory with what they have given up.</summary>
    private void DropWhatNobodyAwaits()
    {
        for (var i = _held.Count; i > 0; i--)
        {
            var produce = _held.Dequeue();
            if (produce.IsAwaited)
            {
                _held.Enqueue(produce);
                continue;
            }

            produce.Pause(false);
            Refuse(produce, ProduceStatus.Overloaded);
        }
    }

    private sealed class RefusalWaiter(ProduceQueue queue, PendingProduce produce, ProduceStatus refusal) : IReadWaiter
    {
        public void Confirmed(Offset highWatermark) => queue.Answer(produce, refusal);

        public void Failed() => queue.Refuse(produce, ProduceStatus.NotLeader);
    }

    private sealed class ReleaseOperation(ProduceQueue queue) : ReplicaOperation
    {
        internal override void Execute(RaftReplica replica) => queue.Release();

        internal override void Abandon(RaftReplica replica)
        {
            // The group has stopped, and with it everything here was answered.
        }

        internal override void Threw(RaftReplica replica) => queue.ReleaseThrew();
    }
}
