using RaftLog.Primitives;
using RaftLog.Replication.Producers;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Replicas;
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
    ILogAppender appender,
    ReplicatedCommands commands,
    ReplicaCompactionTracker tracker,
    IPartitionState state,
    CompactionOrders orders,
    ProducerTable producers,
    Func<CompactionSettings, Offset> compactableEnd,
    ClockGuard clock
)
{
    private readonly PublishedPartition _partition = compactor.Partition;
    private readonly PartitionLog _log = log.Store;

    internal ReplicaCompactor Compactor => compactor;

    /// <summary>
    /// Resumes pending work or, on a leader, checks whether a new compaction order is due. Thread-safe.
    /// </summary>
    internal void Check(bool mayOrder)
    {
        // The outcome does not matter, because the next check decides again.
        if (compactor.Resume() && mayOrder && _partition is { Settings.Compaction: not null, Status.CanServe: true })
            _ = commands.SubmitAsync(nowMs =>
                Decide(nowMs) is { } order
                && state.Checkpoints().All(command => commands.TryPropose(command) is not null)
                    ? order.ToBytes()
                    : null
            );
    }

    private CompactionOrder? Decide(long nowMs)
    {
        var (settings, last, progress) = (_partition.Settings, compactor.Order, compactor.Progress);
        if (settings.Compaction is not { } compaction || orders.HasUncommitted || !progress.Satisfies(last))
            return null;

        // The last stable offset alone is not enough: if a trim removes the start of an open transaction, the last
        // stable offset rises to the log start offset.
        var stableEnd = Offset.Min(_partition.Status.LastStableOffset, producers.FirstOpenOffset ?? _log.EndOffset);
        stableEnd = Offset.Min(stableEnd, compactableEnd(compaction));
        if (Planner().WantsRoll(_log.EndOffset, settings.SegmentMs))
            appender.Roll();

        // Records that were evicted before the topic became compacted are never cleaned, so their tombstones must stay.
        var isWhole = state.LocalStart <= state.FirstReadable(_log.FirstOffset);
        var cleanedByAll =
            CompactionPlanner.WantsMark(last, progress) && isWhole ? tracker.PollCleanedByAll() : Offset.Zero;
        var next = Planner().Next(last, progress, cleanedByAll);

        // If the new compaction order only adds a CleanMark, replicas that executed the last order skip it. The new
        // order must therefore retain the same batches as the last order.
        if (next is null || progress.Satisfies(next))
            return next;
        var retained = new List<Offset>();
        producers.ListRetainedOffsets(retained);
        return next with { RetainedBatchOffsets = [.. retained.Where(offset => offset < next.End).Order()] };

        CompactionPlanner Planner() => new(compaction, _log.SegmentBoundaries, stableEnd, clock.IfTrusted(nowMs));
    }
}
