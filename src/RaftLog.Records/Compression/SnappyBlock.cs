using System.Buffers.Binary;

namespace RaftLog.Records.Compression;

/// <summary>
/// Detects snappy blocks with trailing data beyond their declared length. Java's decoder rejects such a block, whereas
/// RaftLog's decoder ignores the excess.
/// </summary>
internal static class SnappyBlock
{
    /// <summary>
    /// Returns false if a block in <paramref name="source"/> (raw or xerial-framed) does not match its declared length.
    /// Other errors are left to the decoder.
    /// </summary>
    public static bool IsJavaCompatible(ReadOnlySpan<byte> source)
    {
        if (!source.StartsWith(XerialFraming.Magic))
            return IsWhole(source);
        while (source.Length >= sizeof(int))
        {
            if (source.StartsWith(XerialFraming.Magic))
            {
                source = source[Math.Min(XerialFraming.HeaderBytes, source.Length)..];
                continue;
            }

            var length = BinaryPrimitives.ReadInt32BigEndian(source);
            source = source[sizeof(int)..];
            if ((uint)length > (uint)source.Length)
                return true;
            if (!IsWhole(source[..length]))
                return false;
            source = source[length..];
        }

        return true;
    }

    /// <summary>True if the elements fill the block exactly and produce exactly its declared length.</summary>
    private static bool IsWhole(ReadOnlySpan<byte> block)
    {
        var at = 0;
        var left = 0L;
        for (var shift = 0; at < block.Length && shift < 35; shift += 7)
        {
            left |= (long)(block[at] & 0x7F) << shift;
            if (block[at++] < 0x80)
                break;
        }

        while (at < block.Length)
        {
            var tag = block[at];
            if ((tag & 3) == 0)
            {
                if (!TryReadLiteral(block, ref at, out var literal))
                    return false;
                left -= literal;
                continue;
            }

            // Back-references: 4 to 11 bytes with a short offset, or 1 to 64 bytes with a longer offset.
            (at, left) = (tag & 3) switch
            {
                1 => (at + 2, left - (((tag >> 2) & 7) + 4)),
                2 => (at + 3, left - ((tag >> 2) + 1)),
                _ => (at + 5, left - ((tag >> 2) + 1)),
            };
        }

        return at == block.Length && left == 0;
    }

    /// <summary>
    /// Skips a literal. Its length minus one is stored in the tag, or in the one to four bytes after the tag.
    /// </summary>
    private static bool TryReadLiteral(ReadOnlySpan<byte> block, ref int at, out long length)
    {
        length = block[at++] >> 2;
        if (length >= 60)
        {
            var lengthBytes = (int)length - 59;
            if (block.Length - at < lengthBytes)
                return false;
            length = 0;
            for (var i = lengthBytes - 1; i >= 0; i--)
                length = (length << 8) | block[at + i];
            at += lengthBytes;
        }

        length++;
        if (length > block.Length - at)
            return false;
        at += (int)length;
        return true;
    }
}
