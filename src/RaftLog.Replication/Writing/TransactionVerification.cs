using RaftLog.Primitives;

namespace RaftLog.Replication.Writing;

/// <summary>A request to the coordinator to verify that a partition is part of a producer's open transaction.</summary>
public sealed class TransactionVerification
{
    private readonly Action<TransactionVerification, ProduceStatus> _completed;

    internal TransactionVerification(
        TopicPartition partition,
        long producerId,
        short producerEpoch,
        Term term,
        Action<TransactionVerification, ProduceStatus> completed
    ) =>
        (Partition, ProducerId, ProducerEpoch, Term, _completed) = (
            partition,
            producerId,
            producerEpoch,
            term,
            completed
        );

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
    public void Complete(ProduceStatus status) => _completed(this, status);
}
