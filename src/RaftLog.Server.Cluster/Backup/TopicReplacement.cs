using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Protocol;
using RaftLog.Replication.Tiering;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>Finds out what is lost when a <see cref="TopicRestore"/> replaces an existing topic.</summary>
internal sealed class TopicReplacement(ClusterBackup backup, IClusterMetadata cluster, TopicImage existing)
{
    private const string StillWritten =
        "Producers still write to the topic, and the replacement would lose their records. Stop them.";

    /// <summary>
    /// False if the existing topic's configs disable its uploads now, whatever they were in the backup.
    /// </summary>
    internal bool Uploads => TieringConfigs.Of(cluster.Configs, cluster.Image, existing).Uploads;

    /// <summary>After a metadata recovery, a partition without a leader is only in the previous folder.</summary>
    internal async Task RejectIfInPreviousFolderAsync(RestorePoint[] points)
    {
        if (cluster.Image.Backup?.PreviousId is not { } previous)
            return;
        foreach (var point in points.Where(static each => each.Backup is null))
        {
            var (name, group) = (point.Topic.Name, point.Topic.GroupOf(point.Index));
            var stored = await new RestorePoints(backup.Storage, previous, group).FindAtAsync(long.MaxValue);
            if (stored?.EndOffset > stored?.StartOffset)
                throw new BackupException(
                    ErrorCode.PolicyViolation,
                    $"The replacement would empty {name}-{point.Index}, whose records are only in the previous backup. Save them with '{RestoreCommands.Save(name, previous)}', and elect the partition with --force. With --replace instead of --as, the topic's other partitions go back to that backup too."
                );
        }
    }

    /// <summary>
    /// Adds a problem for each partition that has grown since its upload, because those records are in no backup.
    /// </summary>
    /// <param name="points">The restored partitions. The last stands for the further existing ones.</param>
    /// <param name="incomplete">The failed uploads, whose logs go to the quarantine.</param>
    /// <param name="continues">True if the restored topic must have all records of the existing one.</param>
    internal async Task<RestorePoint[]> WithNewWritesAsync(
        RestorePoint[] points,
        IReadOnlyList<PartitionUpload> incomplete,
        bool continues
    )
    {
        var leaders = (await backup.Progress.ReadLeadersAsync()).ToLookup(static each => each.Partition);
        var written = (
            from partition in existing.Partitions
            let id = PartitionId.Of(existing.GroupOf(partition.Index))
            let index = Math.Min(partition.Index, points.Length - 1)
            where !incomplete.Any(each => each.Partition == id && each.Lost is null or [])
            where
                leaders[id]
                    .Any(each =>
                        each.AgeMs > 0
                        || (continues && (each.AgeMs is null || each.End > points[index].Backup?.EndOffset.Value))
                    )
            select index
        ).ToHashSet();
        return Array.ConvertAll(points, point =>
            written.Contains(point.Index) ? point.WithProblem(StillWritten) : point
        );
    }

    /// <summary>
    /// Returns the partitions whose logs may be the last copy: those without complete uploads, and those whose records
    /// an unclean election has lost, if a broker is down.
    /// </summary>
    internal async Task<List<int>> ListNotUploadedAsync(IReadOnlyList<PartitionUpload> incomplete)
    {
        var uploaded = (await backup.Progress.ReadLeadersAsync())
            .Where(static each => each.AgeMs is not null)
            .Select(static each => each.Partition)
            .ToHashSet();
        uploaded.ExceptWith(incomplete.Select(static each => each.Partition));
        var isAnyBrokerDown = cluster.Image.Brokers.Values.Any(static each => each.IsFenced);
        return
        [
            .. from partition in existing.Partitions
            where
                !uploaded.Contains(PartitionId.Of(existing.GroupOf(partition.Index)))
                || (isAnyBrokerDown && partition.Survivor is not null)
            select partition.Index,
        ];
    }

    internal string[] WarnOfQuarantine(List<int> notUploaded) =>
        notUploaded.Count > 0
            ?
            [
                $"The backup may lack records of the existing {string.Join(", ", notUploaded.Select(index => $"{existing.Name}-{index}"))}. Those logs move to the brokers' quarantine folders, which may then have the only copy: read them with 'raftlog broker storage dump'. Stop their producers first.",
            ]
            : [];

    /// <summary>Reports the records that a replacement drops, and so the offsets to which groups go back.</summary>
    internal async Task<string[]> WarnAsync(
        RestorePoint[] points,
        Branch[] branches,
        IReadOnlyList<PartitionUpload> incomplete
    )
    {
        // A leader reports the end of its uploads, which is the end of its log only if they are complete.
        var ends = (await backup.Progress.ReadLeadersAsync())
            .ExceptBy(incomplete.Select(static each => each.Partition), static each => each.Partition)
            .ToLookup(static each => each.Partition, static each => each.End);
        var dropped =
            from index in Enumerable.Range(0, existing.Partitions.Length)
            let current = existing.BranchOf(index)
            let position = branches.ElementAtOrDefault(index)?.Replacing(current).SharedEndWith(current.Id) ?? 0
            where ends[PartitionId.Of(existing.GroupOf(index))].DefaultIfEmpty(long.MaxValue).Max() > position
            select new SurvivingLog(
                existing.Name,
                index,
                position,
                position > 0 ? points[index].CompleteMs : 0,
                Open: []
            );
        if (dropped.ToList() is not [_, ..] logs)
            return [];
        var partitions = logs.Select(static each => $"{each.Topic}-{each.Partition} at offset {each.CommittedEnd}");
        return
        [
            $"The replacement drops the existing records starting in {string.Join(", ", partitions)}. Groups that have read further go back. If a processor wrote the dropped records, rewind its group with 'raftlog group seek'.",
            .. await WarnOfTransactionsAsync(logs),
        ];
    }

    private async Task<string[]> WarnOfTransactionsAsync(List<SurvivingLog> logs)
    {
        if (backup.Transactions is null)
            return [];
        var found = await backup.Transactions.AskAsync(new(logs, ProducerIds: [], IsReadOnly: true));
        string?[] warnings =
        [
            ElectionLoss.DescribeCommits(found.Responses.SelectMany(static each => each.Markers)),
            logs.Exists(found.MayLackCommits) ? ElectionLoss.CompactedCommits : null,
            ElectionLoss.DescribeUnavailable(found.Unavailable),
        ];
        return [.. warnings.OfType<string>()];
    }
}
