namespace RaftLog.Client.Hosting;

/// <summary>
/// What a handler makes of one record. It is written afterwards, in one transaction with the record's offset. Keys and values have the formats that
/// <see cref="RaftLogBuilder.AddProducer"/> has set for their pair of types, or the default ones. Thread-safe.
/// </summary>
public interface IRecordOutput
{
    /// <summary>Adds a record, which is serialized at once.</summary>
    /// <param name="topic">A topic of the cluster that the handler reads from.</param>
    /// <param name="key">Decides the partition; null for any.</param>
    /// <param name="value">The value; null for a tombstone.</param>
    /// <param name="options">Headers, timestamp, partition.</param>
    /// <exception cref="ArgumentException">A type needs a serializer.</exception>
    /// <exception cref="InvalidOperationException">The handler's call has ended.</exception>
    void Add<TKey, TValue>(string topic, TKey key, TValue value, RecordOptions options = default);
}
