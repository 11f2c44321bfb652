using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Producers;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication.Writing;

/// <summary>
/// Handles a partition's produced batches from arrival to response. Only this class decides whether a batch is
/// appended, queued or rejected. Used only on the pump unless noted.
/// </summary>
/// <remarks>
/// A batch is held <em>before</em> its append during a leadership transfer, and while too many bytes are uncommitted or
/// unwritten. Rejecting the batch would cost more than waiting. During a transfer the client would refresh its
/// metadata, find the old leader and keep backing off. Later batches could also be written before the retry. After its
/// append, a batch is parked until its entry (same term and index) is stored as its <see cref="AckLevel"/> requires.
/// The first batch of a transaction also waits for the coordinator, in the <see cref="VerificationGuard"/>.
/// </remarks>
internal sealed class ProduceQueue(
    RaftNode node,
    ReplicatedLog log,
    ReplicaPump pump,
    ILogAppender appender,
    ProduceAdmission admission,
    IdempotenceCheck idempotence,
    VerificationGuard guard,
    ProduceResponder responder,
    int electionTimeoutTicks
)
{
    // Batches waiting to be appended.
    private readonly Queue<PendingProduce> _held = new();
    private PendingProduce? _released;
    private bool _isReleasing;

    // Appended batches waiting for their acknowledgement. Those with acks=1 must not queue behind those with acks=all.
    private readonly Queue<PendingProduce> _awaitingWrite = new();
    private readonly Queue<PendingProduce> _awaitingCommit = new();
    private readonly List<PendingProduce> _duplicatesAwaitingCommit = [];

    private LogIndex _lastAwaitedIndex;
    private int _diskFullTicks;

    // Batches that were appended but uncommitted when this replica handed over leadership. Their outcome is unknown.
    private readonly Queue<PendingProduce> _awaitingNewLeader = new();
    private bool _isBetweenLeaders;
    private int _ticksBetweenLeaders;

    /// <summary>Null if the broker has no metrics.</summary>
    internal ProduceTimer? Timer { get; init; }

    /// <summary>The number of batches that this replica has appended as the leader, without markers.</summary>
    internal long AppendedBatches { get; private set; }

    internal bool IsEmpty =>
        _awaitingWrite.Count == 0
        && _awaitingCommit.Count == 0
        && _duplicatesAwaitingCommit.Count == 0
        && _held.Count == 0
        && _awaitingNewLeader.Count == 0
        && guard.IsEmpty;

    /// <summary>Ticks are needed to detect held batches that their producers have abandoned.</summary>
    internal bool NeedsTicks => _held.Count > 0;

    private ProduceStatus StoppedStatus =>
        log.Health == ReplicaHealth.Closed ? ProduceStatus.Deleted : ProduceStatus.StorageError;

    /// <summary>Submits a batch. Thread-safe.</summary>
    internal void Post(in ProducedBatch batch, AckLevel acks, IProduceObserver? observer, int slot)
    {
        var produce = new PendingProduce(this, batch, acks, observer, slot);
        Timer?.Posted(produce);
        pump.Post(produce);
    }

    /// <summary>Appends a client's batch, or queues it in arrival order.</summary>
    internal void Arrived(PendingProduce produce)
    {
        UpdateHandoverState();
        if (_held.Count == 0 && !_isBetweenLeaders && !admission.HasToWait(produce))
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
    private void Verified(TransactionVerification verification, ProduceStatus status)
    {
        if (!guard.TryEnd(verification))
            return;
        foreach (var produce in verification.Waiting)
        {
            if (produce.Batch.ProducerEpoch != verification.ProducerEpoch)
                continue;
            if (status == ProduceStatus.Unverified)
                responder.Reject(produce, status);
            else if (status != ProduceStatus.Ok)
                responder.Respond(produce, status);
            else if (!verification.IsStale)
                produce.VerifiedIn = verification.Term;
        }

        verification.Waiting.RemoveAll(static produce => produce.HasResponse);
        HoldFirst(verification.Waiting);
        Release();
    }

    /// <summary>Fails a batch that reached a stopped replica, or whose append threw.</summary>
    internal void Abandon(PendingProduce? produce)
    {
        if (produce is { HasResponse: false })
            responder.Respond(produce, StoppedStatus);
    }

    /// <summary>
    /// Completes the batches that can be acknowledged. No term check is needed: only a leader has batches that wait,
    /// and it completes all of them when its term ends.
    /// </summary>
    internal void Committed(LogIndex commitIndex)
    {
        while (_awaitingWrite.TryPeek(out var produce) && admission.MayAcknowledge(produce, commitIndex))
        {
            _awaitingWrite.Dequeue();
            Timer?.Written(produce);
            responder.Respond(produce, ProduceStatus.Ok);
        }

        while (_awaitingCommit.TryPeek(out var produce) && admission.MayAcknowledge(produce, commitIndex))
        {
            _awaitingCommit.Dequeue();
            Timer?.Committed(produce);
            responder.Respond(produce, ProduceStatus.Ok);
        }

        for (var i = _duplicatesAwaitingCommit.Count - 1; i >= 0; i--)
        {
            if (!admission.MayAcknowledge(_duplicatesAwaitingCommit[i], commitIndex))
                continue;
            responder.Respond(_duplicatesAwaitingCommit[i], ProduceStatus.Ok);
            _duplicatesAwaitingCommit.RemoveAt(i);
        }
    }

    internal void RoleChanged()
    {
        idempotence.RoleChanged();
        if (node.IsLeader)
            return;
        UpdateHandoverState();
        if (_isBetweenLeaders)
            AwaitNewLeader();
        else
            FailUncommitted(ProduceStatus.NotLeader);
        HoldFirst(guard.TakeAll());
    }

    internal void Ticked()
    {
        if (_isBetweenLeaders && !node.IsLeader)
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
        if (log.Health != ReplicaHealth.DiskFull)
        {
            _diskFullTicks = 0;
            return;
        }

        if (node.IsLoneVoter() || ++_diskFullTicks > electionTimeoutTicks)
            FailUncommitted(ProduceStatus.StorageError);
    }

    /// <summary>
    /// Updates the broker's uncommitted byte count and resumes held batches. Called at the end of each pump round.
    /// </summary>
    internal void RoundEnded()
    {
        // The local write, or an acknowledgement beyond the majority, does not advance the commit index.
        if (node.IsLeader)
            Committed(log.CommitIndex);
        Timer?.Fsyncs.RoundEnded(node.AckableIndex, _awaitingCommit.Count > 0 ? _lastAwaitedIndex : null);
        admission.RoundEnded();
        UpdateHandoverState();
        if (_isBetweenLeaders)
            return;
        while (_awaitingNewLeader.TryDequeue(out var produce))
            responder.Reject(produce, ProduceStatus.NotLeader);
        if (_isReleasing || !_held.TryPeek(out var next) || admission.HasToWait(next))
            return;

        // Append in a separate operation, because the pump must execute the Raft effects afterwards.
        _isReleasing = true;
        PostRelease(Release);
    }

    /// <summary>Fails all waiting batches because the replica has stopped.</summary>
    internal void Stopped()
    {
        var status = StoppedStatus;
        FailUncommitted(status);
        EndHandover();
        while (_awaitingNewLeader.TryDequeue(out var produce))
            responder.Reject(produce, status);
        HoldFirst(guard.TakeAll());
        while (_held.Count > 0)
            responder.Reject(TakeHeld(), status);
    }

    private void Append(PendingProduce produce)
    {
        var rejection = admission.Check(produce);
        if (rejection == ProduceStatus.ReadOnly)
        {
            // A transaction of this cluster may have added the partition, but has no records in it to decide.
            responder.Respond(
                produce,
                produce.Batch.Marker is { Kind: not MarkerKind.Forced } ? ProduceStatus.Ok : rejection
            );
            return;
        }

        if (rejection != ProduceStatus.Ok)
        {
            responder.Reject(produce, rejection);
            return;
        }

        var nowMs = log.NowMs;
        var batch = produce.Batch;
        if (batch.ProducerId >= 0 || batch.Marker is not null)
        {
            if (batch.Verifier is { } verifier && TryAwaitVerification(produce, verifier, nowMs))
                return;
            var check = idempotence.Check(batch, nowMs, out var original, out var inheritedStatus);
            if (check != ProducerCheck.Accept)
            {
                RespondToFailedCheck(produce, check, original, inheritedStatus);
                return;
            }
        }

        if (batch.UsesLogAppendTime)
        {
            nowMs = idempotence.AppendTimeAt(nowMs);
            produce.StampAppendTime(nowMs);
        }

        var result = appender.Propose(EntryKind.Data, batch.RecordSpan, nowMs, produce.TakePayload(), out var entry);
        if (result != ProposeResult.Accepted)
        {
            responder.Reject(
                produce,
                result == ProposeResult.TooManyUncommitted ? ProduceStatus.Overloaded : ProduceStatus.NotLeader
            );
            return;
        }

        produce.Appended(entry);
        entry.Payload?.IsValidatedBatch = true;
        admission.Appended(entry.PayloadLength);
        if (batch.Marker is { } request)
            guard.MarkerAppended(request.Marker, request.Kind);
        else
            AppendedBatches++;
        Timer?.Appended(produce);
        if (produce.Acks == AckLevel.Quorum)
            AwaitCommit(produce);
        else if (produce.Acks == AckLevel.Leader)
            _awaitingWrite.Enqueue(produce);
        else
            responder.Respond(produce, ProduceStatus.Ok);
    }

    /// <summary>Returns true if the batch now waits for its coordinator, or was rejected because too many do.</summary>
    private bool TryAwaitVerification(PendingProduce produce, ITransactionVerifier verifier, long nowMs)
    {
        if (!guard.MustHold(produce, node.Term, nowMs))
            return false;
        if (guard.IsFull)
            responder.Reject(produce, ProduceStatus.Unverified);
        else if (guard.Hold(produce, node.Term, PostVerified) is { } started)
            StartVerification(verifier, started);
        return true;
    }

    // A separate method, so that the closure is not allocated for every transactional batch.
    private void StartVerification(ITransactionVerifier verifier, TransactionVerification verification) =>
        pump.Defer(() => verifier.Verify(verification));

    private void PostVerified(TransactionVerification verification, ProduceStatus status) =>
        PostRelease(() => Verified(verification, status));

    /// <summary>
    /// Posts work that appends held batches. A stopped replica has already failed them. A batch whose append throws is
    /// no longer in any queue.
    /// </summary>
    private void PostRelease(Action release) => pump.Post(release, onException: () => Abandon(_released));

    private void AwaitCommit(PendingProduce produce)
    {
        _awaitingCommit.Enqueue(produce);
        _lastAwaitedIndex = produce.Index;
    }

    /// <summary>
    /// Responds to a batch that did not pass the idempotence check. A duplicate gets the original batch's offset and
    /// timestamp. The response waits as for the original, which a crash or a failover could still lose (KP-9).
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
                responder.Respond(produce, inheritedStatus);
                break;
            case ProducerCheck.AheadOfPredecessor:
                responder.Reject(produce, ProduceStatus.NotLeader);
                break;
            case ProducerCheck.Fenced:
                responder.RespondWhenConfirmed(produce, ProduceStatus.InvalidProducerEpoch);
                break;
            case ProducerCheck.OutOfOrder:
                responder.RespondWhenConfirmed(produce, ProduceStatus.OutOfOrderSequence);
                break;
            case ProducerCheck.WrongTransaction:
                responder.RespondWhenConfirmed(produce, ProduceStatus.InvalidTransactionState);
                break;
            case ProducerCheck.CoordinatorFenced:
                responder.RespondWhenConfirmed(produce, ProduceStatus.CoordinatorFenced);
                break;
            case ProducerCheck.Duplicate:
                produce.MarkDuplicate(original);
                if (!admission.MayAcknowledge(produce, log.CommitIndex))
                    _duplicatesAwaitingCommit.Add(produce);
                else
                    responder.Respond(produce, ProduceStatus.Ok);
                break;
            default:
                throw new InvariantBrokenException($"Unexpected check {check}.");
        }
    }

    private void FailUncommitted(ProduceStatus status)
    {
        // Record the rejections: these entries may be truncated before this replica leads again, leaving a sequence gap
        // for later batches.
        while (_awaitingWrite.TryDequeue(out var produce))
            responder.Reject(produce, status);
        while (_awaitingCommit.TryDequeue(out var produce))
            responder.Reject(produce, status);
        foreach (var produce in _duplicatesAwaitingCommit)
            responder.Reject(produce, status);
        _duplicatesAwaitingCommit.Clear();
    }

    /// <summary>
    /// After stepping down, delays the responses to uncommitted batches until the new leader is known.
    /// </summary>
    private void AwaitNewLeader()
    {
        // The target of a transfer has the whole log. An error would make the producer write these batches twice.
        while (_awaitingWrite.TryDequeue(out var produce))
            responder.Respond(produce, ProduceStatus.Ok);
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
        if (node.IsTransferring)
            _isBetweenLeaders = true;
        else if (
            _isBetweenLeaders && (node.IsLeader || !node.LeaderId.IsNone || _ticksBetweenLeaders > electionTimeoutTicks)
        )
            EndHandover();
    }

    private void EndHandover() => (_isBetweenLeaders, _ticksBetweenLeaders) = (false, 0);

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
        while (!_isBetweenLeaders && _held.TryPeek(out var next) && !admission.HasToWait(next))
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
            responder.Reject(produce, ProduceStatus.Overloaded);
        }
    }
}
