using RaftLog.Replication.Tiering;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>
/// On the controller, deletes old metadata, deleted topics, and retired folders that no history needs.
/// </summary>
internal sealed class BackupSweeper(
    RemoteStorage storage,
    BackupFolder folder,
    MetadataBackups metadata,
    HistoryRecords records,
    DeletedTopicSweeper deletedTopics
)
{
    internal async Task SweepAsync(string ownId)
    {
        folder.EndLease();
        var (histories, options) = (await folder.ConfirmAsync(ownId), storage.Options);
        foreach (var unreadable in histories.Others.Where(static each => each.Problem is not null))
            BackupLog.HistoryUnreadable(storage.Logger, unreadable.Id, unreadable.Problem ?? "");

        foreach (var id in histories.SweptFolders)
        {
            var lastWrittenMs = histories.Others.FirstOrDefault(each => each.Id == id)?.TimeMs ?? 0;
            if (
                id != ownId
                && !histories.DependentsOf(id).Any()
                && metadata.NowMs - lastWrittenMs > options.LongDelay.TotalMilliseconds
            )
            {
                // The metadata goes last, so that the folder is listed while it has objects.
                if (await TryDeleteFolderAsync(RemoteKeys.TopicsFolder(id), histories))
                    await TryDeleteFolderAsync($"{id}/", histories);
                continue;
            }

            await metadata.DeleteOldAsync(id, options.DeleteDelay, options.LongDelay + (options.DeleteDelay * 2));
            await records.DeleteOldAsync(id);
            await deletedTopics.SweepAsync(id, () => folder.ConfirmAsync(ownId), metadata.NowMs);
        }
    }

    private async Task<bool> TryDeleteFolderAsync(string key, BackupHistories histories)
    {
        foreach (var child in await storage.Client.ListAsync(key))
        {
            var deletion = child.IsFolder
                ? TryDeleteFolderAsync(key + child.Name, histories)
                : HeldObjects.TryDeleteAsync(storage, histories, key + child.Name);
            if (!await deletion)
                return false;
        }

        return true;
    }
}
