using RaftLog.Admin.Planning;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication.Shares;
using RaftLog.Replication.Tiering;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>The choices of <see cref="TopicRestore"/>.</summary>
/// <param name="From">The backup id.</param>
/// <param name="Topic">The topic's name in the backup.</param>
/// <param name="NewName">The name that the topic gets.</param>
/// <param name="Configs">Configs that replace those in the backup.</param>
/// <param name="Accepted">The names for an <see cref="Acceptance"/>.</param>
/// <param name="TopicId">Selects one of several topics that had the name.</param>
/// <param name="BeforeMs">Restores the last state before this time, in Unix ms.</param>
/// <param name="Replaces">True to delete an existing topic of the new name.</param>
/// <param name="IsDryRun">True to change no topic.</param>
internal sealed record TopicRestoreOrder(
    string From,
    string Topic,
    string NewName,
    IReadOnlyDictionary<string, string> Configs,
    IReadOnlyList<string> Accepted,
    Guid? TopicId = null,
    long? BeforeMs = null,
    bool Replaces = false,
    bool IsDryRun = false
);

/// <summary>
/// On the controller, adds one topic of a backup to the running cluster. The topic gets a new id. It lists the objects
/// of the old id at first, and its leaders copy them in the background.
/// </summary>
internal sealed class TopicRestore(ClusterBackup backup, IClusterMetadata cluster, TimeProvider time)
{
    private const string UploadsDisabled =
        "The topic's configs disable uploads, so its newest records are not in the backup.";

    /// <exception cref="BackupException">The restore is rejected, and no topic has changed.</exception>
    internal async Task<RestoreReport> RunAsync(TopicRestoreOrder order)
    {
        if (TopicNames.IsInternal(order.Topic) || TopicNames.IsInternal(order.NewName))
            throw new BackupException(
                ErrorCode.InvalidTopicException,
                "An internal topic can be restored only with its cluster."
            );
        var isOwn = (await backup.Publisher.PublishAsync(CancellationToken.None)).Id == order.From;
        var existing = cluster.Image.TopicsByName.GetValueOrDefault(order.NewName);
        if (existing is not null && !order.Replaces)
            throw new BackupException(
                ErrorCode.TopicAlreadyExists,
                $"Topic '{order.NewName}' exists, as it does after an interrupted restore that has taken effect. Choose another name with --as, or add --replace to delete it with its new records."
            );
        var (metadata, topic) = await FindAsync(order.TopicId);

        // What the running partitions have not uploaded yet would be missing, and with a replacement also lost.
        var isLive = isOwn && cluster.Image.TopicsById.ContainsKey(topic.Id);
        var uploads = await UploadAsync(isLive ? topic : null, existing, order.IsDryRun);
        if (isLive && order.BeforeMs is null)
            (metadata, topic) = await FindAsync(topic.Id);

        var start = new RestoreStart(backup, cluster, time);
        var points = await ChoosePointsAsync(order, metadata, topic, start);
        var isReplaced = existing?.Id == topic.Id;
        var continues = isLive && isReplaced && order.BeforeMs is null;
        var replacement = existing is null ? null : new TopicReplacement(backup, cluster, existing);
        if (isOwn && isReplaced && replacement is not null)
            await replacement.RejectIfInPreviousFolderAsync(points);
        if (isLive && order.BeforeMs is null)
            points = await WithLiveProblemsAsync(points, uploads);
        else if (isLive && isReplaced && !(points[0].IsUploaded && replacement?.Uploads == true))
            points = Array.ConvertAll(points, static each => each.WithProblem(UploadsDisabled));
        if (replacement is not null)
            points = await replacement.WithNewWritesAsync(points, uploads, continues);
        points = WithOwnQueues(order, points);
        var (survey, rewinds) = await RewindQueuesAsync(Survey(order, metadata, points, continues));
        var restored = NewTopicOf(order, points[0]);
        var branches = Array.ConvertAll(points, point => point.BranchAs(restored.Id, SharesBranches(order.From)));
        var ofReplacement = replacement is null
            ? WarnOfTransactions(metadata)
            : await replacement.WarnAsync(points, branches, uploads);
        var kept = replacement is null ? [] : await replacement.ListNotUploadedAsync(uploads);
        var report = await start.RunAsync(
            survey,
            new() { [topic.Id] = restored },
            new([.. branches.Select((branch, index) => (new RaftGroupId(restored.Id, index), branch))]),
            new Acceptance(order.Accepted),
            order.IsDryRun,
            (machine, restore) => RestoreDecisions.RestoreTopics(machine, cluster.Configs, restore, existing?.Id, kept)
        );
        return report with
        {
            Rewinds = rewinds,
            Warnings =
            [
                .. report.Warnings,
                .. WarningsOf(order, points, isLive, isOwn),
                .. WarnOfSchemas(order, metadata),
                .. ofReplacement,
                .. replacement?.WarnOfQuarantine(kept) ?? [],
            ],
        };

        Task<(BackedUpMetadata, TopicImage)> FindAsync(Guid? id) =>
            new BackedUpTopics(backup, order.From).FindAsync(order.Topic, id, order.BeforeMs);
    }

    /// <summary>On any broker, returns the share groups whose state a restored topic starts with.</summary>
    internal async Task<List<string>> ReadShareGroupsAsync(string name)
    {
        var image = cluster.Image;
        if (!image.TryGetTopic(name, out var topic) || image.Backup?.PlanOf(topic.Id, 0) is not { } key)
            return [];
        var plan = await RestorePlan.ReadAsync(backup.Storage.Client, key);
        return ShareGroupsOf(
            await Concurrently.SelectAsync(plan.Partitions, item =>
                PartitionBackup.ReadAsync(backup.Storage, plan.BackupId, item.Group, item.Manifest)
            )
        );
    }

    private Task<RestorePoint[]> ChoosePointsAsync(
        TopicRestoreOrder order,
        BackedUpMetadata metadata,
        TopicImage topic,
        RestoreStart start
    )
    {
        var choice = new RestorePointChoice(backup.Storage, order.From, metadata)
        {
            BeforeMs = order.BeforeMs,
            MayVerify = start.MayVerify,
        };
        return Concurrently.SelectAsync(BackupSurvey.PointsOf(metadata, cluster.Configs, [topic]), choice.ChooseAsync);
    }

    private static List<string> ShareGroupsOf(IEnumerable<PartitionBackup?> partitions) =>
        [.. partitions.OfType<PartitionBackup>().SelectMany(ShareRewind.GroupsOf).Distinct()];

    private static IEnumerable<string> WarningsOf(
        TopicRestoreOrder order,
        RestorePoint[] points,
        bool isLive,
        bool isOwn
    )
    {
        var mayLackRecords = order.BeforeMs is null ? !isLive : !points[0].IsUploaded;
        if (mayLackRecords && points.Min(static each => each.CompleteMs) is > 0 and var completeMs)
            yield return $"Records that were written after {DisplayFormat.Time(DateTimeOffset.FromUnixTimeMilliseconds(completeMs))} may not have been uploaded.";
        if (order is { Replaces: true, BeforeMs: not null })
            yield return "If you undo a trim or an expiry, a group that ran since may have skipped the restored records, and stays past them. Check with 'raftlog group lag', and rewind it with 'raftlog group seek'.";
        var groups = ShareGroupsOf(points.Select(static each => each.Backup));
        if (groups.Count > 0 && (!isLive || order.BeforeMs is not null))
            yield return $"These share groups continue from their state in the backup: {string.Join(", ", groups)}. If one was deleted meanwhile, delete it again, because its state may hold back retention.";
        if (groups.Count > 0 && !isOwn)
            yield return $"The output and the dead letters of their finished records may be only in backup {order.From}. Restore those topics too, or rewind the groups with 'raftlog group seek'.";
    }

    /// <summary>Without an existing topic, nothing shows where the restored records end too early.</summary>
    private static string[] WarnOfTransactions(BackedUpMetadata metadata) =>
        metadata.Image.TopicsByName.ContainsKey(TopicNames.TransactionState) ? [RestoreStart.PartialTransactions] : [];

    /// <summary>The records keep their schema ids, but a single topic is restored without its registry.</summary>
    private IEnumerable<string> WarnOfSchemas(TopicRestoreOrder order, BackedUpMetadata metadata) =>
        metadata.Image.TopicsByName.ContainsKey(TopicNames.Schemas) && !SharesBranches(order.From)
            ?
            [
                $"Backup {order.From} has its own schema registry, which is not restored. Here, the schema ids in its records may be unknown or mean other schemas. If the topic uses schemas, restore that backup into a scratch cluster, and check or copy its ids with 'raftlog schema import'.",
            ]
            : [];

    /// <summary>
    /// True if equal branch ids mean equal records here and in a backup. A rollback's branch has no shared end.
    /// </summary>
    private bool SharesBranches(string backupId) =>
        cluster.Image.Backup is { } own
        && (backupId == own.Id || (backupId == own.RestoredFrom && own.PreviousId is null));

    /// <summary>
    /// Keeps the share groups' state only if the topic returns to those groups. In a copy, that state would write dead
    /// letters, and make a group of the same name skip records.
    /// </summary>
    private RestorePoint[] WithOwnQueues(TopicRestoreOrder order, RestorePoint[] points) =>
        order.NewName == order.Topic
        && cluster.Image.Backup is { } own
        && (order.From == own.Id || order.From == own.PreviousId || order.From == own.RestoredFrom)
            ? points
            : Array.ConvertAll(points, static point =>
                point.Backup is { } stored ? point with { Backup = ShareRewind.WithoutGroups(stored) } : point
            );

    /// <summary>
    /// Rewinds the share groups as the cluster's restore would have done if it had included the topic. This cluster has
    /// their output only as far as that restore has brought it back.
    /// </summary>
    private async Task<(BackupSurvey, List<GroupRewind>)> RewindQueuesAsync(BackupSurvey survey) =>
        survey.Id == cluster.Image.Backup?.RestoredFrom
        && await RestorePlan.ReadOfClusterAsync(backup.Storage.Client, cluster.Image)
            is { SafeMs: < long.MaxValue } plan
            ? await new QueueRewind(backup.Storage, cluster.Configs, survey, plan.SafeMs).ApplyAsync()
            : (survey, []);

    /// <summary>Adds the problems that only the restore of a single topic has.</summary>
    /// <param name="continues">True if the topic gets its own latest state, whose retention applies already.</param>
    private BackupSurvey Survey(
        TopicRestoreOrder order,
        BackedUpMetadata metadata,
        RestorePoint[] points,
        bool continues
    )
    {
        if (Array.TrueForAll(points, static each => !(each.Backup?.EndOffset > each.Backup?.StartOffset)))
            points = Array.ConvertAll(points, static each =>
                each.WithProblem("The backup has no records of the topic.")
            );

        var survey = new BackupSurvey(order.From, metadata, [], points);
        return survey.WithProblems(point => FindDeletingConfigs(order, survey, point, continues));
    }

    /// <summary>The config that deleted the records by mistake would delete them again.</summary>
    private IEnumerable<string> FindDeletingConfigs(
        TopicRestoreOrder order,
        BackupSurvey survey,
        RestorePoint point,
        bool continues
    )
    {
        // The creation of the topic rejects the invalid configs.
        var valid = order.Configs.Where(static each =>
            TopicConfigs.Registry.TryFind(each.Key, out var definition) && definition.Check(each.Value) is null
        );
        var topic = point.Topic with { Configs = point.Topic.Configs.SetItems(valid) };
        foreach (
            var name in survey
                .FindExpiringConfigs(point with { Topic = topic }, cluster.Configs, backup.Metadata.NowMs)
                .Except(order.Configs.Keys)
                .Where(_ => !continues)
        )
            yield return $"The topic's {name} would delete restored records within a day. To keep them, add --config {name}=-1, and set it back later. To let them expire, pass its present value instead.";

        if (
            point is { Downloads: false, Backup.Bytes: > 0 }
            && TieringConfigs.Of(survey.Metadata.SettingsOf(topic, cluster.Configs), topic).DeletesObjects
        )
            yield return "The topic's remote.log.delete.on.disable would delete the restored records at once. To keep them, add --config remote.log.delete.on.disable=false.";
    }

    private NewTopic NewTopicOf(TopicRestoreOrder order, RestorePoint point)
    {
        var stored = RestoreStart.NewTopicOf(point);
        return stored with
        {
            Name = order.NewName,
            Id = cluster.NewTopicId(),
            Configs =
            [
                .. stored.Configs.Where(each => !order.Configs.ContainsKey(each.Key)),
                .. order.Configs.Select(static each => new KeyValuePair<string, string?>(each.Key, each.Value)),
            ],
        };
    }

    /// <summary>
    /// Backs up the partitions that have a leader, and returns those that remain incomplete. A replacement deletes the
    /// replicas from which a corrupt object could be repaired, so it reads the objects back.
    /// </summary>
    private async Task<IReadOnlyList<PartitionUpload>> UploadAsync(
        TopicImage? restored,
        TopicImage? replaced,
        bool isDryRun
    )
    {
        var reporting = await backup.Progress.ReadLeadersAsync();
        List<PartitionId> led =
        [
            .. reporting
                .Select(static each => each.Partition)
                .Where(id => id.Topic == restored?.Id || id.Topic == replaced?.Id)
                .Distinct(),
        ];
        if (led.Count == 0)
            return [];
        if (replaced is null || isDryRun)
            return (await backup.BackUpAsync(new UploadOrder(Partitions: led), CancellationToken.None)).Incomplete;
        var incomplete = await backup.VerifyAsync(replaced.Id, led, CancellationToken.None);
        return incomplete.Any(static each => each.IsRunning)
            ? throw new BackupException(
                ErrorCode.PolicyViolation,
                $"The backup of topic '{replaced.Name}' is still being uploaded or verified. Repeat this command to wait for that."
            )
            : incomplete;
    }

    private async Task<RestorePoint[]> WithLiveProblemsAsync(
        RestorePoint[] points,
        IReadOnlyList<PartitionUpload> uploads
    )
    {
        var leaders = (await backup.Progress.ReadLeadersAsync()).ToLookup(static each => each.Partition);
        return Array.ConvertAll(points, point =>
        {
            var id = PartitionId.Of(point.Topic.GroupOf(point.Index));
            if (uploads.FirstOrDefault(each => each.Partition == id) is { Problem: { } problem, Lost: null or [] })
                return point.WithProblem(problem);
            if (!point.IsUploaded)
                return point.WithProblem(UploadsDisabled);
            return leaders.Contains(id)
                ? point
                : point.WithProblem(
                    $"It has no leader, so records after {DisplayFormat.Time(DateTimeOffset.FromUnixTimeMilliseconds(point.CompleteMs))} may exist only on a broker that is down."
                );
        });
    }
}
