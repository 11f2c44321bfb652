using System.Buffers.Binary;
using RaftLog.Records;
using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Log;

/// <summary>A small file beside a log: a CRC-32C (little-endian), then the note.</summary>
internal sealed class RewriteNote(string name, bool isDurable)
{
    private const int CrcBytes = 4;

    /// <summary>How far compaction has come. Without it, work is done again.</summary>
    public static RewriteNote Progress { get; } = new("compaction", isDurable: false);

    /// <summary>How far the logs were compacted that this one was copied from.</summary>
    public static RewriteNote Origin { get; } = new("origin", isDurable: true);

    /// <summary>See <see cref="StateRepair.ReadSkipped"/>.</summary>
    public static RewriteNote SkippedInReplay { get; } = new("skipped", isDurable: true);

    public bool TryWrite(SegmentFiles files, ReadOnlySpan<byte> note)
    {
        var bytes = new byte[CrcBytes + note.Length];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, Crc32C.Compute(note));
        note.CopyTo(bytes.AsSpan(CrcBytes));
        try
        {
            if (isDurable) files.CreateDirectory();
            WholeFile.Replace(files.Disk, PathOf(files), bytes, isDurable);
            if (isDurable) files.Disk.SyncDirectory(files.Directory);
            return true;
        }
        catch (DiskException)
        {
            return false;
        }
    }

    public byte[]? TryRead(SegmentFiles files)
    {
        try
        {
            if (WholeFile.TryRead(files.Disk, PathOf(files)) is not { Length: > CrcBytes } bytes) return null;

            // A kill may have come between the rename and the sync.
            if (isDurable) files.Disk.SyncDirectory(files.Directory);
            return BinaryPrimitives.ReadUInt32LittleEndian(bytes) == Crc32C.Compute(bytes.AsSpan(CrcBytes)) ? bytes[CrcBytes..] : null;
        }
        catch (DiskException e)
        {
            return isDurable ? throw new StorageFailedException(e.Path, "the note cannot be read", e) : null;
        }
    }

    /// <summary>Durably, so that it never speaks of entries that come later.</summary>
    public void Delete(SegmentFiles files)
    {
        if (!files.Disk.FileExists(PathOf(files))) return;
        files.Disk.DeleteFile(PathOf(files));
        files.Disk.SyncDirectory(files.Directory);
    }

    /// <summary>By its suffix it goes with a reset.</summary>
    private string PathOf(SegmentFiles files) => $"{files.Directory}/{name}{SegmentNames.StateSuffix}";
}
