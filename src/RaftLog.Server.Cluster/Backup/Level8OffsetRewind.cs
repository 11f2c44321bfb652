using RaftLog.Configs;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Replication.Tiering;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>
/// Replaces branches and <see cref="GroupOffsetRewind"/> below format level 9. Each replica of the offsets topic runs
/// it, so its records must stay those of release 0.3.0.
/// </summary>
internal static class Level8OffsetRewind
{
    private const string OtherTopicReason = "The topic was created again, and the offset belongs to another topic id.";

    internal static Task<CommitHistory> ReadAsync(PartitionBackup offsets, long safeMs) =>
        CommitHistory.ReadAsync(offsets, safeMs, static group => ShareConfigs.IsRedriveGroup(group));

    internal static async Task<IEnumerable<byte[]>> BuildBatchesAsync(RestorePlan plan, PartitionBackup offsets)
    {
        var history = await ReadAsync(offsets, plan.SafeMs);
        return history.BuildBatches(
            Plan(history, plan.Partitions).Select(static each => each.Record).OfType<OffsetRecord>()
        );
    }

    internal static IEnumerable<OffsetRewind> Plan(CommitHistory history, IEnumerable<RestorePlan.Item> items)
    {
        var partitions = items.ToDictionary(static item => (item.Topic, item.Group.Partition));
        foreach (var (record, committed, safe) in history.ListOffsets())
        {
            var (group, topic, index) = (record.GroupId, record.Topic, record.Partition);
            var partition = partitions.GetValueOrDefault((topic, index));
            var (start, end) = (partition?.StartOffset ?? 0, partition?.EndOffset ?? 0);

            // The coordinator would delete this offset, and auto.offset.reset could then skip the restored records.
            if (partition?.Group.TopicId is { } id && committed.TopicId != Guid.Empty && committed.TopicId != id)
            {
                yield return Move(record, committed with { TopicId = id }, start, OtherTopicReason);
                continue;
            }

            // Without an earlier commit, deleting the offset would let auto.offset.reset skip the input.
            var processed = safe?.Position ?? start;
            var wanted = Math.Min(processed, end);

            // A redrive's metadata lists more finished letters above its offset.
            var listsUnsafeLetters =
                ShareConfigs.IsRedriveGroup(group)
                && !ReferenceEquals(committed, safe)
                && committed.Metadata.Length > 0;
            if (wanted >= committed.Position && !listsUnsafeLetters)
                continue;

            // An offset below the log start would leave the position to auto.offset.reset too.
            var position = Math.Min(Math.Max(wanted, start), committed.Position);
            var reason =
                position > wanted
                    ? $"The output of offsets {wanted} to {position - 1} may be missing, but they were trimmed, and cannot be processed again."
                : ShareConfigs.IsRedriveGroup(group) ? "The records of its last redrive may be missing."
                : position == processed ? "The output of its last transactions may be missing."
                : "The later records are not in the backup.";
            yield return Move(record, committed, position, reason);
        }
    }

    /// <summary>
    /// Finds the groups whose offsets lie below the log start of a partition that was uploaded after the offsets. In
    /// the lost cluster, such a group may have been past the deleted records.
    /// </summary>
    internal static IEnumerable<string> FindOvertaken(BackupSurvey survey, CommitHistory history, long completeMs) =>
        (
            from offset in history.ListOffsets()
            let record = offset.Record
            join point in survey.Partitions on (record.Topic, record.Partition) equals (point.Topic.Name, point.Index)
            where offset.Last.Position < point.Backup?.StartOffset.Value && point.Backup?.TimeMs > completeMs
            select $"{record.GroupId} in {record.Topic}"
        ).Distinct();

    private static OffsetRewind Move(OffsetRecord record, CommittedOffset committed, long position, string reason) =>
        new(
            new GroupRewind(record.GroupId, record.Topic, record.Partition, committed.Position, position, reason),
            record with
            {
                Committed = committed with { Position = position, LeaderEpoch = -1, Metadata = "" },
            }
        );
}
