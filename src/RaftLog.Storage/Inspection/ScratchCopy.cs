using RaftLog.Storage.Disks;

namespace RaftLog.Storage.Inspection;

/// <summary>
/// Copies part of a data directory into memory. Opening a log runs crash recovery, which writes, so read-only tools
/// open the copy.
/// </summary>
public static class ScratchCopy
{
    /// <summary>Copies the files at the top of the data directory, and the files of one log.</summary>
    /// <exception cref="DiskException">A file cannot be read.</exception>
    public static MemoryDisk Of(IDisk disk, string logFolder)
    {
        ArgumentNullException.ThrowIfNull(disk);
        var copy = new MemoryDisk();
        copy.CreateDirectory(logFolder);
        var buffer = new byte[64 << 10];
        var nodeFiles = disk.ListFiles("").Where(static name => name != Node.DataDirectory.LockPath);
        foreach (
            var path in nodeFiles.Concat(disk.ListFiles(logFolder).Select(name => DiskPath.Combine(logFolder, name)))
        )
        {
            using var from = disk.Open(path, DiskOpenMode.Read);
            using var to = copy.Open(path, DiskOpenMode.CreateNew);
            var position = 0L;
            while (from.Read(buffer, position) is > 0 and var count)
            {
                to.Write(buffer.AsSpan(0, count), position);
                position += count;
            }
        }

        return copy;
    }
}
