using System.Buffers;

namespace RaftLog.Client.Serialization;

internal sealed class ByteArraySerde : ISerde<byte[]>
{
    public void Serialize(byte[] value, IBufferWriter<byte> writer, in SerializationContext context) =>
        writer.Write(value);

    public byte[] Deserialize(ReadOnlySpan<byte> data, in SerializationContext context) => data.ToArray();
}
