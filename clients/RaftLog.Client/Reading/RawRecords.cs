namespace RaftLog.Client.Reading;

/// <summary>Deserializes records that were read as bytes, and awaits async deserializers.</summary>
internal static class RawRecords
{
    /// <exception cref="Exception">Whatever a deserializer throws.</exception>
    internal static async ValueTask<ConsumedRecord<TKey, TValue>> DeserializeAsync<TKey, TValue>(
        ConsumedRecord<byte[], byte[]> record,
        IDeserializer<TKey> keys,
        IDeserializer<TValue> values,
        CancellationToken ct
    )
    {
        var context = new SerializationContext(record.Topic, IsKey: true) { Headers = record.Headers };
        return new ConsumedRecord<TKey, TValue>
        {
            Topic = record.Topic,
            Partition = record.Partition,
            Offset = record.Offset,
            Timestamp = record.Timestamp,
            Key = record.Key is null ? default : await ReadAsync(record.Key, keys, context, ct).ConfigureAwait(false),
            Value = record.Value is null
                ? default
                : await ReadAsync(record.Value, values, context with { IsKey = false }, ct).ConfigureAwait(false),
            IsTombstone = record.IsTombstone,
            Headers = record.Headers,
            TopicHash = record.TopicHash,
        };
    }

    private static ValueTask<T> ReadAsync<T>(
        byte[] data,
        IDeserializer<T> deserializer,
        SerializationContext context,
        CancellationToken ct
    ) =>
        deserializer is IAsyncRecordDeserializer<T> awaitable
            ? awaitable.DeserializeAsync(data, context, ct)
            : new(deserializer.Deserialize(data, context));
}
