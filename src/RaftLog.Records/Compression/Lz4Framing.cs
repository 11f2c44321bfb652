using System.Buffers.Binary;
using K4os.Hash.xxHash;

namespace RaftLog.Records.Compression;

/// <summary>
/// Checks that every Kafka client can read an LZ4 frame. The Java client supports only a subset of the format.
/// </summary>
/// <remarks>
/// <code>
///   0        4       5       6                   6 or 14    7 or 15
///   +--------+-------+-------+- - - - - - - - - -+----------+------------+- - - - -+- - - - - -+- - -+------------+- - - - - -+
///   | magic  | flags | block | content size      | header   | block size | bytes   | checksum  | ... | end mark 0 | content   |
///   | u32 LE |       | size  | u64 LE, if set    | checksum | u32 LE     |         | if set    |     | u32        | checksum  |
///   +--------+-------+-------+- - - - - - - - - -+----------+------------+- - - - -+- - - - - -+- - -+------------+- - - - - -+
///
///   flags: version 01 | independent blocks | block checksums | content size | content checksum | 0 | dictionary id
///   block size: 0 | 4 to 7 for 64 KiB to 4 MiB | 0000          a block's highest bit: uncompressed
/// </code>
/// </remarks>
public static class Lz4Framing
{
    private const uint Magic = 0x184D2204;
    private const int FlagsAt = 4;
    private const int BlockSizeAt = 5;
    private const int ChecksumBytes = sizeof(uint);
    private const uint StoredBit = 0x8000_0000;

    /// <summary>
    /// Requires version 1 with independent blocks. The two lowest bits (reserved and dictionary id) must be 0.
    /// </summary>
    private const byte FlagsMask = 0b1110_0011;
    private const byte FlagsExpected = 0b0110_0000;
    private const byte HasBlockChecksums = 0b0001_0000;
    private const byte HasContentSize = 0b0000_1000;
    private const byte HasContentChecksum = 0b0000_0100;

    /// <summary>
    /// True if <paramref name="source"/> is exactly one frame that the Java client can read. Block contents are not
    /// checked.
    /// </summary>
    public static bool IsJavaCompatible(ReadOnlySpan<byte> source)
    {
        if (!TryReadHeader(source, out var headerBytes, out var blockBytesMax))
            return false;
        var flags = source[FlagsAt];
        var rest = source[headerBytes..];
        while (rest.Length >= sizeof(uint))
        {
            var size = BinaryPrimitives.ReadUInt32LittleEndian(rest);
            rest = rest[sizeof(uint)..];
            if (size == 0)
                return rest.Length == ((flags & HasContentChecksum) != 0 ? ChecksumBytes : 0);
            var bytes = size & ~StoredBit;
            if (bytes == 0 || bytes > blockBytesMax)
                return false;
            var whole = (int)bytes + ((flags & HasBlockChecksums) != 0 ? ChecksumBytes : 0);
            if (whole > rest.Length)
                return false;
            rest = rest[whole..];
        }

        return false;
    }

    /// <summary>
    /// Returns a copy with the correct header checksum. Clients of message format v0 compute a wrong one (KIP-57).
    /// </summary>
    public static byte[] WithHeaderChecksum(ReadOnlySpan<byte> source)
    {
        var frame = source.ToArray();
        if (frame.Length > FlagsAt && ChecksumAt(frame[FlagsAt]) is var checksumAt && frame.Length > checksumAt)
            frame[checksumAt] = HeaderChecksum(frame, checksumAt);
        return frame;
    }

    private static int ChecksumAt(byte flags) => BlockSizeAt + 1 + ((flags & HasContentSize) != 0 ? sizeof(ulong) : 0);

    private static byte HeaderChecksum(ReadOnlySpan<byte> source, int checksumAt) =>
        (byte)(XXH32.DigestOf(source[FlagsAt..checksumAt]) >> 8);

    private static bool TryReadHeader(ReadOnlySpan<byte> source, out int headerBytes, out int blockBytesMax)
    {
        (headerBytes, blockBytesMax) = (0, 0);
        if (source.Length <= BlockSizeAt || BinaryPrimitives.ReadUInt32LittleEndian(source) != Magic)
            return false;
        var flags = source[FlagsAt];
        if ((flags & FlagsMask) != FlagsExpected)
            return false;
        var sizeCode = source[BlockSizeAt] >> 4;
        if (sizeCode is < 4 or > 7 || (source[BlockSizeAt] & 0x0F) != 0)
            return false;
        blockBytesMax = 1 << (8 + (2 * sizeCode));
        var checksumAt = ChecksumAt(flags);
        headerBytes = checksumAt + 1;
        return source.Length > checksumAt && source[checksumAt] == HeaderChecksum(source, checksumAt);
    }
}
