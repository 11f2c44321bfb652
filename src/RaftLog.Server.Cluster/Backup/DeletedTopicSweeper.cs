using System.Globalization;
using RaftLog.Primitives;
using RaftLog.Replication.Tiering;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>Deletes the objects of topics that the cluster no longer has. Runs on the controller.</summary>
/// <remarks>
/// A marker object records when a topic was first found missing, so the delay survives a controller change.
/// </remarks>
internal sealed class DeletedTopicSweeper(RemoteStorage storage, IClusterMetadata cluster, IMetadataQuorum quorum)
{
    private readonly ObjectStoreClient _store = storage.Client;

    internal async Task SweepAsync(string backupId, long nowMs)
    {
        var (topics, markers) = (RemoteKeys.TopicsFolder(backupId), $"{backupId}/deleted/");
        var (folders, marked) = (await _store.ListAsync(topics), await _store.ListAsync(markers));

        // Confirm leadership after the listing. A deposed controller would take a new topic for a deleted topic.
        if ((await quorum.DescribeMembersAsync()).Count == 0)
            return;
        var image = cluster.Image;
        var deleted = folders
            .Where(static folder => folder.IsFolder)
            .Select(static folder => folder.Name[..^1])
            .Where(name => KafkaUuid.TryParse(name, out var id) && !image.TopicsById.ContainsKey(id))
            .ToHashSet();
        foreach (var marker in marked)
        {
            if (
                marker.Name.Split('.') is [var topic, var text]
                && long.TryParse(text, CultureInfo.InvariantCulture, out var sinceMs)
                && deleted.Remove(topic)
            )
            {
                if (nowMs - sinceMs < storage.Options.LongDelay.TotalMilliseconds)
                    continue;
                await DeleteFolderAsync($"{topics}{topic}/");
            }

            await _store.DeleteAsync(markers + marker.Name);
        }

        var delay = DisplayFormat.Duration(storage.Options.LongDelay);
        foreach (var topic in deleted)
        {
            var folder = $"{topics}{topic}/";
            if (!await HasObjectsAsync(folder))
                continue;
            await _store.PutAsync($"{markers}{topic}.{nowMs}", new byte[1]);
            BackupLog.TopicMarked(storage.Logger, folder, delay);
        }
    }

    /// <summary>Some stores keep listing a folder after its last object was deleted.</summary>
    private async Task<bool> HasObjectsAsync(string folder)
    {
        foreach (var child in await _store.ListAsync(folder))
        {
            if (!child.IsFolder || await HasObjectsAsync(folder + child.Name))
                return true;
        }

        return false;
    }

    private async Task DeleteFolderAsync(string folder)
    {
        foreach (var child in await _store.ListAsync(folder))
            await (child.IsFolder ? DeleteFolderAsync(folder + child.Name) : _store.DeleteAsync(folder + child.Name));
    }
}
