using System.Collections;
using RaftLog.Client.Consuming;

namespace RaftLog.Client;

/// <summary>
/// Consecutive records of one partition, in offset order. Transactions and compaction can leave gaps in the offsets.
/// The application may retain the batch and its records.
/// </summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed class ConsumedBatch<TKey, TValue> : IReadOnlyList<ConsumedRecord<TKey, TValue>>
{
    private readonly ConsumedRecord<TKey, TValue>[] _records;
    private readonly BatchOrigin? _origin;

    /// <summary>Creates a batch, for example in a unit test. Its offsets cannot be sent to a transaction.</summary>
    /// <param name="records">At least one record, all of the same partition.</param>
    /// <exception cref="ArgumentException">There is no record, or the records are of several partitions.</exception>
    public ConsumedBatch(IEnumerable<ConsumedRecord<TKey, TValue>> records)
    {
        ArgumentNullException.ThrowIfNull(records);
        _records = [.. records];
        if (_records.DistinctBy(static r => (r.Topic, r.Partition)).Count() != 1)
            throw new ArgumentException(
                "A batch needs at least one record, and all records must be of the same partition.",
                nameof(records)
            );
        (Topic, Partition) = (_records[0].Topic, _records[0].Partition);
    }

    internal ConsumedBatch(string topic, int partition, ConsumedRecord<TKey, TValue>[] records, BatchOrigin origin) =>
        (Topic, Partition, _records, _origin) = (topic, partition, records, origin);

    /// <summary>The topic.</summary>
    public string Topic { get; }

    /// <summary>The partition.</summary>
    public int Partition { get; }

    /// <summary>The number of records; at least one.</summary>
    public int Count => _records.Length;

    internal BatchOrigin Origin =>
        _origin
        ?? throw new InvalidOperationException(
            "This batch was not read by a consumer. Pass the transaction a batch returned by ReadBatchesAsync."
        );

    /// <summary>Gets the record at an index.</summary>
    public ConsumedRecord<TKey, TValue> this[int index] => _records[index];

    /// <summary>The records as memory that the client never modifies or reuses.</summary>
    public ReadOnlyMemory<ConsumedRecord<TKey, TValue>> Memory => _records;

    /// <inheritdoc/>
    public IEnumerator<ConsumedRecord<TKey, TValue>> GetEnumerator() =>
        ((IEnumerable<ConsumedRecord<TKey, TValue>>)_records).GetEnumerator();

    /// <inheritdoc/>
    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
