using System.Globalization;
using RaftLog.Primitives;
using RaftLog.Replication.Tiering;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>
/// Deletes the objects of topics that the cluster no longer has, unless another history or a restored topic lists them.
/// Runs on the controller.
/// </summary>
/// <remarks>
/// A marker object records when a topic was first found missing, so the delay survives a controller change.
/// </remarks>
internal sealed class DeletedTopicSweeper(RemoteStorage storage, IClusterMetadata cluster, IMetadataQuorum quorum)
{
    private readonly ObjectStoreClient _store = storage.Client;

    /// <param name="backupId">The folder to sweep.</param>
    /// <param name="readHistories">Returns the current histories, because a sweep can outlast a lease.</param>
    internal async Task SweepAsync(string backupId, Func<Task<BackupHistories>> readHistories, long nowMs)
    {
        var markers = $"{backupId}/deleted/";
        var (stored, marked) = (await StoredTopics.ListAsync(_store, backupId), await _store.ListAsync(markers));

        // Confirm leadership after the listing. A deposed controller would take a new topic for a deleted topic.
        if ((await quorum.DescribeMembersAsync()).Count == 0)
            return;
        var image = cluster.Image;
        var deleted = stored.FindAll(topic => !image.TopicsById.ContainsKey(topic));
        foreach (var marker in marked)
        {
            var isKept =
                marker.Name.Split('.') is [var name, var text]
                && KafkaUuid.TryParse(name, out var topic)
                && long.TryParse(text, CultureInfo.InvariantCulture, out var sinceMs)
                && deleted.Remove(topic)
                && (nowMs - sinceMs < storage.Options.LongDelay.TotalMilliseconds || !await DeleteAsync(topic));
            if (!isKept)
                await _store.DeleteAsync(markers + marker.Name);
        }

        var delay = DisplayFormat.Duration(storage.Options.LongDelay);
        foreach (var topic in deleted)
        {
            if (!await HasObjectsAsync(backupId, topic))
                continue;
            await _store.PutAsync($"{markers}{topic.ToKafkaString()}.{nowMs}", new byte[1]);
            BackupLog.TopicMarked(
                storage.Logger,
                $"{RemoteKeys.TopicsFolder(backupId)}{topic.ToKafkaString()}/",
                delay
            );
        }

        // Returns false if objects are left.
        async Task<bool> DeleteAsync(Guid topic)
        {
            var isEmpty = true;
            foreach (var group in await StoredTopics.ListPartitionsAsync(_store, backupId, topic))
            {
                var folder = RemoteKeys.Folder(backupId, group);
                var keys = (await _store.ListAsync(folder)).ConvertAll(each => folder + each.Name);
                var histories = await readHistories();
                var free = await HeldObjects.ExceptHeldAsync(storage, histories, backupId, group, keys);
                isEmpty &= free.Count == keys.Count;
                foreach (var key in free)
                    isEmpty &= await HeldObjects.TryDeleteAsync(storage, histories, key);
            }

            return isEmpty;
        }
    }

    /// <summary>Some stores keep listing a folder after its last object was deleted.</summary>
    private async Task<bool> HasObjectsAsync(string backupId, Guid topic)
    {
        foreach (var group in await StoredTopics.ListPartitionsAsync(_store, backupId, topic))
        {
            if ((await _store.ListAsync(RemoteKeys.Folder(backupId, group))).Count > 0)
                return true;
        }

        return false;
    }
}
