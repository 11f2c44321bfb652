using RaftLog.Admin.Planning;
using RaftLog.Coordination.ConsumerGroups.Records;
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
/// <param name="KeepsPositions">True to rewind no group for the sake of transactions or dead letters.</param>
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
        if ((await backup.PublishHistoryAsync(CancellationToken.None)).Id == id)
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
        (survey, var safeMs, var rewinds, var ofGroups) = await RewindAsync(survey, order.KeepsPositions);
        var topics = survey.Partitions.DistinctBy(static point => point.Topic.Id).Select(RestoreStart.NewTopicOf);
        string[] ofTopics = [.. WarningsOfTopics(survey)];
        var report = await start.RunAsync(
            survey,
            new(topics.Select(static topic => KeyValuePair.Create(topic.Id, topic))),
            safeMs,
            new Acceptance(order.Accepted),
            order.IsDryRun,
            (machine, restore) =>
                RestoreDecisions.RestoreCluster(machine, cluster.Configs, id, image, restore, target, takenOver)
        );
        return report with
        {
            Rewinds = rewinds.FindAll(each => !order.ExcludedTopics.Contains(each.Topic)),
            Warnings = [.. report.Warnings, .. WarningsOf(source, histories), .. ofTopics, .. ofGroups],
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
            yield return $"Backup {source.Id} was taken over by {taker.Id}, which has the later records. If that cluster runs, it may delete restored objects for 5 more minutes. Check the result after that time: raftlog cluster backup";
    }

    /// <summary>
    /// A topic that is not uploaded rewinds no group. Otherwise, it would rewind all of them to the start.
    /// </summary>
    private static IEnumerable<string> WarningsOfOutputs(BackupSurvey survey)
    {
        var unknown = survey.Partitions.Where(static each =>
            each is { Topic.IsInternal: false } and not { IsUploaded: true, Backup: not null }
        );
        if (unknown.Select(static each => each.Topic.Name).Distinct().ToList() is [_, ..] topics)
            yield return $"Transactions have committed offsets, and these topics are not backed up: {string.Join(", ", topics)}. If a group's output went there, rewind it with 'raftlog group seek'.";
    }

    /// <summary>Configs cause these changes, so they do not fail the restore. Call before the topics exist.</summary>
    private IEnumerable<string> WarningsOfTopics(BackupSurvey survey)
    {
        if (
            target.AuditTopic is { } audit
            && cluster.Image.TopicsByName.ContainsKey(audit)
            && survey.Partitions.Any(each => each.Topic.Name == audit)
        )
            yield return $"This cluster has created its audit topic, so the backup's topic {audit} gets the suffix .restored. ACLs that name {audit} do not protect the renamed topic, and groups have no offsets in it.";

        var paused = survey.Partitions.Where(static each => each is { IsUploaded: false, Backup: not null });
        if (paused.Select(static each => each.Topic.Name).Distinct().ToList() is [_, ..] names)
            yield return $"The configs of these topics had disabled their uploads, so their later records are not in the backup: {string.Join(", ", names)}.";

        var expiring = survey.Partitions.Where(each =>
            survey.FindExpiringConfigs(each, cluster.Configs, backup.Metadata.NowMs).Any()
        );
        if (expiring.Select(static each => each.Topic.Name).Distinct().ToList() is [_, ..] topics)
            yield return $"Retention deletes restored records of these topics at once: {string.Join(", ", topics)}. To keep them, use 'raftlog topic restore --from {survey.Id}' with --config.";
    }

    /// <summary>Finds the groups that would skip work, because partitions end at different moments.</summary>
    private async Task<(BackupSurvey Survey, long SafeMs, List<GroupRewind> Rewinds, string[] Warnings)> RewindAsync(
        BackupSurvey survey,
        bool keepsPositions
    )
    {
        var (safeMs, rewinds) = (long.MaxValue, new List<GroupRewind>());
        if (!keepsPositions)
        {
            var queues = await Concurrently.SelectAsync(
                survey.Partitions,
                new QueueRewind(backup.Storage, cluster.Configs, survey).ApplyAsync
            );
            survey = survey with { Partitions = Array.ConvertAll(queues, static each => each.Point) };
            rewinds.AddRange(queues.SelectMany(static each => each.Changes));

            // A transaction may have written to any partition, also of a topic that is newer than the metadata.
            safeMs = survey
                .Partitions.Where(static each =>
                    each is { IsUploaded: true, Backup: not null, Topic.IsInternal: false }
                )
                .Select(static each => each.CompleteMs)
                .Append(survey.Metadata.TimeMs)
                .Min();
        }

        var items =
            from point in survey.Partitions
            let found = point.Backup
            where found is not null
            select RestorePlan.Item.Of(point, found);
        var plan = new RestorePlan([.. items], survey.Id, safeMs);
        var offsets = await Concurrently.SelectAsync(
            [
                .. from point in survey.Partitions
                let stored = point.Backup
                where stored is not null && point.Topic.Name == TopicNames.ConsumerOffsets
                select (Backup: stored, point.CompleteMs),
            ],
            async point =>
            {
                var rewind = await GroupOffsetRewind.ReadAsync(plan, point.Backup);
                return (
                    rewind.HasTransactions,
                    Changes: rewind.ListChanges().Select(static each => each.Change).ToList(),
                    Overtaken: FindOvertaken(survey, rewind.ListOffsets(), point.CompleteMs).ToList()
                );
            }
        );
        rewinds.AddRange(offsets.SelectMany(static each => each.Changes));
        string[] warnings = offsets.Any(static each => each.HasTransactions) ? [.. WarningsOfOutputs(survey)] : [];
        if (offsets.SelectMany(static each => each.Overtaken).ToList() is [_, ..] groups)
            warnings =
            [
                .. warnings,
                $"These groups have offsets below the first restored record, so their auto.offset.reset may skip records: {string.Join(", ", groups)}. Set those offsets with 'raftlog group seek'.",
            ];
        return (survey, safeMs, rewinds, warnings);
    }

    /// <summary>
    /// Finds the groups whose offsets lie below the log start of a partition that was uploaded after the offsets. In
    /// the lost cluster, such a group may have been past the deleted records.
    /// </summary>
    private static IEnumerable<string> FindOvertaken(
        BackupSurvey survey,
        IEnumerable<OffsetRecord> offsets,
        long completeMs
    ) =>
        (
            from offset in offsets
            join point in survey.Partitions on (offset.Topic, offset.Partition) equals (point.Topic.Name, point.Index)
            where offset.Committed?.Position < point.Backup?.StartOffset.Value && point.Backup?.TimeMs > completeMs
            select $"{offset.GroupId} in {offset.Topic}"
        ).Distinct();
}
