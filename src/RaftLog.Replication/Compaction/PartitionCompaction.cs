using RaftLog.Primitives;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Replicas;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Compaction;

/// <summary>
/// One replica's part in compaction: as the leader it gives orders, and in any role it hands committed ones to the <see cref="Cleaner"/>. For the
/// pump only, unless a member says otherwise. A sleeping group wakes only for an order.
/// </summary>
internal sealed class PartitionCompaction : IDeferred
{
    /// <summary>Retention deletes whole segments, so one that is merged of several spans at most this part of its time.</summary>
    private const int RetentionParts = 8;

    private readonly RaftReplica _replica;
    private readonly PartitionLog _log;
    private readonly PartitionState _state;
    private readonly ReplicationServices _services;
    private volatile CompactionOrder _order = CompactionOrder.None;
    private volatile CompactionProgress _progress;
    private volatile Assignment? _assignment;

    /// <summary>Blocks when the partition was ever compacted.</summary>
    internal PartitionCompaction(Partition partition, RaftReplica replica, PartitionState state, ReplicationServices services)
    {
        (Partition, _replica, _log, _state, _services) = (partition, replica, replica.Store, state, services);
        _progress = state.Compaction.Last.IsEmpty ? CompactionProgress.None : CompactionProgress.Read(_log.Rewriter.ReadNote());
        replica.Cleaned.End = _progress.End;
    }

    internal Partition Partition { get; }

    /// <summary>Any thread.</summary>
    internal CompactionProgress Progress => _progress;

    /// <summary>That of the order in force. Any thread.</summary>
    internal Offset Horizon => _order.Horizon;

    /// <summary>True while a committed order is not carried out here. Any thread.</summary>
    internal bool IsPending => !_progress.Fulfils(_order);

    /// <summary>How many passes have failed in a row, and when the last one did; the cleaner's own.</summary>
    internal (int Count, long Timestamp) Failures { get; set; }

    /// <summary>Goes on with what is pending, or else has a leader decide on a new order. Any thread.</summary>
    internal void Look(bool mayOrder)
    {
        if (_services.Cleaner.Options.IsPaused) return;
        if (IsPending || _progress.BeforeCorruption is not null) _replica.Post(new AssignOperation(this));
        if (!IsPending && mayOrder && Partition.Settings.Compaction is not null && Partition.Status.CanServe) _replica.Decisions.Submit(new OrderDecision(this));
    }

    /// <summary>More is committed than before.</summary>
    internal void Committed()
    {
        if (ReferenceEquals(_order, _state.Compaction.InForce)) return;
        _order = _state.Compaction.InForce;
        _replica.Post(new AssignOperation(this));
    }

    /// <summary>The next pass; null when there is nothing to do. For the cleaner.</summary>
    internal CompactionPass? BeginPass(KeyMap keys, int keyMapBytes)
    {
        var before = _progress;
        if (_assignment is not var (order, rewritableEnd, generation) || before.Fulfils(order) || Partition.Status.Health != PartitionHealth.Healthy) return null;
        if (_log.Repairer.IsRepairing) return null;
        before = before with { End = Offset.Max(before.End, Offset.Min(_log.SegmentBoundaries[0].BaseOffset, order.End)) };
        keys.Reset(before.End, order.End, keyMapBytes);
        var settings = Partition.Settings;
        var mergeSpanMs = settings is { DeletesOldSegments: true, RetentionMs: >= 0 } ? settings.RetentionMs / RetentionParts : long.MaxValue;
        var sieve = new Sieve(order, before, Partition.AbortedBetween(before.End, order.End), keys) { Undecided = Partition.Status.Undecided ?? [] };
        return new CompactionPass(_log, sieve, rewritableEnd, generation, mergeSpanMs, _replica.DamageFound);
    }

    /// <summary>A pass is durable. For the cleaner.</summary>
    internal void PassEnded(CompactionProgress progress)
    {
        _progress = progress;
        _replica.Post(new AssignOperation(this));
    }

    void IDeferred.Deliver() => _services.Cleaner.Add(this);

    /// <summary>Hands the order to the cleaner once all that it names is durable in closed segments here.</summary>
    private void Assign()
    {
        var progress = _progress;
        if (progress.BeforeCorruption is { } complete && _replica.Repair.Damage is null && _state.Transactions.Undecided.Length == 0) _progress = progress = complete;

        // A skipped segment may hold values of deleted keys, so their tombstones have to wait for it.
        _replica.Cleaned.End = progress.Complete.End;

        // The horizon and not the end: a fetch under way may have read aborted records just before they went.
        Partition.ForgetAborted(progress.Complete.Horizon);
        if (progress.Fulfils(_order) || _replica.Health != PartitionHealth.Healthy || Partition.Status.LastStableOffset < _order.End) return;

        // Each replica has segments of its own, so the order may end within the one that is written to.
        var segments = _log.SegmentBoundaries;
        if (!Array.Exists(segments, segment => segment.HasSnapshot && segment.BaseOffset >= _order.End)) _replica.Roll();
        var rewritableEnd = _log.Rewriter.RewritableEnd(_replica.CommitIndex);
        if (!Array.Exists(segments, segment => segment.FirstIndex <= rewritableEnd && segment.BaseOffset >= _order.End)) return;
        _assignment = new Assignment(_order, rewritableEnd, _log.Generation);
        _replica.Defer(this);
    }

    private CompactionOrder? Decide(long nowMs)
    {
        var (settings, progress) = (Partition.Settings, _progress);
        if (settings.Compaction is not { } compaction || _state.Compaction.HasUncommitted || !progress.Fulfils(_order)) return null;

        // A trim into an open transaction lifts the last stable offset to the log's start.
        var stableEnd = Offset.Min(Partition.Status.LastStableOffset, _state.Producers.FirstOpenOffset ?? _log.EndOffset);
        if (Planner().WantsRoll(_log.EndOffset, settings.SegmentMs)) _replica.Roll();
        var cleanedByAll = CompactionPlanner.WantsMark(_order, progress) ? _replica.Cleaned.ByAll() : Offset.Zero;
        var next = Planner().Next(_order, progress, cleanedByAll);

        // An order that only adds a mark is carried out by nobody who has done the last one, and so must ask for the same.
        if (next is null || progress.Fulfils(next)) return next;
        var remembered = new List<Offset>();
        _state.Producers.ListRememberedOffsets(remembered);
        return next with { Remembered = [.. remembered.Where(offset => offset < next.End).Order()] };

        CompactionPlanner Planner() => new(compaction, _log.SegmentBoundaries, stableEnd, _services.IsClockTrusted ? nowMs : null);
    }

    private sealed record Assignment(CompactionOrder Order, LogIndex RewritableEnd, long Generation);

    private sealed class AssignOperation(PartitionCompaction compaction) : ReplicaOperation
    {
        internal override void Execute(RaftReplica replica) => compaction.Assign();

        internal override void Abandon(RaftReplica replica)
        {
        }
    }

    private sealed class OrderDecision(PartitionCompaction compaction) : ReplicatedCommand
    {
        protected internal override Payload? Decide(long nowMs) => compaction.Decide(nowMs) is { } order ? compaction._services.Payloads.Copy(order.ToBytes()) : null;

        /// <summary>However it ended, the next look decides anew.</summary>
        protected internal override void Completed(CommandOutcome outcome)
        {
        }
    }
}
