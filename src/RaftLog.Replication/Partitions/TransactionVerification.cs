using RaftLog.Primitives;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication.Partitions;

/// <summary>A partition's question whether it belongs to the transaction that a producer has open at its coordinator.</summary>
public sealed class TransactionVerification : IDeferred
{
    private readonly RaftReplica _replica;
    private readonly ProduceQueue _queue;
    private readonly ITransactionVerifier _verifier;

    internal TransactionVerification(Partition partition, ProduceQueue queue, ITransactionVerifier verifier, long producerId, short producerEpoch)
    {
        (_replica, _queue, _verifier) = (partition.Replica, queue, verifier);
        (Partition, ProducerId, ProducerEpoch, Term) = (partition.Name, producerId, producerEpoch, _replica.Node.Term);
    }

    /// <summary>Who asks.</summary>
    public TopicPartition Partition { get; }

    /// <summary>Whose batch waits.</summary>
    public long ProducerId { get; }

    /// <summary>The epoch of that batch.</summary>
    public short ProducerEpoch { get; }

    /// <summary>A yes holds in this term only: another leader may append the marker.</summary>
    internal Term Term { get; }

    /// <summary>The producer's batches in the order they came; pump only.</summary>
    internal List<PendingProduce> Waiting { get; } = [];

    /// <summary>True when a marker may have ended the transaction since the coordinator said yes; pump only.</summary>
    internal bool IsOvertaken { get; set; }

    /// <summary>Gives the answer, from any thread. The first one counts.</summary>
    /// <param name="status">
    /// <see cref="ProduceStatus.Ok"/>, not before the marker of the producer's last transaction is in the partition; or what the batches are refused with.
    /// </param>
    public void Complete(ProduceStatus status) => _replica.Post(new AnswerOperation(this, status));

    void IDeferred.Deliver() => _verifier.Verify(this);

    private sealed class AnswerOperation(TransactionVerification verification, ProduceStatus status) : ReplicaOperation
    {
        internal override void Execute(RaftReplica replica) => verification._queue.Verified(verification, status);

        internal override void Abandon(RaftReplica replica)
        {
            // The group has stopped, and with it the batches were answered.
        }

        internal override void Threw(RaftReplica replica) => verification._queue.ReleaseThrew();
    }
}
