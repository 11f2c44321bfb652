using RaftLog.Primitives;
using RaftLog.Replication.Compaction;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Settings;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Hosting;

/// <summary>
/// Assigns each segment of a replica to its holder (ADR 0042). Only whole segments are freed, so the last record of a
/// segment decides.
/// </summary>
internal sealed class PartitionSpace(Partition partition, Cleaner cleaner, long nowMs)
{
    private readonly PartitionSettings _settings = partition.Settings;
    private readonly SegmentUsage[] _segments = partition.Replica.Store.MeasureSegments();
    private readonly (Offset Start, string? Group) _unfinished = partition.Shares.OldestUnfinished;

    /// <summary>Blocks.</summary>
    internal IEnumerable<DiskHolder> ListHolders()
    {
        var cleanEnd = FindCleanEnd();
        foreach (
            var held in _segments.GroupBy(segment => segment.End > cleanEnd ? Uncompacted(segment) : Kept(segment))
        )
        {
            var (kind, obstacle) = held.Key;
            yield return new(kind, held.Sum(static each => each.Bytes), held.Count() * SegmentUsage.Files)
            {
                Partition = partition.Name,
                End = held.Last().End,
                Group = kind == DiskHolderKind.UnfinishedJobs ? _unfinished.Group : null,
                Obstacle = obstacle,
            };
        }

        if (_segments.Count(static each => each.SnapshotBytes > 0) is > 0 and var snapshots)
            yield return new(DiskHolderKind.Snapshots, _segments.Sum(static each => each.SnapshotBytes), snapshots)
            {
                Partition = partition.Name,
            };
    }

    /// <summary>Dirty segments count as clean if even a low disk would not trigger their compaction.</summary>
    private Offset FindCleanEnd()
    {
        var end = partition.CompactionProgress.End;
        return
            _settings is { Compaction: not null, IsMirrored: false }
            && _segments.Where(each => each.End > end).Sum(SizeOf)
                >= FreeSpaceRule.DirtyRatioMax * _segments.Sum(SizeOf)
            ? end
            : new(long.MaxValue);

        static long SizeOf(SegmentUsage segment) => segment.Bytes + segment.SnapshotBytes;
    }

    private (DiskHolderKind, CompactionObstacle) Uncompacted(SegmentUsage segment)
    {
        var status = partition.Status;
        var obstacle =
            cleaner.Options.IsPaused ? CompactionObstacle.CleanerPaused
            : _settings.Compaction?.MinLagMs > Math.Max(0, nowMs - segment.LastAppendTimeMs) ? CompactionObstacle.MinLag
            : status.LastStableOffset < Offset.Min(segment.End, status.HighWatermark)
                ? CompactionObstacle.OpenTransaction
            : partition.Compaction.Compactor.BytesNeeded > 0 || status.Health == ReplicaHealth.DiskFull
                ? CompactionObstacle.NoSpace
            : CompactionObstacle.None;
        return (DiskHolderKind.UncompactedRecords, obstacle);
    }

    private (DiskHolderKind, CompactionObstacle) Kept(SegmentUsage segment)
    {
        var kind = _settings switch
        {
            { IsInternal: true } => DiskHolderKind.InternalTopics,
            { MayEvict: true } => segment.End <= partition.Tiering.Catalog.End.Offset
                ? DiskHolderKind.UploadedRecords
                : DiskHolderKind.AwaitingUpload,
            { IsMirrored: true } => DiskHolderKind.MirroredRecords,
            { DeletesOldSegments: false, Compaction: not null } => DiskHolderKind.CompactedRecords,
            { ShareRetention: not ShareRetention.Delete } => segment.End <= _unfinished.Start
                ? DiskHolderKind.FinishedJobs
                : DiskHolderKind.UnfinishedJobs,
            _ => DiskHolderKind.RetainedRecords,
        };
        return (kind, CompactionObstacle.None);
    }
}
