using System.Buffers;
using RaftLog.Records;

namespace RaftLog.Client.Producing;

/// <summary>A key, a value and headers on their way into a batch. Used again for other records; one owner at a time.</summary>
internal sealed class SerializedRecord
{
    private readonly ArrayBufferWriter<byte> _bytes = new();
    private List<RecordHeader>? _ownHeaders;
    private int _keyLength;
    private int _valueLength;

    internal NullableBytes Key => _keyLength < 0 ? default : new NullableBytes(_bytes.WrittenSpan[.._keyLength]);

    internal NullableBytes Value => _valueLength < 0 ? default : new NullableBytes(_bytes.WrittenSpan[Math.Max(_keyLength, 0)..]);

    internal int Length => _bytes.WrittenCount;

    internal int Capacity => _bytes.Capacity;

    /// <summary>The scope whose flush reports a failure; null if the caller awaits the result, or a transaction reports it.</summary>
    internal FlushScope? Scope { get; set; }

    /// <summary>The sender's headers, set before the record is serialized; afterwards followed by those that serializers have added.</summary>
    internal IReadOnlyList<RecordHeader>? Headers { get; set; }

    /// <summary>Appends a header to a copy of the sender's list, which other records may share.</summary>
    internal void AddHeader(RecordHeader header)
    {
        _ownHeaders ??= [];
        if (!ReferenceEquals(Headers, _ownHeaders)) _ownHeaders.AddRange(Headers ?? []);
        _ownHeaders.Add(header);
        Headers = _ownHeaders;
    }

    /// <summary>Releases the headers before the record returns to the pool.</summary>
    internal void ClearHeaders()
    {
        Headers = null;
        _ownHeaders?.Clear();
    }

    /// <summary>Takes a key and a value.</summary>
    /// <exception cref="Exception">Whatever a serializer throws.</exception>
    internal void Write<TKey, TValue>(string topic, TKey? key, ISerializer<TKey> keys, TValue value, bool isTombstone, ISerializer<TValue> values)
    {
        _bytes.ResetWrittenCount();
        _keyLength = _valueLength = -1;
        if (key is not null)
        {
            keys.Serialize(key, _bytes, new SerializationContext(topic, isKey: true, this));
            _keyLength = _bytes.WrittenCount;
        }

        if (isTombstone || value is null) return;
        values.Serialize(value, _bytes, new SerializationContext(topic, isKey: false, this));
        _valueLength = _bytes.WrittenCount - Math.Max(_keyLength, 0);
    }
}
