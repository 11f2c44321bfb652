using RaftLog.Client.Serialization;
using RaftLog.Records;

namespace RaftLog.Client;

/// <summary>The record that a serializer or deserializer works on. Valid until the call has completed.</summary>
/// <param name="Topic">The record's topic.</param>
/// <param name="IsKey">True for a key, false for a value.</param>
public readonly record struct SerializationContext(string Topic, bool IsKey)
{
    /// <summary>A list of headers, or the outgoing record that holds them.</summary>
    private readonly object? _headers;

    internal SerializationContext(string topic, bool isKey, SerializedRecord record)
        : this(topic, isKey) => _headers = record;

    /// <summary>
    /// The record's headers; never null. In a unit test of a serializer, set a <see cref="List{T}"/>:
    /// <see cref="AddHeader"/> adds to that list.
    /// </summary>
    public IReadOnlyList<RecordHeader> Headers
    {
        get => (_headers is SerializedRecord record ? record.Headers : (IReadOnlyList<RecordHeader>?)_headers) ?? [];
        init => _headers = value;
    }

    /// <summary>
    /// Appends a header to the record that is being serialized. The sender's <see cref="RecordOptions.Headers"/> list
    /// is not modified.
    /// </summary>
    /// <exception cref="InvalidOperationException">The record is being deserialized.</exception>
    public void AddHeader(RecordHeader header)
    {
        if (header.Key is null)
            throw new ArgumentException("A header needs a key.", nameof(header));
        if (_headers is SerializedRecord record)
            record.AddHeader(header);
        else if (_headers is List<RecordHeader> list)
            list.Add(header);
        else
            throw new InvalidOperationException(
                "Only a serializer can add headers. In a unit test, set the context's Headers to a List<RecordHeader>."
            );
    }

    /// <summary>Compares <see cref="Topic"/> and <see cref="IsKey"/>, and ignores the headers.</summary>
    public bool Equals(SerializationContext other) => Topic == other.Topic && IsKey == other.IsKey;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Topic, IsKey);
}
