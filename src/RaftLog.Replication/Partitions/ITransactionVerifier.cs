namespace RaftLog.Replication.Partitions;

/// <summary>Asks a transaction's coordinator whether a partition belongs to it (KIP-890).</summary>
public interface ITransactionVerifier
{
    /// <summary>True when each transaction has an epoch of its own, so that its sequence numbers begin at 0 in every partition (KP-52).</summary>
    bool IsProtocolV2 => false;

    /// <summary>
    /// Called for the first batch of a transaction in a partition, outside the group's pump; must not block or throw. The producer's batches wait
    /// until <see cref="TransactionVerification.Complete"/> is called, which has to happen within a bounded time.
    /// </summary>
    void Verify(TransactionVerification verification);
}
