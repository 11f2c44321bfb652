namespace RaftLog.Replication.Writing;

/// <summary>The result of producing a batch. The produce handler maps each value to one Kafka error code.</summary>
public enum ProduceStatus : byte
{
    /// <summary>Appended at the requested acks level.</summary>
    Ok,

    /// <summary>
    /// This replica is not the leader, or lost leadership before the commit. The outcome is unknown; retry.
    /// </summary>
    NotLeader,

    /// <summary>
    /// Fewer replicas are in sync than <c>Partition.InSyncReplicasMin</c>; nothing was appended.
    /// </summary>
    NotEnoughReplicas,

    /// <summary>The producer's epoch is older than one already seen (fenced).</summary>
    InvalidProducerEpoch,

    /// <summary>The sequence number does not follow the last one.</summary>
    OutOfOrderSequence,

    /// <summary>The disk is full or has failed. The batch may or may not have been appended.</summary>
    StorageError,

    /// <summary>
    /// The partition has too many uncommitted bytes, or is being promoted. Nothing was appended; retry.
    /// </summary>
    Overloaded,

    /// <summary>The topic was deleted meanwhile.</summary>
    Deleted,

    /// <summary>
    /// The coordinator could not verify that the partition is in the transaction. Nothing was appended; retry.
    /// </summary>
    Unverified,

    /// <summary>
    /// The partition is not in the producer's transaction, or the batch is not part of the producer's open transaction.
    /// </summary>
    InvalidTransactionState,

    /// <summary>The transactional id is unknown to the coordinator, or is mapped to another producer id.</summary>
    InvalidProducerIdMapping,

    /// <summary>A newer coordinator has written a marker for the producer.</summary>
    CoordinatorFenced,

    /// <summary>The partition is copied from another cluster, and has not been promoted.</summary>
    ReadOnly,
}
