using RaftLog.Replication.Partitions;
using RaftLog.Replication.Shares;
using RaftLog.Server.Cluster;
using RaftLog.Server.Observability;

namespace RaftLog.Server.CoordinatorRuntime.Shares;

/// <summary>
/// Samples the local partitions' share groups for <see cref="ShareMetrics"/>, without using their pumps.
/// </summary>
internal static class ShareSamples
{
    internal static IEnumerable<ShareSample> Of(IPartitionLookup partitions, DateTimeOffset now) =>
        partitions.All.SelectMany(
            static partition => partition.Shares.ProgressOfAllReaders,
            (partition, group) => Sample(partition, group, now.ToUnixTimeMilliseconds())
        );

    private static ShareSample Sample(Partition partition, ShareProgress group, long unixMs) =>
        new(group.GroupId, partition.Name)
        {
            Backlog = group.Available + Math.Max(0, partition.Status.HighWatermark - group.Cursor),
            InFlight = group.Locked,
            Waiting = group.Waiting,
            PendingDeadLetters = group.Archiving,
            OldestAgeMs = group.OldestAgeMsAt(partition.Status.HighWatermark, unixMs),
            IsWaitingFull = group.IsWaitingFull,
            Generation = (partition.Status.LeaderEpoch, group.Epoch),
            Deliveries =
                group.Totals.Accepted + group.Totals.Redelivered + group.Totals.DeadLettered + group.Totals.Discarded,
            Totals =
            [
                ("accepted", group.Totals.Accepted),
                ("redelivered", group.Totals.Redelivered),
                ("isolated", group.Totals.Isolated),
                ("lock_expired", group.Totals.Expired),
                ("dead_lettered", group.Totals.DeadLettered),
                ("discarded", group.Totals.Discarded),
                ("trimmed", group.Totals.Trimmed),
            ],
        };
}
