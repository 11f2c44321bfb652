using System.Buffers;

namespace RaftLog.Client.Serialization;

/// <summary>
/// Adapts the format of a value type to its nullable type. The client never calls a serializer for null.
/// </summary>
internal sealed class NullableSerde<T>(ISerde<T> inner) : ISerde<T?>
    where T : struct
{
    public void Serialize(T? value, IBufferWriter<byte> writer, in SerializationContext context) =>
        inner.Serialize(value ?? throw new ArgumentNullException(nameof(value)), writer, context);

    public T? Deserialize(ReadOnlySpan<byte> data, in SerializationContext context) => inner.Deserialize(data, context);
}
