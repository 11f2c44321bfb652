using System.Buffers;
using System.Text;
using RaftLog.Protocol.Messages;
using RaftLog.Records;
using RaftLog.Server.KafkaApi.Legacy;

namespace RaftLog.Server.Tests.KafkaApi.Legacy;

/// <summary>Builds and reads message sets of formats v0 and v1.</summary>
internal static class MessageSets
{
    internal const long Timestamp = 1_700_000_000_000;

    internal static byte[] Of(byte magic, params string?[] values) =>
        [.. values.SelectMany(value => Message(magic, default, value is null ? null : Encoding.UTF8.GetBytes(value)))];

    internal static byte[] Compressed(byte magic, CompressionCodec codec, byte[] messages)
    {
        var block = new ArrayBufferWriter<byte>();
        RecordCompression.Compress(codec, messages, block);
        return Message(magic, (BatchAttributes)codec, block.WrittenSpan.ToArray());
    }

    internal static byte[] Message(byte magic, BatchAttributes attributes, byte[]? value)
    {
        var output = new ArrayBufferWriter<byte>();
        new LegacyMessage
        {
            Magic = magic,
            Attributes = attributes,
            Timestamp = Timestamp,
            Key = "key"u8,
            Value = value,
        }.WriteTo(output, offset: 0);
        return output.WrittenSpan.ToArray();
    }

    /// <summary>Returns each message as <c>OFFSET:VALUE</c>.</summary>
    internal static List<string> Messages(this FetchResponse.PartitionData partition)
    {
        List<string> messages = [];
        for (var rest = partition.Records.Bytes.Span; !rest.IsEmpty; )
        {
            var offset = System.Buffers.Binary.BinaryPrimitives.ReadInt64BigEndian(rest);
            Assert.True(LegacyMessage.TryRead(ref rest, out var message));
            messages.Add($"{offset}:{(message.Value.IsNull ? "null" : Encoding.UTF8.GetString(message.Value.Span))}");
        }

        return messages;
    }
}
