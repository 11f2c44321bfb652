using System.Buffers.Binary;
using RaftLog.Records;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Node;

/// <summary>Reads a file that the broker can do without, and that begins with a CRC-32C of the rest.</summary>
internal static class HintFile
{
    /// <summary>Reads the whole file. Returns false if it is missing, unreadable or corrupt. Blocks.</summary>
    internal static bool TryRead(IDisk disk, string path, int bytesMax, out ReadOnlySpan<byte> bytes)
    {
        try
        {
            bytes = AtomicFile.TryRead(disk, path, bytesMax);
        }
        catch (DiskException)
        {
            bytes = default;
        }

        return BinaryPrimitives.TryReadUInt32LittleEndian(bytes, out var crc)
            && crc == Crc32C.Compute(bytes[sizeof(uint)..]);
    }
}
