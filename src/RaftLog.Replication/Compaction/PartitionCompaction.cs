using RaftLog.Primitives;
using RaftLog.Replication.Producers;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Replicas.Disks;
using RaftLog.Replication.Settings;
using RaftLog.Replication.State;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Compaction;

/// <summary>
/// Proposes compaction orders on a leader. A quiesced group wakes only when an order is proposed. Used only on the pump
/// unless noted.
/// </summary>
internal sealed class PartitionCompaction(
    ReplicaCompactor compactor,
    ReplicatedLog log,
    ReplicaPump pump,
    ILogAppender appender,
    ReplicatedCommands commands,
    ReplicaCompactionTracker tracker,
    IPartitionState state,
    CompactionOrders orders,
    ProducerTable producers,
    Func<CompactionSettings, Offset> compactableEnd,
    ClockGuard clock,
    DiskAdmission disk
)
{
    private readonly PublishedPartition _partition = compactor.Partition;
    private readonly PartitionLog _log = log.Store;
    private (LogIndex ActiveSegment, long Steps) _checkedSize;

    internal ReplicaCompactor Compactor => compactor;

    private bool IsAnyDiskFull => disk.IsFull || log.WorstSpaceLevel == SpaceLevel.Full;

    /// <summary>
    /// The last stable offset alone is not enough: if a trim removes the start of an open transaction, the last stable
    /// offset rises to the log start offset.
    /// </summary>
    private Offset StableEnd =>
        Offset.Min(_partition.Status.LastStableOffset, producers.FirstOpenOffset ?? _log.EndOffset);

    /// <summary>
    /// Resumes pending work or, on a leader, checks whether a new compaction order is due. Thread-safe.
    /// </summary>
    internal void Check(bool mayOrder)
    {
        if (!compactor.Resume() || _partition.Settings.Compaction is null)
            return;
        if (disk.IsFull && !_partition.Status.IsLeader)
            pump.Post(FollowLeader);

        // The outcome does not matter, because the next check decides again.
        if (mayOrder && _partition.Status.CanServe)
            _ = commands.SubmitAsync(nowMs =>
                Decide(nowMs) is { } order
                && state.Checkpoints().All(command => commands.TryPropose(command) is not null)
                    ? order.ToBytes()
                    : null
            );
    }

    /// <summary>
    /// Offset commits continue on a full disk, so a segment that is closed, or large enough to close, does not wait for
    /// the periodic check. The full disk may be a follower's, with smaller segments than this log's.
    /// </summary>
    internal void Committed()
    {
        compactor.Committed(orders.LastCommitted);
        if (_partition.Settings.Compaction is null || !IsAnyDiskFull || log.CommitIndex < _log.LastSegmentIndex)
            return;
        var size = (_log.LastSegmentIndex, _log.SegmentBoundaries[^1].Bytes / CompactionPlanner.UrgentRollBytesMin);
        if (_checkedSize == size)
            return;
        _checkedSize = size;
        Check(mayOrder: true);
    }

    /// <summary>
    /// A full follower gets no entries, and so no order. It executes the part of the leader's order that its own
    /// committed log covers, which removes only records that the order removes too.
    /// </summary>
    private void FollowLeader()
    {
        var end = Offset.Min(tracker.LeaderEnd, StableEnd);
        if (!compactor.IsPending && log.CommitIndex == _log.LastIndex && end > compactor.Progress.End)
            compactor.Execute(WithRetainedBatches(compactor.Order with { End = end }));
    }

    private CompactionOrder WithRetainedBatches(CompactionOrder order)
    {
        var retained = new List<Offset>();
        producers.ListRetainedOffsets(retained);
        return order with { RetainedBatchOffsets = [.. retained.Where(offset => offset < order.End).Order()] };
    }

    private CompactionOrder? Decide(long nowMs)
    {
        var (settings, last, progress) = (_partition.Settings, compactor.Order, compactor.Progress);
        if (settings.Compaction is not { } compaction || orders.HasUncommitted || !progress.Satisfies(last))
            return null;

        var (stableEnd, space) = (Offset.Min(StableEnd, compactableEnd(compaction)), log.WorstSpaceLevel);
        if (Planner().WantsRoll(last.End, _log.EndOffset, settings.SegmentMs))
            appender.Roll();

        // Records that were evicted before the topic became compacted are never cleaned, so their tombstones must stay.
        var isWhole = state.LocalStart <= state.FirstReadable(_log.FirstOffset);

        // The poll also tells a full follower how far it may compact.
        var wantsMark = CompactionPlanner.WantsMark(last, progress) && isWhole;
        var polled = wantsMark || space == SpaceLevel.Full ? tracker.PollCleanedByAll() : Offset.Zero;
        var next = Planner().Next(last, progress, wantsMark ? polled : Offset.Zero);

        // If the new compaction order only adds a CleanMark, replicas that executed the last order skip it. The new
        // order must therefore retain the same batches as the last order.
        return next is null || progress.Satisfies(next) ? next : WithRetainedBatches(next);

        CompactionPlanner Planner() =>
            new(compaction, _log.SegmentBoundaries, stableEnd, clock.IfTrusted(nowMs))
            {
                Space = space,
                RecoveredAtMs = settings.RecoveredAtMs,
                SegmentOverheadBytes = state.SnapshotBytes + SegmentUsage.BytesMin,
            };
    }
}
