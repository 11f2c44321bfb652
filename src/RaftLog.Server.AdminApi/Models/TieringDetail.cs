using RaftLog.Replication.Partitions;

namespace RaftLog.Server.AdminApi.Models;

/// <summary>A partition's state in the object store.</summary>
/// <param name="RemoteBytes">The size in the object store.</param>
/// <param name="LocalStartOffset">The first readable offset on the broker's disk.</param>
/// <param name="TieredEndOffset">The exclusive end of the uploaded offsets; null without objects.</param>
/// <param name="UploadLagMs">The age of the oldest change that is not in the backup; null if no leader uploads.</param>
/// <param name="IsOverdue">True if that age exceeds tiering.uploadInterval by more than a minute.</param>
/// <param name="Problem">The reason that uploads or remote reads fail.</param>
internal sealed record TieringDetail(
    long RemoteBytes,
    Int64Text LocalStartOffset,
    Int64Text? TieredEndOffset,
    long? UploadLagMs,
    bool IsOverdue,
    string? Problem
)
{
    /// <summary>Returns null for a partition that has no objects and is not uploaded.</summary>
    internal static TieringDetail? Of(Partition partition) =>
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
