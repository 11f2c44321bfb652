using System.Buffers;
using RaftLog.Records;

namespace RaftLog.Client.Serialization;

/// <summary>
/// A pooled buffer for a record's key, value and headers until they are appended to a batch. Has one owner at a time.
/// </summary>
internal sealed class SerializedRecord
{
    private readonly ArrayBufferWriter<byte> _bytes = new();

    /// <summary>A pending async serializer may add a header while the calling thread copies the headers.</summary>
    private readonly Lock _headersGate = new();
    private List<RecordHeader>? _ownHeaders;
    private int _keyLength;
    private int _valueLength;

    internal NullableBytes Key => _keyLength < 0 ? default : new NullableBytes(_bytes.WrittenSpan[.._keyLength]);

    internal NullableBytes Value =>
        _valueLength < 0 ? default : new NullableBytes(_bytes.WrittenSpan[Math.Max(_keyLength, 0)..]);

    internal int Length => _bytes.WrittenCount;

    internal int Capacity => _bytes.Capacity;

    /// <summary>
    /// The scope whose flush reports a failure; null if the caller awaits the result, or a transaction reports it.
    /// </summary>
    internal FlushScope? Scope { get; set; }

    /// <summary>
    /// The serialization task, or null if serialization succeeded synchronously. This buffer is not reused until the
    /// task has succeeded.
    /// </summary>
    internal Task? Serialization { get; set; }

    /// <summary>
    /// The caller's headers, set before serialization, followed by any headers that the serializers add.
    /// </summary>
    internal IReadOnlyList<RecordHeader>? Headers { get; set; }

    /// <summary>Appends a header. Copies the caller's list first, because other records may share it.</summary>
    internal void AddHeader(RecordHeader header)
    {
        lock (_headersGate)
        {
            _ownHeaders ??= [];
            if (!ReferenceEquals(Headers, _ownHeaders))
                _ownHeaders.AddRange(Headers ?? []);
            _ownHeaders.Add(header);
            Headers = _ownHeaders;
        }
    }

    /// <summary>Copies the headers and their bytes, which the caller may reuse while the record waits.</summary>
    internal void CopyHeaders()
    {
        lock (_headersGate)
        {
            if (Headers is { } headers)
                Headers = _ownHeaders = [.. headers.Select(static each => each with { Value = each.Value?.ToArray() })];
        }
    }

    /// <summary>Releases the headers before the record returns to the pool.</summary>
    internal void ClearHeaders()
    {
        Headers = null;
        _ownHeaders?.Clear();
    }

    /// <summary>Serializes a key and a value.</summary>
    /// <exception cref="Exception">Whatever a serializer throws.</exception>
    internal void Write<TKey, TValue>(
        string topic,
        TKey? key,
        ISerializer<TKey> keys,
        TValue value,
        bool isTombstone,
        ISerializer<TValue> values
    )
    {
        Reset();
        if (key is not null)
        {
            keys.Serialize(key, _bytes, new SerializationContext(topic, isKey: true, this));
            _keyLength = _bytes.WrittenCount;
        }

        if (isTombstone || value is null)
            return;
        values.Serialize(value, _bytes, new SerializationContext(topic, isKey: false, this));
        _valueLength = _bytes.WrittenCount - Math.Max(_keyLength, 0);
    }

    /// <summary>Like <see cref="Write"/>, but awaits async serializers.</summary>
    internal async ValueTask WriteAsync<TKey, TValue>(
        string topic,
        TKey? key,
        ISerializer<TKey> keys,
        TValue value,
        bool isTombstone,
        ISerializer<TValue> values,
        CancellationToken ct
    )
    {
        Reset();
        if (key is not null)
        {
            await SerializeAsync(key, keys, new SerializationContext(topic, isKey: true, this), ct)
                .ConfigureAwait(false);
            _keyLength = _bytes.WrittenCount;
        }

        if (isTombstone || value is null)
            return;
        await SerializeAsync(value, values, new SerializationContext(topic, isKey: false, this), ct)
            .ConfigureAwait(false);
        _valueLength = _bytes.WrittenCount - Math.Max(_keyLength, 0);
    }

    private ValueTask SerializeAsync<T>(
        T value,
        ISerializer<T> serializer,
        SerializationContext context,
        CancellationToken ct
    )
    {
        if (serializer is IAsyncRecordSerializer<T> awaitable)
            return awaitable.SerializeAsync(value, _bytes, context, ct);
        serializer.Serialize(value, _bytes, context);
        return ValueTask.CompletedTask;
    }

    private void Reset()
    {
        _bytes.ResetWrittenCount();
        _keyLength = _valueLength = -1;
        Serialization = null;
    }
}
