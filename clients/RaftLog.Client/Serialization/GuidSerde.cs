using System.Buffers;
using System.Buffers.Text;

namespace RaftLog.Client.Serialization;

internal sealed class GuidSerde : ISerde<Guid>
{
    private const int Characters = 36;

    public void Serialize(Guid value, IBufferWriter<byte> writer, in SerializationContext context)
    {
        Utf8Formatter.TryFormat(value, writer.GetSpan(Characters), out var written);
        writer.Advance(written);
    }

    public Guid Deserialize(ReadOnlySpan<byte> data, in SerializationContext context)
    {
        FixedLength.Check(data, Characters, context);
        return Utf8Parser.TryParse(data, out Guid value, out _)
            ? value
            : throw new FormatException($"A value of topic {context.Topic} is not a UUID.");
    }
}
