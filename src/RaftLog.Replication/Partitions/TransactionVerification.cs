using RaftLog.Primitives;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication.Partitions;

/// <summary>A request to the coordinator to verify that a partition is part of a producer's open transaction.</summary>
public sealed class TransactionVerification : IDeferred
{
    private readonly RaftReplica _replica;
    private readonly ProduceQueue _queue;
    private readonly ITransactionVerifier _verifier;

    internal TransactionVerification(
        Partition partition,
        ProduceQueue queue,
        ITransactionVerifier verifier,
        long producerId,
        short producerEpoch
    )
    {
        (_replica, _queue, _verifier) = (partition.Replica, queue, verifier);
        (Partition, ProducerId, ProducerEpoch, Term) = (partition.Name, producerId, producerEpoch, _replica.Node.Term);
    }

    /// <summary>The partition to verify.</summary>
    public TopicPartition Partition { get; }

    /// <summary>The producer of the waiting batch.</summary>
    public long ProducerId { get; }

    /// <summary>The producer epoch of the waiting batch.</summary>
    public short ProducerEpoch { get; }

    /// <summary>
    /// The only term in which the verification is valid, because another leader may append the marker.
    /// </summary>
    internal Term Term { get; }

    /// <summary>The producer's batches in the order they came; pump only.</summary>
    internal List<PendingProduce> Waiting { get; } = [];

    /// <summary>True if a marker may have ended the transaction since the coordinator verified it; pump only.</summary>
    internal bool IsStale { get; set; }

    /// <summary>Completes the verification. Thread-safe; only the first call counts.</summary>
    /// <param name="status">
    /// The error for the waiting batches, or <see cref="ProduceStatus.Ok"/>. Do not report Ok before the marker of the
    /// producer's previous transaction is in the partition.
    /// </param>
    public void Complete(ProduceStatus status) => _replica.Post(new CompleteVerificationOperation(this, status));

    void IDeferred.Deliver() => _verifier.Verify(this);

    private sealed class CompleteVerificationOperation(TransactionVerification verification, ProduceStatus status)
        : ReplicaOperation
    {
        internal override void Execute(RaftReplica replica) => verification._queue.Verified(verification, status);

        internal override void Abandon(RaftReplica replica)
        {
            // The replica has stopped and has already failed the waiting batches.
        }

        internal override void OnException(RaftReplica replica) => verification._queue.OnReleaseException();
    }
}
