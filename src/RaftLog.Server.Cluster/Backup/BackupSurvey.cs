using RaftLog.Coordination.Metadata;
using RaftLog.Replication.Tiering;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>The contents of a backup, as read from the object store.</summary>
/// <param name="Id">The backup id.</param>
/// <param name="Image">The metadata.</param>
/// <param name="TimeMs">The time at which the metadata was uploaded.</param>
/// <param name="Problems">The corrupt metadata copies that were skipped.</param>
/// <param name="Partitions">The partitions, by topic name and index.</param>
internal sealed record BackupSurvey(
    string Id,
    MetadataImage Image,
    long TimeMs,
    List<string> Problems,
    BackupSurvey.Item[] Partitions
)
{
    private const int ConcurrentReads = 16;

    /// <summary>Reads a backup's metadata and manifests, and checks that their objects exist.</summary>
    internal static async Task<BackupSurvey> ReadAsync(
        ClusterBackup backup,
        string id,
        IReadOnlyCollection<string> excludedTopics,
        CancellationToken cancellationToken
    )
    {
        List<string> problems = [];
        var (image, timeMs) = await backup.Metadata.ReadAsync(id, problems);
        Item[] items =
        [
            .. from topic in image.TopicsByName.Values
            where TieringConfigs.IsRestorable(topic) && !excludedTopics.Contains(topic.Name)
            from partition in topic.Partitions
            select new Item(topic, partition.Index),
        ];
        var limits = new ParallelOptions
        {
            MaxDegreeOfParallelism = ConcurrentReads,
            CancellationToken = cancellationToken,
        };
        await Parallel.ForEachAsync(items, limits, async (item, _) =>
            (item.Backup, item.LacksObjects) = await PartitionBackup.FindAsync(
                backup.Storage,
                id,
                item.Topic.GroupOf(item.Index),
                item.Problems
            )
        );
        return new BackupSurvey(id, image, timeMs, problems, items);
    }

    /// <summary>One partition of the backup.</summary>
    internal sealed record Item(TopicImage Topic, int Index)
    {
        /// <summary>Null if the partition has no intact manifest.</summary>
        internal PartitionBackup? Backup { get; set; }

        internal bool LacksObjects { get; set; }

        internal List<string> Problems { get; } = [];
    }
}
