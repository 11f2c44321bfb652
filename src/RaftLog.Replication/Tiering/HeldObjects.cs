using RaftLog.Primitives;

namespace RaftLog.Replication.Tiering;

/// <summary>Protects the objects that another cluster, or a restored topic, lists. Every deletion asks here.</summary>
public static class HeldObjects
{
    /// <summary>Returns the keys that no other folder's newest manifest lists.</summary>
    /// <param name="storage">The broker's tiered storage.</param>
    /// <param name="histories">The histories in the store.</param>
    /// <param name="backupId">The backup that has the keys.</param>
    /// <param name="group">The partition that has the keys.</param>
    /// <param name="keys">The keys that this cluster's partition does not need.</param>
    public static async Task<List<string>> ExceptHeldAsync(
        RemoteStorage storage,
        BackupHistories histories,
        string backupId,
        RaftGroupId group,
        IEnumerable<string> keys
    )
    {
        var free = keys.ToList();
        foreach (var (history, topic) in histories.HoldersOf(backupId, group.TopicId))
        {
            if (free.Count == 0 || (history.Id, topic) == (histories.Own.Id, group.TopicId))
                continue;
            var points = new RestorePoints(storage, history.Id, new RaftGroupId(topic, group.Partition));
            var (newest, isUnknown) = await points.ReadNewestAsync();

            // A history that has the partition, but no manifest yet, may need anything.
            if (
                isUnknown
                || history.Problem is not null
                || (newest is null && group.Partition < history.Topics.GetValueOrDefault(topic))
            )
                return [];
            free.RemoveAll(points.IsListed);
        }

        return free;
    }

    /// <summary>
    /// Deletes an object that was found unneeded according to <paramref name="histories"/>. Returns false instead if a
    /// restore has begun since, so that a later sweep must decide again.
    /// </summary>
    public static async Task<bool> TryDeleteAsync(RemoteStorage storage, BackupHistories histories, string key)
    {
        var current = await storage.Folder.ConfirmAsync(histories.Own.Id, storage.Options.DeleteLease);
        if (current.NeedsMoreThan(histories))
            return false;
        await storage.Client.DeleteAsync(key);
        return true;
    }
}
