using RaftLog.Records;

namespace RaftLog.Cli.Traffic;

/// <summary>A record to be written.</summary>
/// <param name="Key">Null for none.</param>
/// <param name="Value">Null for a tombstone.</param>
internal readonly record struct OutgoingRecord(byte[]? Key, byte[]? Value)
{
    /// <summary>Its line of the input, from 1 on; null when it is none.</summary>
    internal long? Line { get; init; }

    internal int? Partition { get; init; }

    internal DateTimeOffset? Timestamp { get; init; }

    internal IReadOnlyList<RecordHeader>? Headers { get; init; }
}
