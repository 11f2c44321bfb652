using RaftLog.Primitives;
using RaftLog.Replication.Reading;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Replicas.Repair;
using RaftLog.Replication.State;
using RaftLog.Replication.Transactions;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Compaction;

/// <summary>
/// Executes a replica's committed compaction orders: prepares the log on the pump, and gives the <see cref="Cleaner"/>
/// its passes. Used only on the pump unless noted.
/// </summary>
internal sealed class ReplicaCompactor(
    PublishedPartition partition,
    ReplicatedLog log,
    ReplicaPump pump,
    ILogAppender appender,
    ReplicaCompactionTracker tracker,
    RangeRepair repair,
    IPartitionState state,
    PartitionTransactions transactions,
    AbortedScan aborted,
    Cleaner cleaner
)
{
    /// <summary>
    /// Retention deletes whole segments, so a merged segment spans at most the retention time divided by this number.
    /// </summary>
    private const int RetentionParts = 8;

    private readonly PartitionLog _log = log.Store;
    private volatile CompactionOrder _committed = CompactionOrder.None;
    private volatile CompactionOrder _order = CompactionOrder.None;
    private volatile CompactionProgress _progress = CompactionProgress.None;
    private volatile Assignment? _assignment;

    internal PublishedPartition Partition => partition;

    /// <summary>The last committed order. Thread-safe.</summary>
    internal CompactionOrder Order => _committed;

    /// <summary>This replica's compaction progress. Thread-safe.</summary>
    internal CompactionProgress Progress => _progress;

    /// <summary>True until this replica has executed the last order. Thread-safe.</summary>
    internal bool IsPending => !_progress.Satisfies(_order);

    /// <summary>
    /// The number of consecutive failed passes and the time of the last failure. Used only by the cleaner.
    /// </summary>
    internal (int Count, long Timestamp) Failures { get; set; }

    /// <summary>The disk space that the last pass has lacked; 0 if none. Set by the cleaner.</summary>
    internal long BytesNeeded { get; set; }

    /// <summary>True if the rewrite for which the last pass lacked space would fit now. Blocks.</summary>
    internal bool HasGainedSpace => BytesNeeded > 0 && BytesNeeded < _log.Rewriter.DraftBytesMax();

    /// <summary>Reads the progress of earlier runs from the disk, before the replica starts. Blocks.</summary>
    internal void Load()
    {
        _progress = CompactionProgress.Read(_log.Rewriter.ReadProgress());
        tracker.End = _progress.End;
    }

    /// <summary>
    /// Resumes pending work. Returns true if the last order is executed, and the cleaner runs. Thread-safe.
    /// </summary>
    internal bool Resume()
    {
        if (cleaner.Options.IsPaused)
            return false;
        if (IsPending || _progress.BeforeCorruption is not null)
            pump.Post(Assign);
        return !IsPending;
    }

    /// <summary>Called with the last committed order when the commit index advances.</summary>
    internal void Committed(CompactionOrder order)
    {
        if (ReferenceEquals(_committed, order))
            return;
        (partition.CompactionHorizon, _committed) = (order.Horizon, order);
        Execute(order);
    }

    /// <summary>Starts on a committed order, or on a part of one that this log has not received yet.</summary>
    internal void Execute(CompactionOrder order)
    {
        _order = order;
        pump.Post(Assign);
    }

    /// <summary>Reports that no aborted record remains below an offset, on disk or in memory. Thread-safe.</summary>
    internal void ForgetAborted(Offset before) => pump.Post(() => transactions.ForgetAborted(before));

    /// <inheritdoc cref="ReplicatedLog.ReportCorruption"/>
    internal void ReportCorruption(LogCorruption corruption) => log.ReportCorruption(corruption);

    /// <summary>Creates the next pass, or returns null if there is no work. Called by the cleaner.</summary>
    internal CompactionPass? BeginPass(KeyMap keys, int keyMapBytes)
    {
        var before = _progress;
        if (
            _assignment is not var (order, rewritableEnd, generation)
            || before.Satisfies(order)
            || partition.Status.Health != ReplicaHealth.Healthy
        )
            return null;
        if (_log.Repairer.IsRepairing)
            return null;
        before = before with
        {
            End = Offset.Max(before.End, Offset.Min(_log.SegmentBoundaries[0].BaseOffset, order.End)),
        };
        keys.Reset(before.End, order.End, keyMapBytes);
        var settings = partition.Settings;
        var mergeSpanMs = settings is { DeletesOldSegments: true, RetentionMs: >= 0 }
            ? settings.RetentionMs / RetentionParts
            : long.MaxValue;
        var filter = new CompactionFilter(order, before, aborted.Between(before.End, order.End), keys)
        {
            Undecided = partition.Status.Undecided ?? [],
            RemovesCommand = state.IsRemovedByCompaction,
        };
        return new CompactionPass(_log, filter, rewritableEnd, generation, mergeSpanMs, log.ReportCorruption);
    }

    /// <summary>Called by the cleaner when the result of a pass is durable.</summary>
    internal void PassEnded(CompactionProgress progress)
    {
        _progress = progress;
        pump.Post(Assign);
    }

    /// <summary>
    /// Passes the compaction order to the cleaner once the order's whole range is durable in closed local segments.
    /// </summary>
    private void Assign()
    {
        var progress = _progress;
        if (progress.BeforeCorruption is { } complete && repair.Corruption is null && !state.HasUndecidedTransactions)
            _progress = progress = complete;

        // A corrupt segment that compaction skipped may hold values of deleted keys. Their tombstones must be kept
        // until that segment is compacted too.
        tracker.End = progress.Complete.End;

        // Forget aborted transactions only below the tombstone horizon, not up to the end of the compacted range. An
        // in-flight fetch may have read aborted records just before they were removed.
        ForgetAborted(progress.Complete.Horizon);
        if (
            progress.Satisfies(_order)
            || log.Health != ReplicaHealth.Healthy
            || partition.Status.LastStableOffset < _order.End
        )
            return;

        // Segment boundaries differ between replicas, so the order may end inside the active segment.
        var segments = _log.SegmentBoundaries;
        if (!Array.Exists(segments, segment => segment.HasSnapshot && segment.BaseOffset >= _order.End))
            appender.Roll();
        var rewritableEnd = _log.Rewriter.RewritableEnd(log.CommitIndex);
        if (!Array.Exists(segments, segment => segment.FirstIndex <= rewritableEnd && segment.BaseOffset >= _order.End))
            return;
        _assignment = new Assignment(_order, rewritableEnd, _log.Generation);
        pump.Defer(() => cleaner.Add(this));
    }

    private sealed record Assignment(CompactionOrder Order, LogIndex RewritableEnd, long Generation);
}
