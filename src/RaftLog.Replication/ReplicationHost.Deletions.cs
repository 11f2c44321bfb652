using RaftLog.Primitives;
using RaftLog.Replication.Partitions;

namespace RaftLog.Replication;

/// <content>Deletes the replicas of topics whose deletion is committed.</content>
/// <remarks>
/// Deletion has two steps. First the partition is unregistered, rejects new requests and fails waiting requests. Then
/// an I/O thread closes and removes its files, a few partitions per job. After a crash the state journal still lists
/// the replica, so the deletion can be repeated.
/// </remarks>
public sealed partial class ReplicationHost
{
    private readonly Deletions _deletions;

    /// <summary>
    /// Raised on an I/O thread when replicas passed to <see cref="DeletePartitions"/> are removed. Handlers must not
    /// block.
    /// </summary>
    public event Action? PartitionsDeleted;

    /// <summary>The number of deleted replicas whose files have not been removed yet.</summary>
    public int PendingDeletionCount => _deletions.Count;

    /// <summary>Deletes one partition, see <see cref="DeletePartitions"/>.</summary>
    public void DeletePartition(RaftGroupId id)
    {
        if (_partitions.TryGetValue(id, out var partition))
            DeletePartitions([(id, partition.Name)]);
    }

    /// <summary>
    /// Deletes the partitions of deleted topics, whether open or left by an earlier run. They are unregistered on
    /// return, and their directories move to the trash soon after. Partitions that are unknown or already being deleted
    /// are skipped.
    /// </summary>
    public void DeletePartitions(IEnumerable<(RaftGroupId Id, TopicPartition Name)> partitions)
    {
        ArgumentNullException.ThrowIfNull(partitions);
        foreach (var (id, name) in partitions)
        {
            var witness = _witnesses.Detach(id);
            if (witness is not null || _environment.Journal.TryGet(id.ForWitness, out _))
                _deletions.Add(new PendingReplicaDeletion(id.ForWitness, ReplicaFolders.OfWitness(name, id), witness));
            var open = Detach(id);
            if (open is null && !_environment.Journal.TryGet(id, out _))
                continue;
            _deletions.Add(new PendingReplicaDeletion(id, ReplicaFolders.Of(name, id), open?.Replica));
        }

        _deletions.ScheduleBatch();
    }

    /// <summary>Resumes pending deletions and retries failed deletions.</summary>
    internal void RetryDeletions() => _deletions.Retry();

    private void ReportDeletions()
    {
        ScheduleTrashPurge();
        PartitionsDeleted?.Invoke();
    }

    internal Partition? Detach(RaftGroupId id)
    {
        using (_replaceLock.EnterScope())
        {
            if (!_partitions.TryRemove(id, out var partition))
                return null;
            ((ICollection<KeyValuePair<TopicPartition, Partition>>)_byName).Remove(new(partition.Name, partition));
            return partition;
        }
    }
}
