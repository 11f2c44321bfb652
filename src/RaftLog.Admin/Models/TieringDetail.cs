namespace RaftLog.Admin.Models;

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
);
