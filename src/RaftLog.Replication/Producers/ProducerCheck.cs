namespace RaftLog.Replication.Producers;

/// <summary>The result of the idempotence check on a batch (KIP-98, KP-39).</summary>
internal enum ProducerCheck : byte
{
    /// <summary>The batch is next in sequence, or its producer is unknown. Append it.</summary>
    Accept,

    /// <summary>
    /// The batch is a retry of one of the producer's last five batches, and gets the original batch's offset. Also used
    /// for a marker whose transaction has already ended.
    /// </summary>
    Duplicate,

    /// <summary>A sequence gap, or a batch older than the deduplication window.</summary>
    OutOfOrder,

    /// <summary>The epoch is older than one already seen.</summary>
    Fenced,

    /// <summary>The batch follows a rejected batch that will be retried, and gets the same error.</summary>
    FollowsRejectedBatch,

    /// <summary>This replica has just become leader, and an earlier batch may still be in flight.</summary>
    AheadOfPredecessor,

    /// <summary>
    /// The batch is not part of the producer's open transaction, or an operator's marker found no open transaction.
    /// </summary>
    WrongTransaction,

    /// <summary>A marker from an older coordinator than one already seen.</summary>
    CoordinatorFenced,
}
