using RaftLog.Admin.Models;
using RaftLog.Primitives;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Replicas;

namespace RaftLog.Server.AdminApi.Sampling;

/// <summary>
/// A replica's self-reported state. <c>Trouble</c> is null for a healthy replica; only the leader knows whether such a
/// replica is in sync.
/// </summary>
internal sealed record ReplicaStats(
    Guid Topic,
    int Partition,
    ReplicaCondition? Trouble,
    int Term,
    long Start,
    long HighWatermark,
    long Stable,
    long End,
    long Bytes,
    TieringDetail? Tiering = null
)
{
    internal static ReplicaStats Of(Partition partition)
    {
        var status = partition.Status;
        return new ReplicaStats(
            partition.Id.TopicId,
            partition.Id.Partition,
            FaultOf(partition, status.Health),
            status.LeaderEpoch.Value,
            status.LogStartOffset.Value,
            status.HighWatermark.Value,
            status.LastStableOffset.Value,
            status.LogEndOffset.Value,
            partition.SizeInBytes,
            TieringOf(partition)
        );
    }

    internal static ReplicaStats OfUnopened(RaftGroupId group) =>
        new(group.TopicId, group.Partition, ReplicaCondition.Failed, 0, 0, 0, 0, 0, 0);

    private static ReplicaCondition? FaultOf(Partition partition, ReplicaHealth state) =>
        state switch
        {
            ReplicaHealth.DiskFull => ReplicaCondition.DiskFull,
            ReplicaHealth.Failed => ReplicaCondition.Failed,
            ReplicaHealth.Damaged => ReplicaCondition.Damaged,
            ReplicaHealth.Closed => ReplicaCondition.Offline,
            _ when partition.IsRefilling => ReplicaCondition.Refilling,
            _ => partition.Corruption is null ? null : ReplicaCondition.Damaged,
        };

    /// <summary>Returns null for a partition that has no objects and is not uploaded.</summary>
    internal static TieringDetail? TieringOf(Partition partition) =>
        partition.Tiering.Status is var status
        && (partition.Settings.Tiering.Uploads || status.TieredEndOffset is not null)
            ? new(
                status.RemoteBytes,
                status.LocalStartOffset.Value,
                status.TieredEndOffset?.Value,
                (long?)status.UploadLag?.TotalMilliseconds,
                status.IsOverdue,
                status.Problem
            )
            : null;
}
