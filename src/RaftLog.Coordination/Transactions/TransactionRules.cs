using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using static RaftLog.Coordination.Transactions.TransactionStep;

namespace RaftLog.Coordination.Transactions;

/// <summary>
/// The transitions of <see cref="TransactionStatus"/>, as functions of one id's state (KIP-98, 360, 890).
/// </summary>
internal static class TransactionRules
{
    /// <summary>
    /// The response when the broker has no unused producer id. Every client retries on this error, and the broker may
    /// have an id by the time of the retry.
    /// </summary>
    private static TransactionStep NoSpareId => Reject(ErrorCode.CoordinatorLoadInProgress);

    internal static TransactionStep Init(StoredTransaction? stored, InitProducer request, TransactionSettings settings)
    {
        if (request.TimeoutMs <= 0 || request.TimeoutMs > settings.TimeoutMsMax)
            return Reject(ErrorCode.InvalidTransactionTimeout);
        if (stored is null)
            return Begin(SpareOf(request), ProducerIdentity.NoId);

        var isSuccessor = request.Producer == ProducerIdentity.None;
        var isBehind = stored.WasOwnedBy(request.Producer);
        if (!isSuccessor && !isBehind && !stored.IsOwnedBy(request.Producer))
            return Reject(ErrorCode.ProducerFenced);
        if (stored.IsCompleting)
            return Wait;
        if (stored.Status != TransactionStatus.Ongoing)
            return Begin(
                isBehind ? Usable(stored.Producer, request) : NextIdentity(stored.Producer, request),
                request.Producer.Id
            );

        var aborting = Fence(stored) with { PreviousProducerId = request.Producer.Id };
        return Wait with
        {
            Next = aborting,
            Cause = isSuccessor ? TransactionEndCause.Fenced : TransactionEndCause.Aborted,
        };

        TransactionStep Begin(ProducerIdentity? producer, long previousId) =>
            producer is { } given
                ? TransitionTo(
                    new StoredTransaction
                    {
                        Producer = given,
                        PreviousProducerId = previousId,
                        TimeoutMs = request.TimeoutMs,
                    }
                )
                : NoSpareId;
    }

    internal static TransactionStep Join(
        StoredTransaction stored,
        JoinTransaction request,
        MetadataImage image,
        long nowMs
    )
    {
        if (!stored.IsOwnedBy(request.Producer))
            return RejectNonOwner(stored, request.Producer);
        var isOngoing = stored.Status == TransactionStatus.Ongoing;
        if (isOngoing && stored.Partitions.IsSupersetOf(request.Partitions))
            return Unchanged(stored);

        // A batch that arrives after its transaction has ended must not wait for the next transaction.
        if (!request.Adds)
            return Reject(ErrorCode.TransactionAbortable);
        if (stored.IsCompleting)
            return Wait;
        var added = request.Partitions.Distinct().Where(each => !stored.Partitions.Contains(each));
        return TransitionTo(
            stored with
            {
                Status = TransactionStatus.Ongoing,
                Partitions = stored.Partitions.Union(request.Partitions),
                BranchChecksum = AddBranches(stored.BranchChecksum, added, image),
                StartedMs = isOngoing ? stored.StartedMs : nowMs,
                PreviousProducerId = ProducerIdentity.NoId,
            }
        );
    }

    /// <summary>
    /// True if a partition has started a new branch since the transaction added it. The branch has lost or aborted the
    /// transaction's records, so the transaction must not commit (ADR 0044).
    /// </summary>
    internal static bool HasBranched(StoredTransaction ongoing, MetadataImage image) =>
        ongoing.BranchChecksum != AddBranches(0, ongoing.Partitions, image);

    /// <summary>
    /// Protocol v1 keeps the epoch, so an EndTxn in any state other than Ongoing is either a retry or invalid (KP-47).
    /// The exception is the abort of a next transaction that could not begin, because the commit's markers were late.
    /// </summary>
    internal static TransactionStep EndByProtocolV1(StoredTransaction stored, EndTransaction request, bool hasBegunNext)
    {
        if (!stored.IsOwnedBy(request.Producer))
            return RejectNonOwner(stored, request.Producer);
        if (stored.Status == TransactionStatus.Ongoing)
            return Prepare(stored, request);
        return (request.Commits ? stored.IsCommitted : stored.IsAborted || hasBegunNext)
            ? Unchanged(stored)
            : Reject(ErrorCode.InvalidTxnState);
    }

    /// <summary>
    /// Protocol v2 bumps the epoch on every EndTxn, so a delayed request cannot be attributed to the next transaction
    /// (KP-52).
    /// </summary>
    internal static TransactionStep EndByProtocolV2(StoredTransaction stored, EndTransaction request, long nowMs)
    {
        if (stored.WasOwnedBy(request.Producer) && (stored.IsCommitted || stored.IsAborted))
            return HandleRepeatedEnd(stored, request);
        if (!stored.IsOwnedBy(request.Producer))
            return RejectNonOwner(stored, request.Producer);
        if (request.Commits && stored.Status != TransactionStatus.Ongoing)
            return Reject(ErrorCode.InvalidTxnState);
        if (stored.IsCompleting)
            return Wait;
        if (NextIdentity(stored.Producer, request) is not { } next)
            return NoSpareId;
        if (stored.Status == TransactionStatus.Ongoing)
            return Prepare(
                Fence(stored) with
                {
                    NextProducerId = stored.Producer.IsExhausted ? next.Id : ProducerIdentity.NoId,
                },
                request
            );

        // An in-flight batch could still start the transaction after this abort. The epoch bump fences that batch.
        return TransitionTo(
            stored with
            {
                Status = TransactionStatus.CompleteAbort,
                Producer = next,
                PreviousProducerId = stored.Producer.Id,
                StartedMs = nowMs,
                BumpedEpoch = true,
            }
        );
    }

    /// <summary>
    /// Aborts with a bumped epoch, so that partitions with the marker reject the producer's remaining batches.
    /// </summary>
    internal static StoredTransaction Fence(StoredTransaction ongoing) =>
        ongoing with
        {
            Status = TransactionStatus.PrepareAbort,
            Producer = ongoing.Producer.WithBumpedEpoch(),
            BumpedEpoch = true,
            PreviousProducerId = ongoing.Producer.Id,
        };

    internal static StoredTransaction Complete(StoredTransaction completing) =>
        completing with
        {
            Status = completing.IsCommitted ? TransactionStatus.CompleteCommit : TransactionStatus.CompleteAbort,
            Producer = completing.Owner,
            NextProducerId = ProducerIdentity.NoId,
            Partitions = StoredTransaction.NoPartitions,
            BranchChecksum = 0,
        };

    /// <summary>
    /// Returns a record's timestamp, which its markers also use. Within one epoch, only the timestamp distinguishes a
    /// new marker from a delayed duplicate of the previous one. So the timestamp strictly increases with each commit or
    /// abort in an epoch, even if the clock does not.
    /// </summary>
    internal static long TimeOf(StoredTransaction? before, StoredTransaction next, long nowMs) =>
        before is null || before.Producer != next.Producer
            ? nowMs
            : Math.Max(nowMs, before.UpdatedMs + (next.IsCompleting ? 1 : 0));

    /// <summary>
    /// Handles EndTxn for a transaction that has already ended, because the response was lost or the transaction timed
    /// out. After a timeout the producer can abort and continue.
    /// </summary>
    private static TransactionStep HandleRepeatedEnd(StoredTransaction stored, EndTransaction request)
    {
        if (request.Commits != stored.IsCommitted)
            return Reject(request.Commits ? ErrorCode.TransactionAbortable : ErrorCode.InvalidTxnState);
        if (stored.Owner.Epoch <= ProducerIdentity.EpochMax)
            return Unchanged(stored);
        if (stored.IsCompleting)
            return Wait;
        return SpareOf(request) is { } fresh ? TransitionTo(stored with { Producer = fresh }) : NoSpareId;
    }

    private static long AddBranches(long checksum, IEnumerable<TopicPartition> partitions, MetadataImage image)
    {
        foreach (var (name, index) in partitions)
        {
            if (image.TryGetTopic(name, out var topic) && topic.Branches.TryGetValue(index, out var branch))
                checksum = unchecked(checksum + branch.Checksum);
        }

        return checksum;
    }

    private static TransactionStep Prepare(StoredTransaction stored, EndTransaction request)
    {
        var (status, cause) = request.Commits
            ? (TransactionStatus.PrepareCommit, TransactionEndCause.Committed)
            : (TransactionStatus.PrepareAbort, TransactionEndCause.Aborted);
        return TransitionTo(stored with { Status = status, BumpedEpoch = request.IsProtocolV2 }) with { Cause = cause };
    }

    private static TransactionStep RejectNonOwner(StoredTransaction stored, ProducerIdentity producer) =>
        Reject(
            producer.Id == stored.Producer.Id || stored.WasOwnedBy(producer)
                ? ErrorCode.ProducerFenced
                : ErrorCode.InvalidProducerIdMapping
        );

    private static ProducerIdentity? NextIdentity(ProducerIdentity producer, TransactionRequest request) =>
        producer.IsExhausted ? SpareOf(request) : producer.WithBumpedEpoch();

    private static ProducerIdentity? Usable(ProducerIdentity producer, TransactionRequest request) =>
        producer.Epoch > ProducerIdentity.EpochMax ? SpareOf(request) : producer;

    private static ProducerIdentity? SpareOf(TransactionRequest request) =>
        request.SpareProducerId == ProducerIdentity.NoId ? null : new ProducerIdentity(request.SpareProducerId, 0);
}
