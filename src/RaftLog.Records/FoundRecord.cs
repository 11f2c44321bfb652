using RaftLog.Primitives;

namespace RaftLog.Records;

/// <summary>The record found by a timestamp search.</summary>
/// <param name="Offset">The record's offset.</param>
/// <param name="TimestampMs">Its timestamp in milliseconds.</param>
public readonly record struct FoundRecord(Offset Offset, long TimestampMs);
