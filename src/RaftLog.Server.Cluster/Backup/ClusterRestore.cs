using RaftLog.Admin.Planning;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Protocol;
using RaftLog.Replication.Tiering;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>The choices of <see cref="ClusterRestore"/>.</summary>
/// <param name="From">The backup id.</param>
/// <param name="ExcludedTopics">The topics to leave out.</param>
/// <param name="Accepted">The names for an <see cref="Acceptance"/>.</param>
/// <param name="TakesOver">True to fence the backup's cluster, and to delete there later.</param>
/// <param name="KeepsPositions">True to rewind no group for the sake of its output.</param>
/// <param name="IsDryRun">True to change nothing.</param>
internal sealed record ClusterRestoreOrder(
    string From,
    IReadOnlyList<string> ExcludedTopics,
    IReadOnlyList<string> Accepted,
    bool TakesOver = false,
    bool KeepsPositions = false,
    bool IsDryRun = false
);

/// <summary>
/// On the controller, fills an empty cluster from a backup, or takes over a backup that it depends on.
/// </summary>
internal sealed class ClusterRestore(
    ClusterBackup backup,
    IClusterMetadata cluster,
    RestoreTarget target,
    TimeProvider time
)
{
    /// <summary>Returns what is restored; null if the cluster already descends from the backup.</summary>
    /// <exception cref="BackupException">The restore is rejected, and no topic has changed.</exception>
    internal async Task<RestoreReport?> RunAsync(ClusterRestoreOrder order)
    {
        var (id, start) = (order.From, new RestoreStart(backup, cluster, time));
        if ((await backup.Publisher.PublishAsync(CancellationToken.None)).Id == id)
            throw new BackupException(
                ErrorCode.InvalidRequest,
                $"Backup {id} is this cluster's own. To list the others: raftlog cluster backups. To restore one topic: raftlog topic restore"
            );
        var histories = await backup.ReadHistoriesAsync();
        var source = histories.Others.FirstOrDefault(each => each.Id == id);
        string[] takenOver = order.TakesOver ? [id, .. source?.TakenOver.Remove(histories.Own.Id) ?? []] : [];

        // An empty cluster may need a backup because of a restore that has failed, which this command repeats.
        var notEmpty = RestoreDecisions.CheckEmpty(cluster.Image, target);
        if (
            cluster.Image.Backup?.RestoredFrom == id
            || (order.TakesOver && histories.Own.PreviousId == id)
            || (order.TakesOver && histories.Own.Needs(id) && notEmpty is not null)
        )
        {
            if (order is { TakesOver: true, IsDryRun: false })
            {
                await cluster.DecideAsync(
                    machine => BackupDecisions.TakeOver(machine.Image, takenOver),
                    CancellationToken.None
                );
                await backup.Publisher.PublishAsync(CancellationToken.None);
            }

            return null;
        }

        if (notEmpty is not null)
            throw new BackupException(ErrorCode.TopicAlreadyExists, notEmpty);
        var survey = await BackupSurvey.ReadAsync(backup, cluster.Configs, id, order.ExcludedTopics, start.MayVerify);
        var image = survey.Metadata.Image;
        if (order.ExcludedTopics.FirstOrDefault(name => !image.TopicsByName.ContainsKey(name)) is { } unknown)
            throw new BackupException(ErrorCode.InvalidRequest, $"The backup has no topic '{unknown}' to exclude.");

        survey = survey.WithProblems(point =>
            from name in survey.FindExpiringConfigs(point, cluster.Configs, backup.Metadata.NowMs)
            where survey.Metadata.Defaults.Count == 0 && !point.Topic.Configs.ContainsKey(name)
            select $"The backup does not record its cluster's topic defaults, and this cluster's default {name} would delete restored records. Set it under topicDefaults."
        );
        var groups = new ClusterRewind(backup.Storage, cluster);
        (survey, var positions) = await groups.PlanAsync(survey, order.KeepsPositions);
        var topics = survey.Partitions.DistinctBy(static point => point.Topic.Id).Select(RestoreStart.NewTopicOf);
        string[] ofTopics = [.. WarningsOfTopics(survey)];
        var report = await start.RunAsync(
            survey,
            new(topics.Select(static topic => KeyValuePair.Create(topic.Id, topic))),
            positions,
            new Acceptance(order.Accepted),
            order.IsDryRun,
            (machine, restore) =>
                RestoreDecisions.RestoreCluster(machine, cluster.Configs, id, image, restore, target, takenOver)
        );
        return report with
        {
            Rewinds = groups.Changes,
            Warnings = [.. report.Warnings, .. WarningsOf(source, histories), .. ofTopics, .. groups.Warnings],
        };
    }

    private static IEnumerable<string> WarningsOf(BackupHistory? source, BackupHistories histories)
    {
        if (
            source?.PreviousId is { } previous
            && !source.TakenOver.Contains(previous)
            && histories.Others.Any(each => each.Id == previous)
        )
            yield return $"Backup {source.Id} began with a rollback or a metadata recovery. Backup {previous} may have records that it lacks; --from selects that one.";
        if (source is not null && histories.FindSuccessor(source) is { } successor)
            yield return $"The cluster left backup {source.Id}, and continued in {successor.Id}, which has its later records.";
        else if (source is not null && histories.FindTaker(source.Id) is { } taker)
            yield return $"Backup {source.Id} was taken over by {taker.Id}, which has the later records. The restore waits up to a minute, until that cluster has stopped deleting.";
    }

    /// <summary>These warnings do not fail the restore. Call before the topics exist.</summary>
    private IEnumerable<string> WarningsOfTopics(BackupSurvey survey)
    {
        if (
            target.AuditTopic is { } audit
            && cluster.Image.TopicsByName.ContainsKey(audit)
            && survey.Partitions.Any(each => each.Topic.Name == audit)
        )
            yield return $"This cluster has created its audit topic, so the backup's topic {audit} gets the suffix .restored. ACLs that name {audit} do not protect the renamed topic, and groups have no offsets in it.";

        if (survey.Metadata.Image.TopicsByName.ContainsKey(TopicNames.TransactionState))
            yield return RestoreStart.PartialTransactions;

        var paused = survey.Partitions.Where(static each => each is { IsUploaded: false, Backup: not null });
        if (paused.Select(static each => each.Topic.Name).Distinct().ToList() is [_, ..] names)
            yield return $"The configs of these topics had disabled their uploads, so their later records are not in the backup: {string.Join(", ", names)}.";

        var expiring = survey.Partitions.Where(each =>
            survey.FindExpiringConfigs(each, cluster.Configs, backup.Metadata.NowMs).Any()
        );
        if (expiring.Select(static each => each.Topic.Name).Distinct().ToList() is [_, ..] topics)
            yield return $"Retention deletes restored records of these topics within a day: {string.Join(", ", topics)}. To keep them, use 'raftlog topic restore --from {survey.Id}' with --config.";
    }
}
