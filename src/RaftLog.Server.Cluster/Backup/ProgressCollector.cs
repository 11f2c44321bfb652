using RaftLog.Primitives;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>Asks all brokers how far their uploads and restores have come. Sends no request to the store.</summary>
internal sealed class ProgressCollector(
    IClusterMetadata cluster,
    Func<IBackupPeers?> peers,
    TimeSpan uploadInterval,
    TimeProvider time
)
{
    /// <summary>Returns the responses of the brokers that respond.</summary>
    internal async Task<List<BrokerProgress>> AskAsync(CancellationToken cancellationToken)
    {
        var image = cluster.Image;
        if (peers() is not { } calls)
            return [];
        var responses = await Task.WhenAll(
            image
                .Brokers.Values.Where(broker => !broker.IsFenced || broker.Id == cluster.SelfId)
                .Select(broker => calls.ReadProgressAsync(broker.Id, cancellationToken))
        );
        return [.. responses.OfType<BrokerProgress>()];
    }

    /// <summary>Returns the progress of every partition whose leader responds.</summary>
    internal async Task<IEnumerable<LeaderProgress>> ReadLeadersAsync() =>
        (await AskAsync(CancellationToken.None)).SelectMany(static broker => broker.Leaders);

    /// <summary>A partition whose leader does not respond keeps its <paramref name="previous"/> state.</summary>
    internal async Task<BackupProgress> CollectAsync(BackupProgress? previous, CancellationToken cancellationToken)
    {
        var (askedAt, askedMs) = (time.GetTimestamp(), time.GetUtcNow().ToUnixTimeMilliseconds());
        var brokers = await AskAsync(cancellationToken);

        // A restore compares these times with those that any leader has given to its records.
        var elapsedMs = (long)time.GetElapsedTime(askedAt).TotalMilliseconds;
        var timeMs = brokers.Select(broker => broker.NowMs - elapsedMs).Append(askedMs).Min();
        var image = cluster.Image;
        var leaders = brokers
            .Where(broker => broker.BackupId == image.Backup?.Id)
            .SelectMany(static broker => broker.Leaders)
            .ToLookup(static each => each.Partition.Group);
        Dictionary<RaftGroupId, BackupProgress.Item> partitions = [];
        foreach (var topic in image.TopicsByName.Values)
        {
            var isUploaded = TieringConfigs.Of(cluster.Configs, image, topic).Uploads;
            foreach (var partition in topic.Partitions)
            {
                var group = topic.GroupOf(partition.Index);
                partitions[group] =
                    !isUploaded ? default
                    : leaders[group].MaxBy(static each => each.Term) is { End: { } end, AgeMs: { } ageMs } leader
                    && leader.Term >= partition.State.LeaderEpoch.Value
                        ? new(end, timeMs - ageMs)
                    : previous?.Of(group) ?? default;
            }
        }

        return new BackupProgress(timeMs, (long)uploadInterval.TotalMilliseconds, partitions);
    }
}
