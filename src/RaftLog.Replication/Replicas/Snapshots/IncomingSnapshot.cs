using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Replicas.Snapshots;

/// <summary>
/// The temporary file that collects a snapshot's chunks. It need not survive a crash, because an interrupted transfer
/// restarts. All calls block and must run on I/O threads, one at a time.
/// </summary>
internal sealed class IncomingSnapshot(IDisk disk, string directory, RaftGroupId group)
{
    private readonly string _path = $"{directory}/incoming.tmp";

    /// <summary>Writes a chunk. Position 0 starts a new file.</summary>
    /// <exception cref="DiskException">The write failed.</exception>
    internal void Write(long position, ReadOnlySpan<byte> bytes)
    {
        if (position == 0)
        {
            disk.CreateDirectory(directory);

            // The log assumes that an existing directory is already durable.
            disk.SyncDirectory(DiskPath.DirectoryOf(directory));
            disk.DeleteFile(_path);
        }

        using var file = disk.Open(_path, DiskOpenMode.OpenOrCreate);
        file.Write(bytes, position);
    }

    /// <summary>
    /// Reads the whole file. Returns null unless it is a valid snapshot of this group; the CRC covers every byte.
    /// </summary>
    /// <exception cref="DiskException">The read failed.</exception>
    internal LogSnapshot? Complete(long length)
    {
        if (!disk.FileExists(_path))
            return null;
        using var file = disk.Open(_path, DiskOpenMode.Read);
        if (file.Length != length)
            return null;
        var bytes = new byte[length];
        return file.Read(bytes, 0) == length ? LogSnapshot.TryDecode(bytes, group, out _) : null;
    }
}
