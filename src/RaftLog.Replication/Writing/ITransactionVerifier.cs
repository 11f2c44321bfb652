namespace RaftLog.Replication.Writing;

/// <summary>Verifies with the coordinator that a partition is part of a transaction (KIP-890).</summary>
public interface ITransactionVerifier
{
    /// <summary>
    /// True if each transaction has a new producer epoch, so its sequence numbers start at 0 in every partition
    /// (KP-52).
    /// </summary>
    bool IsProtocolV2 { get; }

    /// <summary>
    /// Called for the first batch of a transaction in a partition, outside the group's pump; must not block or throw.
    /// The producer's batches wait until <see cref="TransactionVerification.Complete"/> is called, which has to happen
    /// within a bounded time.
    /// </summary>
    void Verify(TransactionVerification verification);
}
