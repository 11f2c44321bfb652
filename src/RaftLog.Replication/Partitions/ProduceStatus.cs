namespace RaftLog.Replication.Partitions;

/// <summary>How a produced batch ended. The produce handler maps each to one Kafka error code.</summary>
public enum ProduceStatus : byte
{
    /// <summary>Appended to the level the request asked for.</summary>
    Ok,

    /// <summary>This replica does not lead, or lost the leadership before the batch was committed: its fate is unknown, retry.</summary>
    NotLeader,

    /// <summary>Fewer replicas are in sync than <see cref="Partition.InSyncReplicasMin"/>; nothing was appended.</summary>
    NotEnoughReplicas,

    /// <summary>The producer's epoch is older than one already seen (fenced).</summary>
    InvalidProducerEpoch,

    /// <summary>The sequence number does not follow the last one.</summary>
    OutOfOrderSequence,

    /// <summary>The disk is full or failed; nothing was appended, or its fate is unknown.</summary>
    StorageError,

    /// <summary>More is waiting for commit than the partition's bound; nothing was appended, retry.</summary>
    Overloaded,

    /// <summary>The topic was deleted meanwhile.</summary>
    Deleted,

    /// <summary>The coordinator could not say whether the partition belongs to the transaction; nothing was appended, retry.</summary>
    Unverified,

    /// <summary>The partition is no part of the producer's transaction, or the batch no part of the one that is open here.</summary>
    InvalidTransactionState,

    /// <summary>The coordinator knows the transactional id with another producer id, or not at all.</summary>
    InvalidProducerIdMapping,

    /// <summary>A newer coordinator has written a marker for the producer.</summary>
    CoordinatorFenced,
}
