using System.Collections;
using RaftLog.Client.Consuming;

namespace RaftLog.Client;

/// <summary>Records of one partition, in order and with none left out. Their offsets have gaps where there were transactions or compaction. All of it is the program's to keep.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed class ConsumedBatch<TKey, TValue> : IReadOnlyList<ConsumedRecord<TKey, TValue>>
{
    private readonly ConsumedRecord<TKey, TValue>[] _records;

    internal ConsumedBatch(string topic, int partition, ConsumedRecord<TKey, TValue>[] records, BatchOrigin origin) =>
        (Topic, Partition, _records, Origin) = (topic, partition, records, origin);

    /// <summary>The topic.</summary>
    public string Topic { get; }

    /// <summary>The partition.</summary>
    public int Partition { get; }

    /// <summary>How many records; at least one.</summary>
    public int Count => _records.Length;

    internal BatchOrigin Origin { get; }

    /// <summary>One of the records.</summary>
    public ConsumedRecord<TKey, TValue> this[int index] => _records[index];

    /// <summary>The records as memory that stays as it is.</summary>
    public ReadOnlyMemory<ConsumedRecord<TKey, TValue>> Memory => _records;

    /// <inheritdoc/>
    public IEnumerator<ConsumedRecord<TKey, TValue>> GetEnumerator() => ((IEnumerable<ConsumedRecord<TKey, TValue>>)_records).GetEnumerator();

    /// <inheritdoc/>
    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
