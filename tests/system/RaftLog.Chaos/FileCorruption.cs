using System.Buffers.Binary;
using System.Numerics;
using System.Text;

namespace RaftLog.Chaos;

/// <summary>Helpers that corrupt files.</summary>
internal static class FileCorruption
{
    private const ushort FutureVersion = 99;

    internal static void Edit(string folder, string file, Func<string, string> edit)
    {
        var path = Path.Combine(folder, file);
        File.WriteAllText(path, edit(File.ReadAllText(path)), new UTF8Encoding(encoderShouldEmitUTF8Identifier: false));
    }

    internal static void Cut(string file, int length)
    {
        using var stream = File.OpenWrite(file);
        stream.SetLength(length);
    }

    internal static void Flip(string file, int position)
    {
        var bytes = File.ReadAllBytes(file);
        bytes[position] ^= 0x10;
        File.WriteAllBytes(file, bytes);
    }

    internal static void Overwrite(string file, int position, int count)
    {
        var bytes = File.ReadAllBytes(file);
        new Random(1).NextBytes(bytes.AsSpan(position, count));
        File.WriteAllBytes(file, bytes);
    }

    /// <summary>
    /// Simulates a valid file of a newer format by changing its version and recomputing the checksum.
    /// </summary>
    internal static void Reversion(string file, int versionAt, int crcAt, int from, int to)
    {
        var bytes = File.ReadAllBytes(file);
        BinaryPrimitives.WriteUInt16LittleEndian(bytes.AsSpan(versionAt), FutureVersion);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(crcAt), Crc32C(bytes.AsSpan(from, to - from)));
        File.WriteAllBytes(file, bytes);
    }

    /// <summary>Simulates a segment of a newer format (docs/internals/log-format.md, Segment files).</summary>
    internal static void ReversionSegment(string file) => Reversion(file, versionAt: 12, crcAt: 8, from: 12, to: 128);

    private static uint Crc32C(ReadOnlySpan<byte> bytes)
    {
        var crc = uint.MaxValue;
        foreach (var value in bytes)
            crc = BitOperations.Crc32C(crc, value);
        return ~crc;
    }
}
