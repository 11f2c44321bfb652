using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// Handles a partition's produced batches from arrival to response. Only this class decides whether a batch is
/// appended, queued or rejected. Used only on the pump unless noted.
/// </summary>
/// <remarks>
/// A batch is held <em>before</em> its append during a leadership transfer, and while too many bytes are uncommitted or
/// unwritten. Rejecting the batch would cost more than waiting. During a transfer the client would refresh its
/// metadata, find the old leader and keep backing off. Later batches could also be written before the retry. After its
/// append, a batch is parked until its entry (same term and index) commits. The first batch of a transaction also waits
/// for the coordinator, in the <see cref="VerificationGuard"/>.
/// </remarks>
internal sealed class ProduceQueue
{
    private readonly Partition _partition;
    private readonly RaftReplica _replica;
    private readonly RaftNode _node;
    private readonly ReplicationServices _services;
    private readonly ProducerTable _producers;
    private readonly IdempotenceCheck _idempotence;
    private readonly VerificationGuard _guard;

    // Batches waiting to be appended.
    private readonly Queue<PendingProduce> _held = new();
    private PendingProduce? _released;
    private bool _isReleasing;
    private long _countedBytes;

    // Appended batches waiting for their commit.
    private readonly Queue<PendingProduce> _awaitingCommit = new();
    private readonly List<PendingProduce> _duplicatesAwaitingCommit = [];
    private readonly LocalFsyncTimes _syncs;
    private LogIndex _lastAwaitedIndex;
    private int _diskFullTicks;

    // Batches that were appended but uncommitted when this replica handed over leadership. Their outcome is unknown.
    private readonly Queue<PendingProduce> _awaitingNewLeader = new();
    private bool _isBetweenLeaders;
    private int _ticksBetweenLeaders;

    internal ProduceQueue(
        Partition partition,
        RaftReplica replica,
        PartitionState state,
        ReplicationServices services,
        UnopenedPartitionRejections unopened
    )
    {
        (_partition, _replica, _node, _producers, _services) = (
            partition,
            replica,
            replica.Node,
            state.Producers,
            services
        );
        _idempotence = new IdempotenceCheck(replica, state.Producers, services, unopened);
        _guard = new VerificationGuard(partition, this, state.Producers);
        _syncs = new LocalFsyncTimes(services.Time);
    }

    /// <summary>True if no batch is waiting.</summary>
    internal bool IsEmpty =>
        _awaitingCommit.Count == 0
        && _duplicatesAwaitingCommit.Count == 0
        && _held.Count == 0
        && _awaitingNewLeader.Count == 0
        && _guard.IsEmpty;

    /// <summary>Ticks are needed to detect held batches that their producers have abandoned.</summary>
    internal bool NeedsTicks => _held.Count > 0;

    /// <summary>Submits a batch. Thread-safe.</summary>
    internal void Post(in ProducedBatch batch, AckLevel acks, IProduceObserver? observer, int slot)
    {
        var produce = new PendingProduce(this, batch, acks, observer, slot);
        if (_services.Observer is not null)
            produce.PostedAt = _services.Time.GetTimestamp();
        _replica.Post(produce);
    }

    /// <summary>Submits a transaction marker. Thread-safe.</summary>
    internal void Post(MarkerRequest marker, Term? onlyInTerm, IProduceObserver observer, int slot) =>
        Post(marker.ToBatch(_services.Payloads, onlyInTerm), AckLevel.Quorum, observer, slot);

    /// <summary>Appends a client's batch, or queues it in arrival order.</summary>
    internal void Arrived(PendingProduce produce)
    {
        UpdateHandoverState();
        if (_held.Count == 0 && !_isBetweenLeaders && !HasToWait(produce))
        {
            Append(produce);
            return;
        }

        // Leadership transfers are short, so keep reading the connection. Pause it only if the partition is overloaded.
        _held.Enqueue(produce);
        if (!_isBetweenLeaders)
            produce.Pause(true);
    }

    /// <summary>
    /// Handles the coordinator's response. A batch is verified again if it has another producer epoch, or if a marker
    /// was appended during the verification.
    /// </summary>
    internal void Verified(TransactionVerification verification, ProduceStatus status)
    {
        if (!_guard.TryEnd(verification))
            return;
        foreach (var produce in verification.Waiting)
        {
            if (produce.Batch.ProducerEpoch != verification.ProducerEpoch)
                continue;
            if (status == ProduceStatus.Unverified)
                Reject(produce, status);
            else if (status != ProduceStatus.Ok)
                Respond(produce, status);
            else if (!verification.IsStale)
                produce.VerifiedIn = verification.Term;
        }

        verification.Waiting.RemoveAll(static produce => produce.HasResponse);
        HoldFirst(verification.Waiting);
        Release();
    }

    /// <summary>Fails the batch whose append threw, because it is no longer in any queue.</summary>
    internal void OnReleaseException() => _released?.OnException(_replica);

    internal void Respond(PendingProduce produce, ProduceStatus status) =>
        produce.Respond(
            _replica,
            new ProduceOutcome(
                status,
                produce.BaseOffset,
                produce.LogAppendTimeMs,
                _partition.LogStartOffset,
                _node.LeaderId,
                _node.Term,
                produce.IsDuplicate
            )
            {
                Times = produce.Times,
            }
        );

    /// <summary>
    /// Completes committed batches. No term check is needed: only a leader has batches that wait for a commit, and it
    /// fails all of them when its term ends.
    /// </summary>
    internal void Committed(LogIndex commitIndex)
    {
        while (
            _awaitingCommit.TryPeek(out var produce) && produce.Index <= commitIndex && HasEnoughReplicas(produce.Index)
        )
        {
            _awaitingCommit.Dequeue();
            if (_services.Observer is { } observer)
                TimeCommit(produce, observer);
            Respond(produce, ProduceStatus.Ok);
        }

        for (var i = _duplicatesAwaitingCommit.Count - 1; i >= 0; i--)
        {
            if (
                _duplicatesAwaitingCommit[i].Index > commitIndex
                || !HasEnoughReplicas(_duplicatesAwaitingCommit[i].Index)
            )
                continue;
            Respond(_duplicatesAwaitingCommit[i], ProduceStatus.Ok);
            _duplicatesAwaitingCommit.RemoveAt(i);
        }
    }

    internal void RoleChanged()
    {
        _idempotence.RoleChanged();
        if (_node.IsLeader)
            return;
        UpdateHandoverState();
        if (_isBetweenLeaders)
            AwaitNewLeader();
        else
            FailUncommitted(ProduceStatus.NotLeader);
        HoldFirst(_guard.TakeAll());
    }

    internal void Ticked()
    {
        if (_isBetweenLeaders && !_node.IsLeader)
            _ticksBetweenLeaders++;
        FailUncommittedOnFullDisk();
        RejectAbandoned();
    }

    /// <summary>
    /// Fails the batches that wait for a commit with a retriable error while the local disk is full. Other voters, if
    /// any, first get an election timeout to commit without this replica. The records may still be written once space
    /// is freed, so the outcome is unknown; an idempotent producer's retry is deduplicated.
    /// </summary>
    internal void FailUncommittedOnFullDisk()
    {
        if (_replica.Health != ReplicaHealth.DiskFull)
        {
            _diskFullTicks = 0;
            return;
        }

        if (_node.IsLoneVoter() || ++_diskFullTicks > _replica.Settings.Raft.ElectionTimeoutTicks)
            FailUncommitted(ProduceStatus.StorageError);
    }

    /// <summary>
    /// Updates the broker's uncommitted byte count and resumes held batches. Called at the end of each pump round.
    /// </summary>
    internal void RoundEnded()
    {
        // An acknowledgement beyond the majority does not advance the commit index, but may satisfy
        // min.insync.replicas.
        if (_partition.Settings.MinInSyncReplicas > 1 && _node.IsLeader)
            Committed(_replica.CommitIndex);
        if (_services.Observer is not null)
            _syncs.RoundEnded(_node.AckableIndex, _awaitingCommit.Count > 0 ? _lastAwaitedIndex : null);
        CountUncommitted();
        UpdateHandoverState();
        if (_isBetweenLeaders)
            return;
        while (_awaitingNewLeader.TryDequeue(out var produce))
            Reject(produce, ProduceStatus.NotLeader);
        if (_isReleasing || !_held.TryPeek(out var next) || HasToWait(next))
            return;

        // Append in a separate operation, because the pump must execute the Raft effects afterwards.
        _isReleasing = true;
        _replica.Post(new ReleaseOperation(this));
    }

    /// <summary>Fails all waiting batches because the replica has stopped.</summary>
    internal void Stopped(ProduceStatus status)
    {
        FailUncommitted(status);
        EndHandover();
        while (_awaitingNewLeader.TryDequeue(out var produce))
            Reject(produce, status);
        HoldFirst(_guard.TakeAll());
        while (_held.Count > 0)
            Reject(TakeHeld(), status);
    }

    private void Append(PendingProduce produce)
    {
        var rejection = CheckWritable(produce);
        if (rejection != ProduceStatus.Ok)
        {
            Reject(produce, rejection);
            return;
        }

        var nowMs = _replica.NowMs;
        var batch = produce.Batch;
        if (batch.ProducerId >= 0 || batch.Marker is not null)
        {
            if (batch.Verifier is { } verifier && _guard.TryHold(produce, verifier, nowMs))
                return;
            var check = _idempotence.Check(batch, nowMs, out var original, out var inheritedStatus);
            if (check != ProducerCheck.Accept)
            {
                RespondToFailedCheck(produce, check, original, inheritedStatus);
                return;
            }
        }

        if (batch.UsesLogAppendTime)
        {
            // Keep append times monotonic if the clock stepped back slightly or lags the previous leader's. A previous
            // append time that is far in the future came from a wrong clock, and must not propagate to later batches.
            var lastMs = _producers.LastAppendTimeMs;
            if (lastMs > nowMs && lastMs - nowMs <= PartitionTrims.FutureMsMax)
                nowMs = lastMs;
            produce.StampAppendTime(nowMs);
        }

        var result = _replica.Propose(EntryKind.Data, batch.RecordSpan, nowMs, produce.TakePayload(), out var entry);
        if (result != ProposeResult.Accepted)
        {
            Reject(
                produce,
                result == ProposeResult.TooManyUncommitted ? ProduceStatus.Overloaded : ProduceStatus.NotLeader
            );
            return;
        }

        produce.Appended(entry);
        entry.Payload?.IsValidatedBatch = true;
        _services.UseDiskSpace(entry.PayloadLength);
        if (batch.Marker is { } request)
            _guard.MarkerAppended(request.Marker, request.Kind);
        if (_services.Observer is not null)
            TimeAppend(produce);
        if (produce.Acks == AckLevel.Quorum)
            AwaitCommit(produce);
        else
            Respond(produce, ProduceStatus.Ok);
    }

    private void AwaitCommit(PendingProduce produce)
    {
        _awaitingCommit.Enqueue(produce);
        _lastAwaitedIndex = produce.Index;
    }

    private void TimeAppend(PendingProduce produce)
    {
        produce.AppendedAt = _services.Time.GetTimestamp();
        produce.Times = new ProduceTimes(
            _services.Time.GetElapsedTime(produce.PostedAt, produce.AppendedAt),
            TimeSpan.Zero,
            TimeSpan.Zero
        );
    }

    private void TimeCommit(PendingProduce produce, IReplicationObserver observer)
    {
        var whole = _services.Time.GetElapsedTime(produce.AppendedAt);
        var disk = _syncs.TakeUpTo(produce.Index) is { } syncedAt
            ? _services.Time.GetElapsedTime(produce.AppendedAt, syncedAt)
            : whole;
        produce.Times = produce.Times with { Disk = disk, Followers = whole - disk };
        observer.Committed(whole);
    }

    private ProduceStatus CheckWritable(PendingProduce produce)
    {
        if (!_node.IsLeader)
            return ProduceStatus.NotLeader;
        if (produce.Batch.OnlyInTerm is { } term && term != _node.Term)
            return ProduceStatus.NotLeader;
        if (_replica.Health != ReplicaHealth.Healthy)
            return ProduceStatus.StorageError;

        // Coordinator records and markers may use the disk reserve. Consumers need offset commits and markers to keep
        // reading, and reads must keep working on a full disk.
        if (_services.IsOutOfDiskSpace && produce.Batch is { OnlyInTerm: null, Marker: null })
            return ProduceStatus.StorageError;
        var requiredCount = RequiredReplicas();
        return produce.Acks == AckLevel.Quorum && requiredCount > 1 && _partition.InSyncCount < requiredCount
            ? ProduceStatus.NotEnoughReplicas
            : ProduceStatus.Ok;
    }

    /// <summary>
    /// Fails a batch with a retriable error. The producer's later batches are rejected until the retry arrives.
    /// </summary>
    internal void Reject(PendingProduce produce, ProduceStatus status)
    {
        _idempotence.RecordRejection(produce.Batch, status);
        Respond(produce, status);
    }

    /// <summary>
    /// Responds to a batch that did not pass the idempotence check. A duplicate gets the original batch's offset and
    /// timestamp. With acks=all the response waits for the original to commit, because a failover could still lose it
    /// (KP-9).
    /// </summary>
    private void RespondToFailedCheck(
        PendingProduce produce,
        ProducerCheck check,
        in BatchMetadata original,
        ProduceStatus inheritedStatus
    )
    {
        produce.ReleasePayload();
        switch (check)
        {
            case ProducerCheck.FollowsRejectedBatch:
                Respond(produce, inheritedStatus);
                break;
            case ProducerCheck.AheadOfPredecessor:
                Reject(produce, ProduceStatus.NotLeader);
                break;
            case ProducerCheck.Fenced:
                RespondWhenConfirmed(produce, ProduceStatus.InvalidProducerEpoch);
                break;
            case ProducerCheck.OutOfOrder:
                RespondWhenConfirmed(produce, ProduceStatus.OutOfOrderSequence);
                break;
            case ProducerCheck.WrongTransaction:
                RespondWhenConfirmed(produce, ProduceStatus.InvalidTransactionState);
                break;
            case ProducerCheck.CoordinatorFenced:
                RespondWhenConfirmed(produce, ProduceStatus.CoordinatorFenced);
                break;
            case ProducerCheck.Duplicate:
                produce.MarkDuplicate(original);
                if (
                    produce.Acks == AckLevel.Quorum
                    && (original.Index > _replica.CommitIndex || !HasEnoughReplicas(original.Index))
                )
                    _duplicatesAwaitingCommit.Add(produce);
                else
                    Respond(produce, ProduceStatus.Ok);
                break;
            default:
                throw new InvariantBrokenException($"Unexpected check {check}.");
        }
    }

    /// <summary>
    /// Returns a non-retriable error only after confirming leadership, like a linearizable read. A stale leader lacks
    /// newer records, so it could otherwise permanently reject a batch that the new leader would accept.
    /// </summary>
    private void RespondWhenConfirmed(PendingProduce produce, ProduceStatus rejection)
    {
        if (_node.TryLeaseRead(out _))
            Respond(produce, rejection);
        else
            _replica.Reads.Confirm(new RejectionWaiter(this, produce, rejection));
    }

    /// <summary>Checks <c>min.insync.replicas</c>, which may exceed the majority that commits.</summary>
    private bool HasEnoughReplicas(LogIndex index)
    {
        var requiredCount = RequiredReplicas();
        return requiredCount <= 1 || _node.CountVotersHolding(index) >= requiredCount;
    }

    /// <summary>Computes <see cref="Partition.InSyncReplicasMin"/> from the current committed configuration.</summary>
    private int RequiredReplicas() =>
        Math.Min(_partition.Settings.MinInSyncReplicas, _node.CommittedConfiguration.SmallestVoterSet);

    private void FailUncommitted(ProduceStatus status)
    {
        // Record the rejections: these entries may be truncated before this replica leads again, leaving a sequence gap
        // for later batches.
        while (_awaitingCommit.TryDequeue(out var produce))
            Reject(produce, status);
        foreach (var produce in _duplicatesAwaitingCommit)
            Reject(produce, status);
        _duplicatesAwaitingCommit.Clear();
    }

    /// <summary>
    /// After stepping down, delays the responses to uncommitted batches until the new leader is known.
    /// </summary>
    private void AwaitNewLeader()
    {
        while (_awaitingCommit.TryDequeue(out var produce))
            _awaitingNewLeader.Enqueue(produce);
        foreach (var produce in _duplicatesAwaitingCommit)
            _awaitingNewLeader.Enqueue(produce);
        _duplicatesAwaitingCommit.Clear();
    }

    /// <summary>
    /// Tracks the handover period. It starts with a leadership transfer, and ends when a leader is known or when an
    /// election timeout has passed since this replica stepped down. A leader that is deposed without a transfer has no
    /// such period, because it may not learn of its successor for a long time.
    /// </summary>
    private void UpdateHandoverState()
    {
        if (_node.IsTransferring)
            _isBetweenLeaders = true;
        else if (
            _isBetweenLeaders
            && (
                _node.IsLeader
                || !_node.LeaderId.IsNone
                || _ticksBetweenLeaders > _replica.Settings.Raft.ElectionTimeoutTicks
            )
        )
            EndHandover();
    }

    private void EndHandover() => (_isBetweenLeaders, _ticksBetweenLeaders) = (false, 0);

    /// <summary>
    /// True if the partition or the broker has too many uncommitted bytes. Coordinators are exempt, because they have
    /// their own limit.
    /// </summary>
    private bool HasToWait(PendingProduce produce)
    {
        var inFlightBytes = _node.UncommittedBytes;
        if (produce.Batch.OnlyInTerm is not null)
            return false;
        var length = produce.Batch.Payload.Length;
        var exceedsLimit =
            (inFlightBytes > 0 && inFlightBytes + length > _replica.Settings.Raft.MaxUncommittedBytes)
            || !_services.Uncommitted.Admits(inFlightBytes - _countedBytes + length, isGroupIdle: inFlightBytes == 0);

        // Do not delay a batch that will be rejected anyway.
        return exceedsLimit && CheckWritable(produce) == ProduceStatus.Ok;
    }

    private void CountUncommitted()
    {
        var bytes = _replica.IsLeader ? _node.UncommittedBytes : 0;
        if (bytes == _countedBytes)
            return;
        _services.Uncommitted.Add(bytes - _countedBytes);
        _countedBytes = bytes;
    }

    /// <summary>
    /// Puts earlier batches at the front of the held queue, so that nothing, especially a marker, comes between their
    /// verification and append.
    /// </summary>
    private void HoldFirst(List<PendingProduce> earlier)
    {
        var later = _held.Count;
        foreach (var produce in earlier)
            _held.Enqueue(produce);
        for (; later > 0; later--)
            _held.Enqueue(_held.Dequeue());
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
        UpdateHandoverState();
        while (!_isBetweenLeaders && _held.TryPeek(out var next) && !HasToWait(next))
        {
            _released = next;
            Append(TakeHeld());
        }

        _released = null;
    }

    /// <summary>
    /// Drops held batches whose requests were abandoned, so that they do not fill memory while the disk hangs.
    /// </summary>
    private void RejectAbandoned()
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
            Reject(produce, ProduceStatus.Overloaded);
        }
    }

    private sealed class RejectionWaiter(ProduceQueue queue, PendingProduce produce, ProduceStatus rejection)
        : IReadWaiter
    {
        public void Confirmed(Offset highWatermark) => queue.Respond(produce, rejection);

        public void Failed() => queue.Reject(produce, ProduceStatus.NotLeader);
    }

    private sealed class ReleaseOperation(ProduceQueue queue) : ReplicaOperation
    {
        internal override void Execute(RaftReplica replica) => queue.Release();

        internal override void Abandon(RaftReplica replica)
        {
            // The replica has stopped and has already failed all waiting batches.
        }

        internal override void OnException(RaftReplica replica) => queue.OnReleaseException();
    }
}
