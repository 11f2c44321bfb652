namespace RaftLog.Client.Hosting;

/// <summary>
/// Collects a handler's output for one record. The output is written later, in one transaction with the record's
/// offset. Uses the serializers that <c>RaftLogBuilder.AddProducer</c> configured for the key and value types,
/// or the default serializers. Thread-safe.
/// </summary>
public interface IRecordOutput
{
    /// <summary>Adds a record and serializes it immediately.</summary>
    /// <param name="topic">A topic of the cluster that the handler reads from.</param>
    /// <param name="key">The key, which determines the partition; null for any partition.</param>
    /// <param name="value">The value; null for a tombstone.</param>
    /// <param name="options">Optional headers, timestamp and partition.</param>
    /// <exception cref="ArgumentException">The key or value type has no serializer.</exception>
    /// <exception cref="InvalidOperationException">The handler call has already completed.</exception>
    void Add<TKey, TValue>(string topic, TKey key, TValue value, RecordOptions options = default);
}
