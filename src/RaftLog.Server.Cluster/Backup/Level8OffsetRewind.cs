using RaftLog.Configs;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Replication.Tiering;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>
/// Completes a stored restore plan from below format level 9, which has no <see cref="RestorePlan.OffsetBatches"/>.
/// Other replicas may have derived their logs from that plan already, so the records must stay the same.
/// </summary>
internal static class Level8OffsetRewind
{
    internal static async Task<IEnumerable<byte[]>> BuildBatchesAsync(RestorePlan plan, PartitionBackup offsets)
    {
        var history = await CommitHistory.ReadAsync(offsets, plan.SafeMs, static group =>
            ShareConfigs.IsRedriveGroup(group)
        );
        return history.BuildBatches(Plan(history, plan.Partitions));
    }

    private static IEnumerable<OffsetRecord> Plan(CommitHistory history, IEnumerable<RestorePlan.Item> items)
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
                yield return Move(record, committed with { TopicId = id }, start);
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
            yield return Move(record, committed, Math.Min(Math.Max(wanted, start), committed.Position));
        }
    }

    private static OffsetRecord Move(OffsetRecord record, CommittedOffset committed, long position) =>
        record with
        {
            Committed = committed with { Position = position, LeaderEpoch = -1, Metadata = "" },
        };
}
