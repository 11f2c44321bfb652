using System.Globalization;
using RaftLog.Primitives;
using RaftLog.Replication.Tiering;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>Lists the folders of a backup's topics and partitions, whether or not the cluster still has them.</summary>
internal static class StoredTopics
{
    internal static async Task<List<Guid>> ListAsync(ObjectStoreClient store, string backupId)
    {
        List<Guid> topics = [];
        foreach (var child in await store.ListAsync(RemoteKeys.TopicsFolder(backupId)))
        {
            if (child.IsFolder && KafkaUuid.TryParse(child.Name.AsSpan(..^1), out var topic))
                topics.Add(topic);
        }

        return topics;
    }

    internal static async Task<List<RaftGroupId>> ListPartitionsAsync(
        ObjectStoreClient store,
        string backupId,
        Guid topic
    )
    {
        List<RaftGroupId> groups = [];
        foreach (var child in await store.ListAsync($"{RemoteKeys.TopicsFolder(backupId)}{topic.ToKafkaString()}/"))
        {
            if (
                child.IsFolder
                && int.TryParse(child.Name[..^1], NumberStyles.None, CultureInfo.InvariantCulture, out var index)
            )
                groups.Add(new RaftGroupId(topic, index));
        }

        return groups;
    }
}
