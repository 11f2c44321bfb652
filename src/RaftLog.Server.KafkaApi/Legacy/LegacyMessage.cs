using System.Buffers;
using System.Buffers.Binary;
using System.IO.Hashing;
using RaftLog.Records;

namespace RaftLog.Server.KafkaApi.Legacy;

/// <summary>One message of format v0 or v1. A message set is a sequence of them.</summary>
/// <remarks>
/// <code>
///   0        8      12       16      17           18                                        big-endian
///   +--------+------+--------+-------+------------+- - - - - - - -+------------+-----+--------------+-------+
///   | offset | size | CRC-32 | magic | attributes | timestamp, v1 | key length | key | value length | value |
///   +--------+------+--------+-------+------------+- - - - - - - -+------------+-----+--------------+-------+
/// </code>
/// The size and the CRC cover the bytes after them. A length of -1 means null. The attributes are the low four bits of
/// a batch's. The value of a compressed message is a compressed message set.
/// </remarks>
internal readonly ref struct LegacyMessage
{
    internal const int MagicAt = 16;

    private const int SizeAt = 8;
    private const int CrcAt = 12;
    private const int AttributesAt = 17;
    private const int BodyAt = 18;

    internal required byte Magic { get; init; }

    internal required BatchAttributes Attributes { get; init; }

    /// <summary>Milliseconds since 1970. Format v0 has none.</summary>
    internal required long Timestamp { get; init; }

    internal required NullableBytes Key { get; init; }

    internal required NullableBytes Value { get; init; }

    internal CompressionCodec Codec => (CompressionCodec)(Attributes & BatchAttributes.CodecMask);

    internal int Bytes => BodyAt + TimestampBytes(Magic) + (2 * sizeof(int)) + Key.Span.Length + Value.Span.Length;

    /// <summary>Takes the first message of an untrusted set. Returns false if it is malformed or corrupt.</summary>
    internal static bool TryRead(scoped ref ReadOnlySpan<byte> messages, out LegacyMessage message)
    {
        message = default;
        if (messages.Length < BodyAt || messages[MagicAt] >= RecordBatchHeader.CurrentMagic)
            return false;
        var magic = messages[MagicAt];
        var end = CrcAt + (long)BinaryPrimitives.ReadInt32BigEndian(messages[SizeAt..]);
        if (end < BodyAt + TimestampBytes(magic) || end > messages.Length)
            return false;
        var whole = messages[..(int)end];
        var fields = whole[(BodyAt + TimestampBytes(magic))..];
        if (
            BinaryPrimitives.ReadUInt32BigEndian(whole[CrcAt..]) != Crc32.HashToUInt32(whole[MagicAt..])
            || !TryReadField(ref fields, out var key)
            || !TryReadField(ref fields, out var value)
            || !fields.IsEmpty
        )
            return false;
        message = new LegacyMessage
        {
            Magic = magic,
            Attributes = (BatchAttributes)whole[AttributesAt],
            Timestamp =
                magic == 0 ? RecordBatchHeader.NoTimestamp : BinaryPrimitives.ReadInt64BigEndian(whole[BodyAt..]),
            Key = key,
            Value = value,
        };
        messages = messages[whole.Length..];
        return true;
    }

    internal void WriteTo(IBufferWriter<byte> output, long offset)
    {
        var whole = output.GetSpan(Bytes)[..Bytes];
        BinaryPrimitives.WriteInt64BigEndian(whole, offset);
        BinaryPrimitives.WriteInt32BigEndian(whole[SizeAt..], whole.Length - CrcAt);
        whole[MagicAt] = Magic;
        whole[AttributesAt] = (byte)Attributes;
        if (Magic > 0)
            BinaryPrimitives.WriteInt64BigEndian(whole[BodyAt..], Timestamp);
        var keyAt = BodyAt + TimestampBytes(Magic);
        WriteField(whole[keyAt..], Key);
        WriteField(whole[(keyAt + sizeof(int) + Key.Span.Length)..], Value);
        BinaryPrimitives.WriteUInt32BigEndian(whole[CrcAt..], Crc32.HashToUInt32(whole[MagicAt..]));
        output.Advance(whole.Length);
    }

    private static int TimestampBytes(byte magic) => magic == 0 ? 0 : sizeof(long);

    private static bool TryReadField(scoped ref ReadOnlySpan<byte> fields, out NullableBytes field)
    {
        field = default;
        if (!BinaryPrimitives.TryReadInt32BigEndian(fields, out var length) || length > fields.Length - sizeof(int))
            return false;
        if (length >= 0)
            field = fields.Slice(sizeof(int), length);
        fields = fields[(sizeof(int) + field.Span.Length)..];
        return length >= -1;
    }

    private static void WriteField(Span<byte> target, NullableBytes field)
    {
        BinaryPrimitives.WriteInt32BigEndian(target, field.Length);
        field.Span.CopyTo(target[sizeof(int)..]);
    }
}
