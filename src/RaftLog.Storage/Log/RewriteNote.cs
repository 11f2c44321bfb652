using System.Buffers.Binary;
using RaftLog.Records;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Log;

/// <summary>The file in which compaction notes how far it has come: a CRC-32C (little-endian), then the note. Without it, work is done again.</summary>
internal static class RewriteNote
{
    private const int CrcBytes = 4;

    public static void Write(SegmentFiles files, ReadOnlySpan<byte> note)
    {
        var bytes = new byte[CrcBytes + note.Length];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, Crc32C.Compute(note));
        note.CopyTo(bytes.AsSpan(CrcBytes));
        try
        {
            WholeFile.Replace(files.Disk, PathOf(files), bytes, sync: false);
        }
        catch (DiskException)
        {
            // The note before it claims less, and is still true.
        }
    }

    public static byte[]? TryRead(SegmentFiles files)
    {
        try
        {
            if (WholeFile.TryRead(files.Disk, PathOf(files)) is not { Length: > CrcBytes } bytes) return null;
            return BinaryPrimitives.ReadUInt32LittleEndian(bytes) == Crc32C.Compute(bytes.AsSpan(CrcBytes)) ? bytes[CrcBytes..] : null;
        }
        catch (DiskException)
        {
            return null;
        }
    }

    /// <summary>The caller syncs the folder before it appends anything.</summary>
    public static void Delete(SegmentFiles files)
    {
        if (files.Disk.FileExists(PathOf(files))) files.Disk.DeleteFile(PathOf(files));
    }

    /// <summary>By its suffix it goes with a reset.</summary>
    private static string PathOf(SegmentFiles files) => $"{files.Directory}/compaction{SegmentNames.StateSuffix}";
}
