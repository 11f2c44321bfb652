using RaftLog.Primitives;

namespace RaftLog.Replication.Reading;

/// <summary>The result of a request to advance the log start offset (DeleteRecords).</summary>
/// <param name="Status">Ok, NotLeader, OffsetOutOfRange (above the high watermark), StorageError or Closed.</param>
/// <param name="LogStartOffset">The resulting log start offset, which Kafka calls the low watermark.</param>
public readonly record struct TrimOutcome(ReadStatus Status, Offset LogStartOffset);
