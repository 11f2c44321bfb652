using RaftLog.Primitives;

namespace RaftLog.Replication.Tiering;

/// <summary>The tiered storage state of a replica.</summary>
/// <param name="RemoteBytes">The size of the partition's entries in the object store.</param>
/// <param name="LocalStartOffset">The first readable offset on this broker's disk.</param>
/// <param name="TieredEndOffset">The exclusive end of the uploaded offsets; null without objects.</param>
/// <param name="UploadLag">On a leader that uploads, the age of the oldest change that is not in the backup.</param>
/// <param name="Problem">
/// The reason that uploads, evictions or reads fail, as sentences; null if there is none.
/// </param>
public readonly record struct TieringStatus(
    long RemoteBytes,
    Offset LocalStartOffset,
    Offset? TieredEndOffset,
    TimeSpan? UploadLag,
    string? Problem
)
{
    /// <summary>True if the upload lag exceeds the upload interval by more than a minute.</summary>
    public bool IsOverdue { get; init; }
}
