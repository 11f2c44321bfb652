using System.Collections.Concurrent;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// Handles a partition's produced batches from arrival to response. Only this class decides whether a batch is appended, queued or rejected. Used
/// only on the pump unless noted.
/// </summary>
/// <remarks>
/// A batch is held <em>before</em> its append during a leadership transfer, and while too many bytes are uncommitted or unwritten. Rejecting it would
/// cost more than waiting. During a transfer the client would refresh its metadata, find the old leader and keep backing off. Later batches could
/// also be written before the retry. After its append, a batch is parked until its entry (same term and index) commits. The first batch of a
/// transaction also waits for the coordinator, in the <see cref="VerificationGuard"/>.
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

    // Batches waiting to be appended.
    private readonly Queue<PendingProduce> _held = new();
    private PendingProduce? _released;
    private bool _isReleasing;
    private long _countedBytes;

    // Appended batches waiting for their commit.
    private readonly Queue<PendingProduce> _parked = new();
    private readonly List<PendingProduce> _parkedDuplicates = [];
    private readonly LocalFsyncTimes _syncs;
    private LogIndex _lastParked;
    private int _diskFullTicks;

    // Batches that were appended but uncommitted when this replica handed over leadership. Their outcome is unknown.
    private readonly Queue<PendingProduce> _orphans = new();
    private bool _isBetweenLeaders;
    private int _ticksBetweenLeaders;

    internal ProduceQueue(Partition partition, RaftReplica replica, PartitionState state, ReplicationServices services, UnopenedPartitionRejections unopened)
    {
        (_partition, _replica, _node, _producers, _services) = (partition, replica, replica.Node, state.Producers, services);
        _idempotence = new IdempotenceCheck(replica, state.Producers, services, unopened);
        _guard = new VerificationGuard(partition, this, state.Producers);
        _syncs = new LocalFsyncTimes(services.Time);
    }

    /// <summary>True if no batch is waiting.</summary>
    internal bool IsEmpty => _parked.Count == 0 && _parkedDuplicates.Count == 0 && _held.Count == 0 && _orphans.Count == 0 && _guard.IsEmpty;

    /// <summary>Ticks are needed to detect held batches that their producers have abandoned.</summary>
    internal bool NeedsTicks => _held.Count > 0;

    /// <summary>Submits a batch. Thread-safe.</summary>
    internal void Post(in ProducedBatch batch, AckLevel acks, IProduceObserver? observer, int slot)
    {
        if (!_idle.TryDequeue(out var produce)) produce = new PendingProduce(this);
        produce.Start(batch, acks, observer, slot);
        if (_services.Observer is not null) produce.PostedAt = _services.Time.GetTimestamp();
        _replica.Post(produce);
    }

    /// <summary>Submits a transaction marker. Thread-safe.</summary>
    internal void Post(MarkerRequest marker, Term? onlyInTerm, IProduceObserver observer, int slot) =>
        Post(marker.ToBatch(_services.Payloads, onlyInTerm), AckLevel.Quorum, observer, slot);

    /// <summary>Returns a completed produce to the pool. Thread-safe.</summary>
    internal void Recycle(PendingProduce produce)
    {
        if (_idle.Count < IdleMax) _idle.Enqueue(produce);
    }

    /// <summary>Appends a client's batch, or queues it in arrival order.</summary>
    internal void Arrived(PendingProduce produce)
    {
        FollowHandover();
        if (_held.Count == 0 && !_isBetweenLeaders && !HasToWait(produce))
        {
            Append(produce);
            return;
        }

        // Leadership transfers are short, so keep reading the connection. Pause it only if the partition is overloaded.
        _held.Enqueue(produce);
        if (!_isBetweenLeaders) produce.Pause(true);
    }

    /// <summary>Handles the coordinator's response. Batches from another epoch, or that raced with a marker, are verified again.</summary>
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

    /// <summary>Fails the batch whose append threw, because it is no longer in any queue.</summary>
    internal void ReleaseThrew() => _released?.Threw(_replica);

    internal void Answer(PendingProduce produce, ProduceStatus status) => produce.Answer(_replica, new ProduceOutcome(
        status, produce.BaseOffset, produce.LogAppendTimeMs, _partition.LogStartOffset, _node.LeaderId, _node.Term, produce.IsDuplicate)
    {
        Times = produce.Times,
    });

    /// <summary>
    /// Completes committed batches. No term check is needed: only a leader parks batches, and it fails them all when its term ends.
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
    /// Fails parked batches with a retriable error while the local disk is full. Other voters, if any, first get an election timeout to commit
    /// without this replica. The records may still be written once space is freed, so the outcome is unknown; an idempotent producer's retry is
    /// deduplicated.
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

    /// <summary>Updates the broker's uncommitted byte count and resumes held batches. Called at the end of each pump round.</summary>
    internal void RoundEnded()
    {
        // An acknowledgement beyond the majority does not advance the commit index, but may satisfy min.insync.replicas.
        if (_partition.Settings.MinInSyncReplicas > 1 && _node.IsLeader) Committed(_replica.CommitIndex);
        if (_services.Observer is not null) _syncs.RoundEnded(_node.AckableIndex, _parked.Count > 0 ? _lastParked : null);
        CountUncommitted();
        FollowHandover();
        if (_isBetweenLeaders) return;
        while (_orphans.TryDequeue(out var produce)) Refuse(produce, ProduceStatus.NotLeader);
        if (_isReleasing || !_held.TryPeek(out var next) || HasToWait(next)) return;

        // Append in a separate operation, because the pump must execute the Raft effects afterwards.
        _isReleasing = true;
        _replica.Post(new ReleaseOperation(this));
    }

    /// <summary>Fails all waiting batches because the replica has stopped.</summary>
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
            // Keep append times monotonic if the clock stepped back slightly or lags the previous leader's. A time far in the future was wrong, and
            // must not propagate to later batches.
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

        // Coordinator records and markers may use the disk reserve. Consumers need offset commits and markers to keep reading, and reads must keep
        // working on a full disk.
        if (_services.IsOutOfDiskSpace && produce.Batch is { OnlyInTerm: null, Marker: null }) return ProduceStatus.StorageError;
        var asked = ReplicasAsked();
        return produce.Acks == AckLevel.Quorum && asked > 1 && _partition.InSyncCount < asked ? ProduceStatus.NotEnoughReplicas : ProduceStatus.Ok;
    }

    /// <summary>Fails a batch with a retriable error. The producer's later batches are rejected until the retry arrives.</summary>
    internal void Refuse(PendingProduce produce, ProduceStatus status)
    {
        _idempotence.Refused(produce.Batch, status);
        Answer(produce, status);
    }

    /// <summary>
    /// A duplicate gets the original's offset and timestamp. With acks=all the response waits for the original to commit, because a failover could
    /// still lose it (KP-9).
    /// </summary>
    private void AnswerUnaccepted(PendingProduce produce, ProducerCheck check, in BatchMetadata original, ProduceStatus shared)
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
    /// Returns a non-retriable error only after confirming leadership, like a linearizable read. A stale leader lacks newer records, so it could
    /// otherwise permanently reject a batch that the new leader would accept.
    /// </summary>
    private void AnswerWhenConfirmed(PendingProduce produce, ProduceStatus refusal)
    {
        if (_node.TryLeaseRead(out _)) Answer(produce, refusal);
        else _replica.Reads.Confirm(new RejectionWaiter(this, produce, refusal));
    }

    /// <summary>Checks <c>min.insync.replicas</c>, which may exceed the majority that commits.</summary>
    private bool HasEnoughReplicas(LogIndex index)
    {
        var asked = ReplicasAsked();
        return asked <= 1 || _node.CountVotersHolding(index) >= asked;
    }

    /// <summary>Computes <see cref="Partition.InSyncReplicasMin"/> from the current committed configuration.</summary>
    private int ReplicasAsked() => Math.Min(_partition.Settings.MinInSyncReplicas, _node.CommittedConfiguration.SmallestVoterSet);

    private void FailParked(ProduceStatus status)
    {
        // Record the rejections: these entries may be truncated before this replica leads again, leaving a sequence gap for later batches.
        while (_parked.TryDequeue(out var produce)) Refuse(produce, status);
        foreach (var produce in _parkedDuplicates) Refuse(produce, status);
        _parkedDuplicates.Clear();
    }

    /// <summary>After stepping down, delays the responses to parked batches until the new leader is known.</summary>
    private void OrphanParked()
    {
        while (_parked.TryDequeue(out var produce)) _orphans.Enqueue(produce);
        foreach (var produce in _parkedDuplicates) _orphans.Enqueue(produce);
        _parkedDuplicates.Clear();
    }

    /// <summary>
    /// Tracks the handover period. It starts with a leadership transfer, and ends when a leader is known or an election timeout after stepping down.
    /// A deposed leader has no such period, because it may not learn of its successor for a long time.
    /// </summary>
    private void FollowHandover()
    {
        if (_node.IsTransferring) _isBetweenLeaders = true;
        else if (_isBetweenLeaders && (_node.IsLeader || !_node.LeaderId.IsNone || _ticksBetweenLeaders > _replica.Settings.Raft.ElectionTimeoutTicks)) EndHandover();
    }

    private void EndHandover() => (_isBetweenLeaders, _ticksBetweenLeaders) = (false, 0);

    /// <summary>
    /// True if the partition or the broker has too many uncommitted bytes. Coordinators are exempt, because they have their own limit.
    /// </summary>
    private bool HasToWait(PendingProduce produce)
    {
        var underWay = _node.UncommittedBytes;
        if (produce.Batch.OnlyInTerm is not null) return false;
        var length = produce.Batch.Payload.Length;
        var isTooMuch = (underWay > 0 && underWay + length > _replica.Settings.Raft.MaxUncommittedBytes)
            || !_services.Uncommitted.Admits(underWay - _countedBytes + length, isGroupIdle: underWay == 0);

        // Do not delay a batch that will be rejected anyway.
        return isTooMuch && Refusal(produce) == ProduceStatus.Ok;
    }

    private void CountUncommitted()
    {
        var bytes = _replica.IsLeader ? _node.UncommittedBytes : 0;
        if (bytes == _countedBytes) return;
        _services.Uncommitted.Add(bytes - _countedBytes);
        _countedBytes = bytes;
    }

    /// <summary>
    /// Puts earlier batches at the front of the held queue, so that nothing, especially a marker, comes between their verification and append.
    /// </summary>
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

    /// <summary>Drops abandoned batches, so that they do not fill memory while the disk hangs.</summary>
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

    private sealed class RejectionWaiter(ProduceQueue queue, PendingProduce produce, ProduceStatus refusal) : IReadWaiter
    {
        public void Confirmed(Offset highWatermark) => queue.Answer(produce, refusal);

        public void Failed() => queue.Refuse(produce, ProduceStatus.NotLeader);
    }

    private sealed class ReleaseOperation(ProduceQueue queue) : ReplicaOperation
    {
        internal override void Execute(RaftReplica replica) => queue.Release();

        internal override void Abandon(RaftReplica replica)
        {
            // The replica has stopped and has already failed all waiting batches.
        }

        internal override void Threw(RaftReplica replica) => queue.ReleaseThrew();
    }
}
