using RaftLog.Primitives;

namespace RaftLog.Server.CoordinatorRuntime;

/// <summary>A record read from an internal topic. The receiver may retain its arrays.</summary>
/// <param name="Value">The value; null for a tombstone.</param>
/// <param name="TimestampMs">The time of the decision that wrote the record, in Unix ms.</param>
/// <param name="TransactionOf">
/// The producer id of the record's transaction; null for a non-transactional record.
/// </param>
internal readonly record struct LoadedRecord(
    Offset Offset,
    byte[] Key,
    byte[]? Value,
    long TimestampMs,
    long? TransactionOf
);
