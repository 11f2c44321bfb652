using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas.Snapshots;

/// <summary>
/// The temporary file that collects a snapshot's chunks. It need not survive a crash, because an interrupted transfer
/// restarts. All calls block and must run on I/O threads, one at a time.
/// </summary>
internal sealed class IncomingSnapshot(DataDirectory data, string directory, RaftGroupId group)
{
    private readonly string _path = $"{directory}/incoming.tmp";
    private readonly IDisk _disk = data.Disk;

    /// <summary>
    /// Writes a chunk. Position 0 starts a new file. May use the disk reserve, because the snapshot frees the log.
    /// </summary>
    /// <exception cref="DiskException">The write failed.</exception>
    internal void Write(long position, Payload? chunk) =>
        data.Reserve.RunWithReserve(() =>
        {
            if (position == 0)
            {
                _disk.CreateDirectory(directory);

                // The log assumes that an existing directory is already durable.
                _disk.SyncDirectory(DiskPath.DirectoryOf(directory));
                _disk.DeleteFile(_path);
            }

            using var file = _disk.Open(_path, DiskOpenMode.OpenOrCreate);
            file.Write(chunk is null ? default : chunk.Span, position);
        });

    /// <summary>
    /// Reads the whole file. Returns null unless it is a valid snapshot of this group; the CRC covers every byte.
    /// </summary>
    /// <exception cref="DiskException">The read failed.</exception>
    internal LogSnapshot? Complete(long length)
    {
        if (!_disk.FileExists(_path))
            return null;
        using var file = _disk.Open(_path, DiskOpenMode.Read);
        if (file.Length != length)
            return null;
        var bytes = new byte[length];
        return file.Read(bytes, 0) == length ? LogSnapshot.TryDecode(bytes, group, out _) : null;
    }
}
