using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>The verdict of a <see cref="BackupRun"/>.</summary>
/// <param name="Id">The backup id.</param>
/// <param name="Image">The metadata that the backup was compared with.</param>
/// <param name="Incomplete">The partitions of which a restore would lack records.</param>
internal sealed record BackupVerdict(string Id, MetadataImage Image, IReadOnlyList<PartitionUpload> Incomplete);

/// <summary>
/// Backs up the cluster now. A partition counts as complete only if its leader has found it in the store.
/// </summary>
internal sealed class BackupRun(IClusterMetadata cluster, IBackupPeers peers, TimeProvider time)
{
    /// <summary>A backup is repeated for this long, to outlast elections.</summary>
    private static readonly TimeSpan RetryTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryDelayMin = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RetryDelayMax = TimeSpan.FromSeconds(2);

    /// <summary>Uploads the metadata. The controller can do that without a call.</summary>
    internal Func<CancellationToken, Task<PublishedBackup>> PublishAsync { get; init; } = peers.PublishAsync;

    internal async Task<BackupVerdict> RunAsync(UploadOrder order, CancellationToken cancellationToken)
    {
        order = order.CheckId == Guid.Empty ? order with { CheckId = cluster.NewTopicId() } : order;
        var published = await PublishAsync(cancellationToken);
        var incomplete = await UploadAsync(published, order, cancellationToken);
        var started = time.GetTimestamp();
        for (var attempt = 0; ; attempt++)
        {
            // The metadata is uploaded last too, so that a restore knows how far each partition has come.
            (var previous, published) = (published, await PublishAsync(cancellationToken));
            var isLate = time.GetElapsedTime(started) >= RetryTime;
            if (published.Id != previous.Id)
            {
                // The controller has started a new folder, in which nothing is checked yet.
                incomplete = await UploadAsync(published, order, cancellationToken);
                continue;
            }

            var image = cluster.Image;
            incomplete.RemoveAll(each => !image.TopicsById.ContainsKey(each.Partition.Topic));
            var repeated = incomplete.FindAll(static each => each is { IsRunning: false, Lost: null or [] });
            if (isLate || repeated.Count == 0)
                return new BackupVerdict(published.Id, image, incomplete);

            await Task.Delay(ExponentialBackoff.Delay(RetryDelayMin, RetryDelayMax, attempt), time, cancellationToken);
            var rest = order with { Partitions = repeated.ConvertAll(static each => each.Partition) };
            incomplete = [.. incomplete.Except(repeated), .. await UploadAsync(published, rest, cancellationToken)];
        }
    }

    /// <summary>Asks every broker to upload, and returns the partitions that no leader has completed.</summary>
    private async Task<List<PartitionUpload>> UploadAsync(
        PublishedBackup published,
        UploadOrder order,
        CancellationToken cancellationToken
    )
    {
        var image = cluster.Image;
        var calls = image
            .Brokers.Values.Where(static broker => !broker.IsFenced)
            .ToDictionary(
                static broker => broker.Id,
                broker => peers.UploadAsync(broker.Id, published, order, cancellationToken)
            );
        var (reports, failures) = (new List<PartitionUpload>(), new Dictionary<NodeId, string>());
        foreach (var (broker, call) in calls)
        {
            try
            {
                reports.AddRange(await call);
            }
            catch (BackupException e)
            {
                failures[broker] = $"Broker {broker}: {e.Message}";
            }
        }

        var (byPartition, wanted) = (reports.ToLookup(static each => each.Partition), order.Partitions?.ToHashSet());
        return
        [
            .. from topic in image.TopicsByName.Values
            let isUploaded = TieringConfigs.Of(cluster.Configs, image, topic).Uploads
            from partition in topic.Partitions
            let id = PartitionId.Of(topic.GroupOf(partition.Index))
            where wanted?.Contains(id) != false && (isUploaded || byPartition.Contains(id))
            where byPartition[id].All(static each => each.Problem is not null)
            select byPartition[id].MaxBy(static each => each.Lost is not null)
                ?? new PartitionUpload(id, FailureOf(partition) ?? "The partition has no reachable leader."),
        ];

        // The metadata may not name the leader yet.
        string? FailureOf(PartitionImage partition) =>
            partition
                .Replicas.Prepend(partition.Leader)
                .Where(failures.ContainsKey)
                .Select(broker => failures[broker])
                .FirstOrDefault();
    }
}
