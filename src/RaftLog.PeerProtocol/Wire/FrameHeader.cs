using System.Buffers;
using System.Buffers.Binary;
using RaftLog.Records;

namespace RaftLog.PeerProtocol.Wire;

/// <summary>
/// The frame header (docs/internals/replication-protocol.md), little-endian:
/// <code>
///  0          4      5       6      8              12             16
///  +----------+------+-------+------+--------------+--------------+-------
///  | length   | type | flags | zero | body CRC     | header CRC   | body
///  | u32      | u8   | u8    | u16  | u32          | u32          |
///  +----------+------+-------+------+--------------+--------------+-------
/// </code>
/// The length counts the body only. The header's CRC covers bytes 0-11, so that the length is verified before waiting
/// for the body.
/// </summary>
internal readonly record struct FrameHeader(int BodyBytes, FrameType Type, FrameFlags Flags, uint BodyCrc)
{
    internal const int Bytes = 16;

    private const int CrcOffset = 12;

    /// <summary>Writes the 16 bytes.</summary>
    internal static void Write(Span<byte> destination, int bodyBytes, FrameType type, FrameFlags flags, uint bodyCrc)
    {
        BinaryPrimitives.WriteInt32LittleEndian(destination, bodyBytes);
        destination[4] = (byte)type;
        destination[5] = (byte)flags;
        BinaryPrimitives.WriteUInt16LittleEndian(destination[6..], 0);
        BinaryPrimitives.WriteUInt32LittleEndian(destination[8..], bodyCrc);
        BinaryPrimitives.WriteUInt32LittleEndian(destination[CrcOffset..], Crc32C.Compute(destination[..CrcOffset]));
    }

    /// <summary>
    /// Reads the next frame. <paramref name="buffer"/> advances only on <see cref="FrameReadStatus.Done"/>. The body
    /// has then passed its CRC check, and may span segments.
    /// </summary>
    internal static FrameReadStatus TryReadFrame(
        ref ReadOnlySequence<byte> buffer,
        int bodyBytesMax,
        out FrameHeader header,
        out ReadOnlySequence<byte> body
    )
    {
        body = default;
        header = default;
        if (buffer.Length < Bytes)
            return FrameReadStatus.NeedMoreData;
        Span<byte> copy = stackalloc byte[Bytes];
        scoped var bytes = buffer.FirstSpan;
        if (bytes.Length < Bytes)
        {
            buffer.Slice(0, Bytes).CopyTo(copy);
            bytes = copy;
        }

        if (!TryRead(bytes, out header))
            return FrameReadStatus.BadHeader;
        if (header.BodyBytes < 0 || header.BodyBytes > bodyBytesMax)
            return FrameReadStatus.TooLong;
        if (buffer.Length - Bytes < header.BodyBytes)
            return FrameReadStatus.NeedMoreData;
        var found = buffer.Slice(Bytes, header.BodyBytes);
        if (Crc32C.Compute(found) != header.BodyCrc)
            return FrameReadStatus.BadBody;
        body = found;
        buffer = buffer.Slice(found.End);
        return FrameReadStatus.Done;
    }

    private static bool TryRead(ReadOnlySpan<byte> source, out FrameHeader header)
    {
        header = default;
        if (BinaryPrimitives.ReadUInt32LittleEndian(source[CrcOffset..]) != Crc32C.Compute(source[..CrcOffset]))
            return false;
        if (BinaryPrimitives.ReadUInt16LittleEndian(source[6..]) != 0)
            return false;
        header = new FrameHeader(
            BinaryPrimitives.ReadInt32LittleEndian(source),
            (FrameType)source[4],
            (FrameFlags)source[5],
            BinaryPrimitives.ReadUInt32LittleEndian(source[8..])
        );
        return true;
    }
}
