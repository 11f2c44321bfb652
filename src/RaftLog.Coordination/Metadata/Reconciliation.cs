using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.Coordination.Metadata;

// Brokers exchange these records as JSON, so the names of their properties must never change.

/// <summary>The end of a log that an unclean election or a restore is about to choose.</summary>
/// <param name="Topic">The topic name.</param>
/// <param name="Partition">The partition index.</param>
/// <param name="CommittedEnd">A later leader may have replaced the records starting at this offset.</param>
/// <param name="CompleteMs">The log has the records that were acknowledged before this time, in Unix ms.</param>
/// <param name="Open">The transactions without a marker.</param>
public sealed record SurvivingLog(
    string Topic,
    int Partition,
    long CommittedEnd,
    long CompleteMs,
    IReadOnlyList<UnmarkedTransaction> Open
)
{
    internal TopicPartition Name => new(Topic, Partition);
}

/// <summary>A transaction that is open in a <see cref="SurvivingLog"/>.</summary>
/// <param name="ProducerId">The producer id.</param>
/// <param name="ProducerEpoch">The epoch of its batches.</param>
/// <param name="FirstOffset">The offset of its first record.</param>
/// <param name="LastAppendMs">The append time of its newest batch, in Unix ms by the partition leader's clock.</param>
/// <param name="PreviousMarkerMs">The timestamp of the producer's last marker in that epoch, if any.</param>
public sealed record UnmarkedTransaction(
    long ProducerId,
    short ProducerEpoch,
    long FirstOffset,
    long LastAppendMs,
    long? PreviousMarkerMs
);

/// <summary>A coordinator's decision whose marker a <see cref="SurvivingLog"/> lacks.</summary>
/// <param name="Topic">The topic name.</param>
/// <param name="Partition">The partition index.</param>
/// <param name="TransactionalId">The transactional id.</param>
/// <param name="Marker">The marker.</param>
/// <param name="FirstOffset">The offset at which the transaction is open; null if the log lacks its records.</param>
public sealed record MissingMarker(
    string Topic,
    int Partition,
    string TransactionalId,
    TransactionMarker Marker,
    long? FirstOffset
);

/// <summary>A question to the transaction coordinators after a recovery (ADR 0048).</summary>
/// <param name="Logs">The logs that need outcomes.</param>
/// <param name="ProducerIds">The producers whose transactions may have lost their coordinator.</param>
/// <param name="IsReadOnly">False first aborts the undecided transactions in the logs' partitions.</param>
public sealed record ReconciliationRequest(
    IReadOnlyList<SurvivingLog> Logs,
    IReadOnlyList<long> ProducerIds,
    bool IsReadOnly = false
);

/// <summary>The response of one coordinator.</summary>
/// <param name="TopicId">The id of <c>__transaction_state</c>.</param>
/// <param name="Partition">The coordinator's partition.</param>
/// <param name="Markers">The decisions that the logs lack.</param>
/// <param name="KnownProducerIds">The requested producers whose transactions this coordinator ends.</param>
/// <param name="CompleteSinceMs">The time before which compaction may have removed decisions, in Unix ms.</param>
public sealed record ReconciliationResponse(
    Guid TopicId,
    int Partition,
    IReadOnlyList<MissingMarker> Markers,
    IReadOnlyList<long> KnownProducerIds,
    long CompleteSinceMs
);
