using System.Buffers.Binary;
using RaftLog.Records;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log.Format;
using RaftLog.Storage.Log.Maintenance;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Log;

/// <summary>A small file in a log's folder. It holds a CRC-32C (little-endian), followed by the content.</summary>
internal sealed class SidecarFile(string name, bool isDurable)
{
    private const int CrcBytes = 4;

    /// <summary>The compaction progress. If this file is lost, compaction repeats work.</summary>
    public static SidecarFile Progress { get; } = new("compaction", isDurable: false);

    /// <summary>The compaction progress of the logs that this log was copied from.</summary>
    public static SidecarFile Origin { get; } = new("origin", isDurable: true);

    /// <summary>See <see cref="StateRepair.ReadSkipped"/>.</summary>
    public static SidecarFile SkippedInReplay { get; } = new("skipped", isDurable: true);

    public bool TryWrite(SegmentFiles files, ReadOnlySpan<byte> content)
    {
        var bytes = new byte[CrcBytes + content.Length];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, Crc32C.Compute(content));
        content.CopyTo(bytes.AsSpan(CrcBytes));
        try
        {
            if (isDurable)
                files.CreateDirectory();
            WholeFile.Replace(files.Disk, PathOf(files), bytes, isDurable);
            if (isDurable)
                files.Disk.SyncDirectory(files.Directory);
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
            if (AtomicFile.TryRead(files.Disk, PathOf(files), int.MaxValue) is not { Length: > CrcBytes } bytes)
                return null;

            // The process may have crashed between the rename and the directory fsync.
            if (isDurable)
                files.Disk.SyncDirectory(files.Directory);
            return BinaryPrimitives.ReadUInt32LittleEndian(bytes) == Crc32C.Compute(bytes.AsSpan(CrcBytes))
                ? bytes[CrcBytes..]
                : null;
        }
        catch (DiskException e)
        {
            return isDurable ? throw new StorageFailedException(e.Path, "the state file cannot be read", e) : null;
        }
    }

    /// <summary>Deletes the file durably, so that it cannot reappear and be applied to newer entries.</summary>
    public void Delete(SegmentFiles files)
    {
        if (!files.Disk.FileExists(PathOf(files)))
            return;
        files.Disk.DeleteFile(PathOf(files));
        files.Disk.SyncDirectory(files.Directory);
    }

    /// <summary>
    /// Returns the file's path. The name ends in the state suffix, so that a log reset deletes the file.
    /// </summary>
    private string PathOf(SegmentFiles files) => $"{files.Directory}/{name}{SegmentNames.StateSuffix}";
}
