using System.Diagnostics.CodeAnalysis;
using RaftLog.Client.Reading;
using RaftLog.Records;

namespace RaftLog.Client;

/// <summary>A consumed record. The application may retain the record and its contents.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public readonly record struct ConsumedRecord<TKey, TValue>
{
    /// <summary>
    /// Creates a record without headers at the Unix epoch, for example in a unit test. A null value makes it a
    /// tombstone.
    /// </summary>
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

    /// <summary>The record's offset. To resume after this record, start at the offset plus one.</summary>
    public required long Offset { get; init; }

    /// <summary>
    /// The create time, or the log append time if the topic is configured for it. Clamped to the years 1 to 9999.
    /// </summary>
    public required DateTimeOffset Timestamp { get; init; }

    /// <summary>The key; the type's default when the record has none.</summary>
    public required TKey? Key { get; init; }

    /// <summary>The value; the type's default for a tombstone.</summary>
    public required TValue? Value { get; init; }

    /// <summary>True when the record has no value, which is not the same as an empty one.</summary>
    public required bool IsTombstone { get; init; }

    /// <summary>The headers, in order.</summary>
    public required IReadOnlyList<RecordHeader> Headers { get; init; }

    internal TopicIdHash TopicHash { get; init; }
}
