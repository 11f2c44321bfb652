using RaftLog.Protocol;
using static RaftLog.Coordination.Transactions.TransactionStep;

namespace RaftLog.Coordination.Transactions;

/// <summary>The transitions of <see cref="TransactionStatus"/>, as functions of one id's state (KIP-98, 360, 890).</summary>
internal static class TransactionRules
{
    /// <summary>Every client asks again after this one, and the broker may have an id by then.</summary>
    private static TransactionStep NoSpareId => Refuse(ErrorCode.CoordinatorLoadInProgress);

    internal static TransactionStep Init(StoredTransaction? stored, InitProducer request, TransactionSettings settings)
    {
        if (request.TimeoutMs <= 0 || request.TimeoutMs > settings.TimeoutMsMax) return Refuse(ErrorCode.InvalidTransactionTimeout);
        if (stored is null) return Begin(SpareOf(request), ProducerIdentity.NoId);

        var isSuccessor = request.Producer == ProducerIdentity.None;
        var isBehind = stored.WasOwnedBy(request.Producer);
        if (!isSuccessor && !isBehind && !stored.IsOwnedBy(request.Producer)) return Refuse(ErrorCode.ProducerFenced);
        if (stored.IsCompleting) return Wait;
        if (stored.Status != TransactionStatus.Ongoing) return Begin(isBehind ? Usable(stored.Producer, request) : After(stored.Producer, request), request.Producer.Id);

        var aborting = Fence(stored) with { PreviousProducerId = request.Producer.Id };
        return Wait with { Next = aborting, Cause = isSuccessor ? TransactionEndCause.Fenced : TransactionEndCause.Aborted };

        TransactionStep Begin(ProducerIdentity? producer, long previousId) => producer is { } given
            ? Become(new StoredTransaction { Producer = given, PreviousProducerId = previousId, TimeoutMs = request.TimeoutMs })
            : NoSpareId;
    }

    internal static TransactionStep Join(StoredTransaction stored, JoinTransaction request, long nowMs)
    {
        if (!stored.IsOwnedBy(request.Producer)) return RefuseStranger(stored, request.Producer);
        var isOngoing = stored.Status == TransactionStatus.Ongoing;
        if (isOngoing && stored.Partitions.IsSupersetOf(request.Partitions)) return Keep(stored);

        // A batch that comes after its transaction has ended must not wait for the next one.
        if (!request.Adds) return Refuse(ErrorCode.TransactionAbortable);
        if (stored.IsCompleting) return Wait;
        return Become(stored with
        {
            Status = TransactionStatus.Ongoing,
            Partitions = stored.Partitions.Union(request.Partitions),
            StartedMs = isOngoing ? stored.StartedMs : nowMs,
            PreviousProducerId = ProducerIdentity.NoId,
        });
    }

    /// <summary>The epoch stays, so a request in any other state than ongoing is a repetition, or wrong (KP-47).</summary>
    internal static TransactionStep EndByProtocolV1(StoredTransaction stored, EndTransaction request)
    {
        if (!stored.IsOwnedBy(request.Producer)) return RefuseStranger(stored, request.Producer);
        if (stored.Status == TransactionStatus.Ongoing) return Prepare(stored, request);
        return (request.Commits ? stored.IsCommitted : stored.IsAborted) ? Keep(stored) : Refuse(ErrorCode.InvalidTxnState);
    }

    /// <summary>Each end raises the epoch, so that no request of one transaction can be taken for one of the next (KP-52).</summary>
    internal static TransactionStep EndByProtocolV2(StoredTransaction stored, EndTransaction request, long nowMs)
    {
        if (stored.WasOwnedBy(request.Producer) && (stored.IsCommitted || stored.IsAborted)) return EndAgain(stored, request);
        if (!stored.IsOwnedBy(request.Producer)) return RefuseStranger(stored, request.Producer);
        if (request.Commits && stored.Status != TransactionStatus.Ongoing) return Refuse(ErrorCode.InvalidTxnState);
        if (stored.IsCompleting) return Wait;
        if (After(stored.Producer, request) is not { } next) return NoSpareId;
        if (stored.Status == TransactionStatus.Ongoing)
            return Prepare(Fence(stored) with { NextProducerId = stored.Producer.IsExhausted ? next.Id : ProducerIdentity.NoId }, request);

        // The producer cannot know whether a batch is still on its way to join. The new epoch keeps that out.
        return Become(stored with
        {
            Status = TransactionStatus.CompleteAbort,
            Producer = next,
            PreviousProducerId = stored.Producer.Id,
            StartedMs = nowMs,
            RaisedEpoch = true,
        });
    }

    /// <summary>Aborts with a higher epoch: partitions that have the marker refuse whatever else the producer has sent.</summary>
    internal static StoredTransaction Fence(StoredTransaction ongoing) =>
        ongoing with { Status = TransactionStatus.PrepareAbort, Producer = ongoing.Producer.Raised(), RaisedEpoch = true, PreviousProducerId = ongoing.Producer.Id };

    internal static StoredTransaction Complete(StoredTransaction completing) => completing with
    {
        Status = completing.IsCommitted ? TransactionStatus.CompleteCommit : TransactionStatus.CompleteAbort,
        Producer = completing.Owner,
        NextProducerId = ProducerIdentity.NoId,
        Partitions = StoredTransaction.NoPartitions,
    };

    /// <summary>
    /// The time of a record, which a marker takes from its decision. Within one epoch it is all that tells a partition a marker from a late copy of the
    /// one before, so there it rises with each decision, whatever the clock does.
    /// </summary>
    internal static long TimeOf(StoredTransaction? before, StoredTransaction next, long nowMs) =>
        before is null || before.Producer != next.Producer ? nowMs : Math.Max(nowMs, before.UpdatedMs + (next.IsCompleting ? 1 : 0));

    /// <summary>The transaction has ended already: the answer was lost, or it timed out. After a timeout the producer can abort and go on.</summary>
    private static TransactionStep EndAgain(StoredTransaction stored, EndTransaction request)
    {
        if (request.Commits != stored.IsCommitted) return Refuse(request.Commits ? ErrorCode.TransactionAbortable : ErrorCode.InvalidTxnState);
        if (stored.Owner.Epoch <= ProducerIdentity.EpochMax) return Keep(stored);
        if (stored.IsCompleting) return Wait;
        return SpareOf(request) is { } fresh ? Become(stored with { Producer = fresh }) : NoSpareId;
    }

    private static TransactionStep Prepare(StoredTransaction stored, EndTransaction request)
    {
        var (status, cause) = request.Commits
            ? (TransactionStatus.PrepareCommit, TransactionEndCause.Committed)
            : (TransactionStatus.PrepareAbort, TransactionEndCause.Aborted);
        return Become(stored with { Status = status, RaisedEpoch = request.IsProtocolV2 }) with { Cause = cause };
    }

    private static TransactionStep RefuseStranger(StoredTransaction stored, ProducerIdentity producer) =>
        Refuse(producer.Id == stored.Producer.Id || stored.WasOwnedBy(producer) ? ErrorCode.ProducerFenced : ErrorCode.InvalidProducerIdMapping);

    private static ProducerIdentity? After(ProducerIdentity producer, TransactionRequest request) => producer.IsExhausted ? SpareOf(request) : producer.Raised();

    private static ProducerIdentity? Usable(ProducerIdentity producer, TransactionRequest request) =>
        producer.Epoch > ProducerIdentity.EpochMax ? SpareOf(request) : producer;

    private static ProducerIdentity? SpareOf(TransactionRequest request) =>
        request.SpareProducerId == ProducerIdentity.NoId ? null : new ProducerIdentity(request.SpareProducerId, 0);
}
