using RaftLog.Records;

namespace RaftLog.Cli.Records;

/// <summary>A record to be written.</summary>
/// <param name="Key">Null if the record has no key.</param>
/// <param name="Value">Null for a tombstone.</param>
internal readonly record struct OutgoingRecord(byte[]? Key, byte[]? Value)
{
    /// <summary>The 1-based input line number, or null if the record did not come from a line.</summary>
    internal long? Line { get; init; }

    /// <summary>The JSON that <c>consume</c> exported beside the stored key, if the key has a schema.</summary>
    internal byte[]? DecodedKey { get; init; }

    /// <summary>The JSON that <c>consume</c> exported beside the stored value, if the value has a schema.</summary>
    internal byte[]? DecodedValue { get; init; }

    internal int? Partition { get; init; }

    internal DateTimeOffset? Timestamp { get; init; }

    internal IReadOnlyList<RecordHeader>? Headers { get; init; }
}
