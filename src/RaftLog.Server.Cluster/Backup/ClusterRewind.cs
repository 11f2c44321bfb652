using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Coordination.Metadata;
using RaftLog.Replication.Tiering;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>
/// Plans the positions of all groups in a restored cluster. Partitions end at different moments, so a group could be
/// past input whose output is lost. An instance plans one restore.
/// </summary>
/// <remarks>
/// The plan covers the offsets in excluded topics too. A share group's state is in its topic, so <see
/// cref="TopicRestore"/> rewinds it later, by the plan's <see cref="RestorePlan.SafeMs"/>.
/// </remarks>
internal sealed class ClusterRewind(RemoteStorage storage, IClusterMetadata cluster)
{
    internal List<GroupRewind> Changes { get; } = [];

    internal List<string> Warnings { get; } = [];

    /// <param name="keepsPositions">True to rewind no group for the sake of its output.</param>
    /// <returns>The survey with the rewound share groups, and the consumer groups' positions.</returns>
    internal async Task<(BackupSurvey, RestoredPositions)> PlanAsync(BackupSurvey survey, bool keepsPositions)
    {
        var outputs = new OutputProgress(keepsPositions ? [] : OutputsOf(survey));
        var completeMs = keepsPositions ? long.MaxValue : outputs.SafeMs + 1;
        if (!keepsPositions)
        {
            (survey, var queues) = await new QueueRewind(storage, cluster.Configs, survey, completeMs).ApplyAsync();
            Changes.AddRange(queues);
        }

        // An excluded partition branches only when it is restored.
        var branchId = cluster.NewTopicId();
        var branches = survey
            .Partitions.Select(point => (Point: point, Branch: point.BranchAs(branchId)))
            .Concat(survey.Excluded.Select(static point => (Point: point, Branch: point.Topic.BranchOf(point.Index))))
            .ToDictionary(
                static each => (each.Point.Topic.Name, each.Point.Index),
                static each => (TopicId: each.Point.Topic.Id, each.Branch)
            );
        var earlier = await RestorePlan.ReadOfClusterAsync(storage.Client, survey.Metadata.Image);

        var shards = await Concurrently.SelectAsync(
            [
                .. from point in survey.Partitions
                let stored = point.Backup
                where stored is not null && point.Topic.Name == TopicNames.ConsumerOffsets
                select stored,
            ],
            offsets => PlanShardAsync(survey.Id, offsets, outputs.SafeMs, branches, earlier)
        );
        Report(survey, shards);
        var rows = survey.Partitions.Select(point =>
            (point.Topic.GroupOf(point.Index), branches[(point.Topic.Name, point.Index)].Branch)
        );
        var positions = new RestoredPositions([.. rows])
        {
            SafeMs = completeMs,
            OffsetBatches = [.. shards.SelectMany(static each => each.Batches)],
        };
        return (survey, positions);
    }

    private async Task<Shard> PlanShardAsync(
        string backupId,
        PartitionBackup offsets,
        long safeMs,
        Dictionary<(string Topic, int Partition), (Guid TopicId, Branch Branch)> branches,
        RestorePlan? earlier
    )
    {
        var history = await CommitHistory.ReadAsync(offsets, safeMs, static _ => true);
        await history.AddSafeCommitsAsync(new RestorePoints(storage, backupId, offsets.Group));
        var pending = earlier?.BatchesMissingFrom(offsets) ?? [];
        pending.ForEach(history.AddRewinds);
        var shard = new Shard(offsets.Group.Partition, history, GroupOffsetRewind.Plan(history, branches));
        shard.Batches.InsertRange(0, pending.Select(batch => (offsets.Group.Partition, batch)));
        return shard;
    }

    /// <summary>A group may have written to any partition, also of a topic that is newer than the metadata.</summary>
    private static List<(string Name, long CompleteMs)> OutputsOf(BackupSurvey survey) =>
        [
            .. survey
                .Partitions.Concat(survey.Excluded)
                .Where(static each => each is { IsUploaded: true, Backup: not null, Topic.IsInternal: false })
                .Select(static each => (each.Name, each.CompleteMs)),
            ("metadata", survey.Metadata.TimeMs),
        ];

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

    private void Report(BackupSurvey survey, Shard[] shards)
    {
        Changes.AddRange(shards.SelectMany(static each => each.Changes));
        if (shards.Any(static each => each.HasTransactions))
            Warnings.AddRange(WarningsOfOutputs(survey));
    }

    /// <summary>The plan for one partition of the offsets topic. It does not keep the commits in memory.</summary>
    private sealed class Shard
    {
        internal Shard(int index, CommitHistory history, IEnumerable<OffsetRewind> plan)
        {
            List<OffsetRewind> rewinds = [.. plan];
            var records = rewinds.Select(static each => each.Record).OfType<OffsetRecord>();
            HasTransactions = history.HasTransactions;
            Changes = [.. rewinds.Select(static each => each.Change).OfType<GroupRewind>()];
            Batches = [.. history.BuildBatches(records).Select(batch => (index, batch))];
        }

        internal bool HasTransactions { get; }

        internal List<GroupRewind> Changes { get; }

        internal List<(int Partition, byte[] Batch)> Batches { get; }
    }
}
