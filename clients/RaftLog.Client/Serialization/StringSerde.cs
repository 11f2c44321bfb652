using System.Buffers;
using System.Text;

namespace RaftLog.Client.Serialization;

internal sealed class StringSerde : ISerde<string>
{
    public void Serialize(string value, IBufferWriter<byte> writer, in SerializationContext context)
    {
        var span = writer.GetSpan(Encoding.UTF8.GetMaxByteCount(value.Length));
        writer.Advance(Encoding.UTF8.GetBytes(value, span));
    }

    public string Deserialize(ReadOnlySpan<byte> data, in SerializationContext context) =>
        Encoding.UTF8.GetString(data);
}
