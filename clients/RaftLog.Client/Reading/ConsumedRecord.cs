using System.Diagnostics.CodeAnalysis;
using RaftLog.Client.Reading;
using RaftLog.Records;

namespace RaftLog.Client;

/// <summary>A record that was read. All of it is the reader's to keep.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public readonly record struct ConsumedRecord<TKey, TValue>
{
    /// <summary>Creates a record without headers at the Unix epoch, for example in a unit test. A null value makes it a tombstone.</summary>
    [SetsRequiredMembers]
    public ConsumedRecord(string topic, int partition, long offset, TKey? key, TValue? value)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        (Topic, Partition, Offset, Key, Value) = (topic, partition, offset, key, value);
        (Timestamp, IsTombstone, Headers) = (DateTimeOffset.UnixEpoch, value is null, []);
    }

    /// <summary>The topic.</summary>
    public required string Topic { get; init; }

    /// <summary>The partition.</summary>
    public required int Partition { get; init; }

    /// <summary>The record's offset. A reader that goes on later starts at the next.</summary>
    public required long Offset { get; init; }

    /// <summary>When the record was made, or appended if the topic says so. A timestamp outside the years 1 to 9999 is clamped to that range.</summary>
    public required DateTimeOffset Timestamp { get; init; }

    /// <summary>The key; the type's default when the record has none.</summary>
    public required TKey? Key { get; init; }

    /// <summary>The value; the type's default for a tombstone.</summary>
    public required TValue? Value { get; init; }

    /// <summary>True when the record has no value, which is not the same as an empty one.</summary>
    public required bool IsTombstone { get; init; }

    /// <summary>The headers, in order.</summary>
    public required IReadOnlyList<RecordHeader> Headers { get; init; }

    internal TopicStamp Stamp { get; init; }
}
