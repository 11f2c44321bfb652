using System.Buffers;

namespace RaftLog.Client.Serialization;

internal sealed class MemorySerde : ISerde<ReadOnlyMemory<byte>>
{
    public void Serialize(ReadOnlyMemory<byte> value, IBufferWriter<byte> writer, in SerializationContext context) =>
        writer.Write(value.Span);

    public ReadOnlyMemory<byte> Deserialize(ReadOnlySpan<byte> data, in SerializationContext context) => data.ToArray();
}
