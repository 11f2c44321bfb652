using RaftLog.Primitives;
using RaftLog.Replication.Replicas.Disks;
using RaftLog.Replication.Replicas.Recovery;
using RaftLog.Replication.Settings;
using RaftLog.Replication.Tiering;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Hosting;

/// <summary>Creates replicas from a backup, before they are opened for the first time (ADR 0035).</summary>
/// <remarks>The journal record is written last, so an interrupted restore starts again.</remarks>
public sealed class ReplicaRestorer
{
    private readonly ReplicaStorage _storage;
    private readonly RollbackState _rollback;
    private readonly Deletions _deletions;
    private readonly IIoScheduler _io;
    private readonly DiskAdmission _admission;
    private readonly TimeProvider _calendar;

    /// <summary>The size of the running downloads.</summary>
    private long _reservedBytes;

    internal ReplicaRestorer(
        ReplicaStorage storage,
        RollbackState rollback,
        Deletions deletions,
        IIoScheduler io,
        DiskAdmission admission,
        TimeProvider calendar
    ) =>
        (_storage, _rollback, _deletions, _io, _admission, _calendar) = (
            storage,
            rollback,
            deletions,
            io,
            admission,
            calendar
        );

    /// <summary>True if this broker has restored or opened the replica before.</summary>
    public bool Exists(RaftGroupId id) => _storage.Journal.TryGet(id, out _);

    /// <summary>Removes what an interrupted restore has left of a replica that does not exist. Blocks.</summary>
    public void DiscardPartial(RaftGroupId id, TopicPartition name)
    {
        _storage.Directory.MoveToTrash(ReplicaFolders.Of(name, id));
        _deletions.ScheduleTrashPurge();
    }

    /// <summary>Writes the log and the journal record of a replica that does not exist.</summary>
    /// <param name="backup">The partition's backup.</param>
    /// <param name="name">The partition's name.</param>
    /// <param name="settings">The topic's configuration.</param>
    /// <param name="downloads">True to copy the records to disk; false to leave them in the object store.</param>
    /// <param name="appended">Batches to add to a downloaded log. Every replica must pass the same.</param>
    /// <exception cref="ObjectStoreException">An object cannot be read.</exception>
    /// <exception cref="StorageFailedException">The log cannot be written, or would fill the disk.</exception>
    public async Task RestoreAsync(
        PartitionBackup backup,
        TopicPartition name,
        PartitionSettings settings,
        bool downloads,
        IEnumerable<byte[]> appended
    )
    {
        var (folder, bytes) = (ReplicaFolders.Of(name, backup.Group), downloads ? backup.Bytes : 0);
        await _io.RunAsync(folder, () => DiscardPartial(backup.Group, name));
        var reserved = Interlocked.Add(ref _reservedBytes, bytes);
        try
        {
            var room = Math.Max(0, _admission.FreeBytes - _admission.MinimumBytes - (reserved - bytes));
            if (bytes > room)
                throw new StorageFailedException(
                    folder,
                    $"its download needs {bytes} bytes, and the disk has room for {room}. Free space, or delete the restored topic"
                );
            await WriteAsync(backup, folder, settings, downloads, appended);
        }
        finally
        {
            Interlocked.Add(ref _reservedBytes, -bytes);
        }
    }

    private async Task WriteAsync(
        PartitionBackup backup,
        string folder,
        PartitionSettings settings,
        bool downloads,
        IEnumerable<byte[]> appended
    )
    {
        PartitionLog log = null!; // set by the first job
        await _io.RunAsync(folder, () => log = _storage.OpenLog(backup.Group, folder, settings.ToLogOptions()).Log);
        try
        {
            var nowMs = _calendar.GetUtcNow().ToUnixTimeMilliseconds();
            var writer = new RestoredLogWriter(log, backup.Manifest, downloads, _storage.Logs.Pool, nowMs);
            if (downloads)
                await backup.ReadAllAsync(
                    (block, aborted) => _io.RunAsync(folder, () => writer.Append(block, aborted))
                );
            await _io.RunAsync(folder, () =>
            {
                writer.Finish(appended);
                var flags =
                    ReplicaFlags.HasLog
                    | (settings.SyncsBeforeAck ? ReplicaFlags.None : ReplicaFlags.MemoryDurability)
                    | (_rollback.MayHaveLostReplicas ? ReplicaFlags.Suspect : ReplicaFlags.None);
                _storage.Journal.Save(
                    backup.Group,
                    new JournaledReplica(writer.Term, NodeId.None, _storage.Directory.NodeUuid, flags)
                );
                _storage.Journal.MakeDurable();
            });
        }
        finally
        {
            log.Discard();
        }
    }
}
