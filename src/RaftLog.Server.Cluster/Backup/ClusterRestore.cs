using RaftLog.Coordination.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Protocol;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>Starts a restore on the controller: stores its plan, and commits the backup's metadata.</summary>
internal sealed class ClusterRestore(ClusterBackup backup, IClusterMetadata cluster, string? auditTopic)
{
    /// <summary>Returns what is restored; null if the cluster was already restored from this backup.</summary>
    /// <exception cref="BackupException">The restore is rejected, and nothing has changed.</exception>
    internal async Task<BackupSurvey?> RunAsync(
        string id,
        IReadOnlyCollection<string> excludedTopics,
        bool takesOver,
        bool isDryRun,
        CancellationToken cancellationToken
    )
    {
        var own = await backup.BeginAsync(cancellationToken);
        if (own.RestoredFrom == id)
        {
            var sources = (await RestorePlan.ReadAsync(backup.Storage.Client, own)).Sources;
            if (takesOver && !isDryRun)
                await cluster.DecideAsync(
                    machine => BackupDecisions.TakeOver(machine.Image, sources),
                    cancellationToken
                );
            return null;
        }

        if (BackupDecisions.CheckEmpty(cluster.Image, auditTopic) is { } problem)
            throw new BackupException(ErrorCode.TopicAlreadyExists, problem);
        if (own.Id == id)
            throw new BackupException(
                ErrorCode.InvalidRequest,
                $"Backup {id} is this cluster's own. To list the others: raftlog cluster backups"
            );

        var survey = await BackupSurvey.ReadAsync(backup, id, excludedTopics, cancellationToken);
        Check(survey, excludedTopics);
        var plan = PlanOf(survey);
        var restored = own with
        {
            RestoredFrom = id,
            Plan = $"{Guid.NewGuid():N}.plan",
            RestoredTopics = [.. survey.Partitions.Select(static item => item.Topic.Id)],
            TakenOver = takesOver ? [.. plan.Sources] : [],
        };
        if (!isDryRun)
            await plan.WriteAsync(backup.Storage.Client, restored);
        var result = await cluster.DecideAsync(Decide, cancellationToken);
        if (!result.Succeeded)
            throw new BackupException(result.Error, result.Message ?? result.Error.DefaultMessage());
        if (!isDryRun)
            BackupLog.RestoreStarted(backup.Storage.Logger, id, restored.RestoredTopics.Count);
        return survey;

        Decision<MetadataResult> Decide(MetadataMachine machine)
        {
            var decision = BackupDecisions.Restore(machine, cluster.Configs, survey.Image, restored, auditTopic);
            return isDryRun ? decision with { Records = [] } : decision;
        }
    }

    private void Check(BackupSurvey survey, IReadOnlyCollection<string> excludedTopics)
    {
        if (survey.Image.FormatLevel > cluster.Image.FormatLevel)
            throw new BackupException(
                ErrorCode.UnsupportedVersion,
                $"The backup has format level {survey.Image.FormatLevel}, but this cluster has level {cluster.Image.FormatLevel}. Upgrade every broker."
            );
        if (excludedTopics.FirstOrDefault(name => !survey.Image.TopicsByName.ContainsKey(name)) is { } unknown)
            throw new BackupException(ErrorCode.InvalidRequest, $"The backup has no topic '{unknown}' to exclude.");
        if (Array.Find(survey.Partitions, item => item.LacksObjects && Downloads(survey, item.Topic)) is { } broken)
            throw new BackupException(
                ErrorCode.CorruptMessage,
                $"{broken.Topic.Name}/{broken.Index} is compacted, and cannot be restored in part: {broken.Problems[^1]} Put the objects back, or add --exclude {broken.Topic.Name}."
            );
    }

    private RestorePlan PlanOf(BackupSurvey survey)
    {
        var items =
            from item in survey.Partitions
            let found = item.Backup
            where found is not null
            select new RestorePlan.Item(
                found.Group,
                item.Topic.Name,
                found.Stored,
                found.EndOffset.Value,
                Downloads(survey, item.Topic)
            );
        return new RestorePlan(
            items.ToDictionary(static item => item.Group),
            [survey.Id, .. survey.Image.Backup?.TakenOver ?? []]
        );
    }

    private bool Downloads(BackupSurvey survey, TopicImage topic) =>
        topic.IsInternal
        || cluster.Configs.TopicSettings(survey.Image, topic).CleanupPolicy.HasFlag(CleanupPolicy.Compact);
}
