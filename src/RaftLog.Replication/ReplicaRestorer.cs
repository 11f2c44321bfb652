using RaftLog.Primitives;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Partitions.Remote;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Tiering;
using RaftLog.Storage.Log;
using RaftLog.Storage.Node;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication;

/// <summary>Creates replicas from a backup, before they are opened for the first time (ADR 0035).</summary>
/// <remarks>The journal record is written last, so an interrupted restore starts again.</remarks>
public sealed class ReplicaRestorer(ReplicationHost host)
{
    private readonly ReplicationEnvironment _environment = host.Dependencies;

    /// <summary>True if this broker has restored or opened the replica before.</summary>
    public bool Exists(RaftGroupId id) => _environment.Journal.TryGet(id, out _);

    /// <summary>Removes what an interrupted restore has left of a replica that does not exist. Blocks.</summary>
    public void DiscardPartial(RaftGroupId id, TopicPartition name) =>
        _environment.Directory.MoveToTrash(ReplicaFolders.Of(name, id));

    /// <summary>Writes the log and the journal record of a replica that does not exist.</summary>
    /// <param name="backup">The partition's backup.</param>
    /// <param name="name">The partition's name.</param>
    /// <param name="settings">The topic's configuration.</param>
    /// <param name="downloads">True to copy the records to disk; false to leave them in the object store.</param>
    /// <param name="appended">Batches to add to a downloaded log. Every replica must pass the same.</param>
    /// <exception cref="ObjectStoreException">An object cannot be read.</exception>
    /// <exception cref="StorageFailedException">The log cannot be written.</exception>
    public async Task RestoreAsync(
        PartitionBackup backup,
        TopicPartition name,
        PartitionSettings settings,
        bool downloads,
        IEnumerable<byte[]> appended
    )
    {
        var (io, folder) = (_environment.Io, ReplicaFolders.Of(name, backup.Group));
        PartitionLog log = null!; // set by the first job
        await io.RunAsync(folder, () =>
        {
            DiscardPartial(backup.Group, name);
            host.ScheduleTrashPurge();
            log = PartitionLog
                .Open(
                    _environment.Directory.Disk,
                    folder,
                    backup.Group,
                    settings.ToLogOptions(),
                    checkpoint: null,
                    ReplicaRecovery.ServicesOf(_environment)
                )
                .Log;
        });
        try
        {
            var nowMs = (_environment.Calendar ?? _environment.Time).GetUtcNow().ToUnixTimeMilliseconds();
            var writer = new RestoredLogWriter(log, backup.Manifest, downloads, _environment.Payloads, nowMs);
            if (downloads)
                await backup.ReadAllAsync((block, aborted) => io.RunAsync(folder, () => writer.Append(block, aborted)));
            await io.RunAsync(folder, () =>
            {
                writer.Finish(appended);
                var flags =
                    ReplicaFlags.HasLog
                    | (settings.SyncsBeforeAck ? ReplicaFlags.None : ReplicaFlags.MemoryDurability)
                    | (host.Rollback.MayHaveLostReplicas ? ReplicaFlags.Suspect : ReplicaFlags.None);
                _environment.Journal.Save(
                    backup.Group,
                    new JournaledReplica(writer.Term, NodeId.None, _environment.Directory.NodeUuid, flags)
                );
                _environment.Journal.MakeDurable();
            });
        }
        finally
        {
            log.Discard();
        }
    }
}
