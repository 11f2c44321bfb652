using RaftLog.Primitives;
using RaftLog.Replication.Settings;

namespace RaftLog.Replication.Mirroring;

/// <summary>
/// The part of a mirrored partition that may be compacted. Configs follow the source later than records do, so a copy
/// compacts only records that the source had when its configs were read.
/// </summary>
/// <param name="End">The source's high watermark before its configs were read.</param>
/// <param name="MinLagMs">The source's <c>min.compaction.lag.ms</c>.</param>
/// <param name="DeleteRetentionMs">The source's <c>delete.retention.ms</c>.</param>
public sealed record CompactionLimit(Offset End, long MinLagMs, long DeleteRetentionMs)
{
    /// <summary>Returns zero while the leader's settings keep less than the source's.</summary>
    internal Offset EndFor(CompactionSettings settings) =>
        settings.MinLagMs >= MinLagMs && settings.DeleteRetentionMs >= DeleteRetentionMs ? End : Offset.Zero;
}
