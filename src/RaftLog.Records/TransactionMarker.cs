namespace RaftLog.Records;

/// <summary>The end of a producer's transaction in one partition (KIP-98).</summary>
/// <param name="Type">Committed or aborted.</param>
/// <param name="ProducerId">The id of the transaction's producer.</param>
/// <param name="ProducerEpoch">The producer's epoch.</param>
/// <param name="CoordinatorEpoch">
/// The transaction coordinator's leader epoch. A marker with an older epoch is rejected.
/// </param>
/// <param name="TimestampMs">The time at which the outcome was decided.</param>
public readonly record struct TransactionMarker(
    ControlRecordType Type,
    long ProducerId,
    short ProducerEpoch,
    int CoordinatorEpoch,
    long TimestampMs
);
