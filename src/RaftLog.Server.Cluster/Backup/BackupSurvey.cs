using RaftLog.Admin.Planning;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Replication.Shares;
using RaftLog.Storage.Objects;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>The contents of a backup, as read from the object store.</summary>
/// <param name="Id">The backup id.</param>
/// <param name="Problems">The corrupt metadata copies that were skipped.</param>
/// <param name="Partitions">The partitions, by topic name and index.</param>
internal sealed record BackupSurvey(
    string Id,
    BackedUpMetadata Metadata,
    IReadOnlyList<string> Problems,
    RestorePoint[] Partitions
)
{
    private const int NamedPartitionsMax = 3;

    /// <summary>The partitions that the operator leaves out, but may restore later.</summary>
    internal RestorePoint[] Excluded { get; init; } = [];

    /// <summary>Reads a backup's newest metadata and manifests, and checks that their objects exist.</summary>
    /// <param name="backup">This broker's access to the store.</param>
    /// <param name="configs">This broker's configs.</param>
    /// <param name="id">The backup id.</param>
    /// <param name="excludedTopics">The topics to leave out.</param>
    /// <param name="mayVerify">See <see cref="RestorePointChoice.MayVerify"/>.</param>
    internal static async Task<BackupSurvey> ReadAsync(
        ClusterBackup backup,
        ConfigLookup configs,
        string id,
        IReadOnlyCollection<string> excludedTopics,
        Func<bool> mayVerify
    )
    {
        List<string> problems = [];
        var metadata = await backup.Metadata.ReadAsync(id, problems);
        var all = PointsOf(metadata, configs, metadata.Image.TopicsByName.Values.Where(TieringConfigs.IsRestorable))
            .ToLookup(point => excludedTopics.Contains(point.Topic.Name));
        var choice = new RestorePointChoice(backup.Storage, id, metadata) { MayVerify = mayVerify };
        var points = await Concurrently.SelectAsync([.. all[false]], choice.ChooseAsync);
        return new BackupSurvey(id, metadata, problems, points)
        {
            Excluded = await Concurrently.SelectAsync([.. all[true]], ChooseExcludedAsync),
        };

        // A topic may be excluded because the store refuses its objects.
        async Task<RestorePoint> ChooseExcludedAsync(RestorePoint point)
        {
            try
            {
                return await new RestorePointChoice(backup.Storage, id, metadata).ChooseAsync(point);
            }
            catch (ObjectStoreException e) when (e.IsPermanent)
            {
                return point;
            }
        }
    }

    /// <summary>Returns the partitions of some topics, without their manifests.</summary>
    internal static List<RestorePoint> PointsOf(
        BackedUpMetadata metadata,
        ConfigLookup configs,
        IEnumerable<TopicImage> topics
    ) =>
        [
            .. from topic in topics
            let settings = metadata.SettingsOf(topic, configs)
            let downloads = topic.IsInternal || settings.CleanupPolicy.HasFlag(CleanupPolicy.Compact)
            let factor = (short)topic.Partitions.Max(static each => each.Assignment.CopyCount())
            from partition in topic.Partitions
            select new RestorePoint(topic, partition.Index, TieringConfigs.Of(settings, topic).Uploads, downloads)
            {
                ReplicationFactor = factor,
            },
        ];

    /// <summary>Returns the partitions whose problems the operator has not accepted.</summary>
    internal List<RestorePoint> FindUnaccepted(Acceptance acceptance) =>
        [.. Partitions.Where(each => each.NeedsAcceptance && !acceptance.Covers(each.Topic.Name, each.Index))];

    /// <exception cref="BackupException">A partition has a problem that the operator has not accepted.</exception>
    internal void RequireAccepted(Acceptance acceptance)
    {
        if (FindUnaccepted(acceptance) is not [var first, ..] unaccepted)
            return;
        var named = unaccepted
            .Take(NamedPartitionsMax)
            .Select(static each => $"{each.Name}: {string.Join(' ', each.Problems)}");
        var rest = unaccepted.Count > NamedPartitionsMax ? $" --dry-run lists all {unaccepted.Count} partitions." : "";
        var (error, remedy) = unaccepted.Exists(static each => each.HasBadObjects)
            ? (ErrorCode.CorruptMessage, "Put the objects back")
            : (ErrorCode.InvalidRequest, "Repeat the restore when the cause is gone");
        throw new BackupException(
            error,
            $"The restore would lack records, so nothing was restored. {string.Join(' ', named)}{rest} {remedy}, or accept the loss with --accept {first.Name}."
        );
    }

    /// <summary>Returns the retention configs that restored records of a partition exceed already.</summary>
    internal IEnumerable<string> FindExpiringConfigs(RestorePoint point, ConfigLookup configs, long nowMs)
    {
        var settings = Metadata.SettingsOf(point.Topic, configs);
        if (point.Backup is not { } backup || !settings.CleanupPolicy.HasFlag(CleanupPolicy.Delete))
            yield break;
        if (
            settings.Get(TopicConfigs.ShareRetentionPolicy) == TopicConfigs.ShareRetentionWait
            && ShareRewind.HasUnfinishedStart(backup)
        )
            yield break;
        if (
            settings.Get(TopicConfigs.RetentionMs) >= 0
            && nowMs - backup.OldestTimeMs > settings.Get(TopicConfigs.RetentionMs)
        )
            yield return TopicConfigs.RetentionMs;

        // Objects expire whole. Downloaded records expire in segments, whose sizes are not known yet.
        var limit = settings.Get(TopicConfigs.RetentionBytes);
        if (limit >= 0 && (point.Downloads ? backup.Bytes > limit : backup.BytesAfterOldest >= limit))
            yield return TopicConfigs.RetentionBytes;
    }

    /// <summary>Adds the problems that a function finds to the partitions.</summary>
    internal BackupSurvey WithProblems(Func<RestorePoint, IEnumerable<string>> find) =>
        this with
        {
            Partitions = Array.ConvertAll(Partitions, point =>
                find(point).Aggregate(point, static (each, problem) => each.WithProblem(problem))
            ),
        };
}
