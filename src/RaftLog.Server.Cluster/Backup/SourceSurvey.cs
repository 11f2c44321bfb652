using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Primitives;
using RaftLog.Replication.Tiering;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>
/// On the controller, reads the cluster's newest manifests, and commits which other folders they still list. A source
/// that has expired or been copied is thereby released.
/// </summary>
internal sealed class SourceSurvey(RemoteStorage storage, IClusterMetadata cluster)
{
    internal async Task RunAsync(CancellationToken cancellationToken)
    {
        var image = cluster.Image;
        if (
            image.Backup is not { Revision.Number: > 0 } backup
            || backup is { Sources.IsEmpty: true, TopicOrigins.IsEmpty: true }
        )
            return;
        var groups = await ListPartitionsAsync(image, backup);
        var found = await Concurrently.SelectAsync(groups, group => ReadOriginsAsync(image, backup, group));

        // While one partition's needs are unknown, nothing is released.
        var isKnown = Array.TrueForAll(found, static origins => origins is not null);
        var listed = groups
            .Zip(found)
            .SelectMany(static each => each.Second ?? [], static (each, origin) => (each.First.TopicId, origin))
            .ToList();
        var sources = listed.Select(static each => each.origin.BackupId).Concat(isKnown ? [] : backup.Sources);
        var origins = listed
            .Select(static each => (each.TopicId, each.origin.Topic))
            .Concat(isKnown ? [] : backup.TopicOrigins);
        await cluster.DecideAsync(
            machine =>
                BackupDecisions.SetSources(
                    machine.Image,
                    backup,
                    sources.Where(id => id != backup.Id),
                    origins.Where(static each => each.Item1 != each.Item2)
                ),
            cancellationToken
        );
    }

    /// <summary>
    /// Includes the deleted topics that can still be restored, unless the operator detaches the cluster.
    /// </summary>
    private async Task<List<RaftGroupId>> ListPartitionsAsync(MetadataImage image, BackupImage backup)
    {
        List<RaftGroupId> groups =
        [
            .. from topic in image.TopicsByName.Values
            from partition in topic.Partitions
            select topic.GroupOf(partition.Index),
        ];
        foreach (var topic in backup.IsDetaching ? [] : await StoredTopics.ListAsync(storage.Client, backup.Id))
        {
            if (!image.TopicsById.ContainsKey(topic))
                groups.AddRange(await StoredTopics.ListPartitionsAsync(storage.Client, backup.Id, topic));
        }

        return groups;
    }

    /// <summary>Returns null if the partition may list objects that no readable manifest shows.</summary>
    private async Task<IEnumerable<(string BackupId, Guid Topic)>?> ReadOriginsAsync(
        MetadataImage image,
        BackupImage backup,
        RaftGroupId group
    )
    {
        var points = new RestorePoints(storage, backup.Id, group);
        var (newest, isUnknown) = await points.ReadNewestAsync();
        if (newest is null && image.TopicsById.TryGetValue(group.TopicId, out var topic))
        {
            var settings = TieringConfigs.Of(cluster.Configs, image, topic);
            isUnknown |= settings.Uploads;
            foreach (var source in settings.Uploads || settings.DeletesObjects ? [] : backup.Sources)
                isUnknown |= (await storage.Client.ListAsync(RemoteKeys.Folder(source, group))).Count > 0;
        }

        return isUnknown ? null : points.Origins;
    }
}
