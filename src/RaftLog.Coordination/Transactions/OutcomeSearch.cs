using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;

namespace RaftLog.Coordination.Transactions;

/// <summary>
/// Finds, in a coordinator's log, the decisions whose markers some surviving logs lack (ADR 0048). The current state is
/// not enough, because a survivor can be several transactions behind. Not thread-safe.
/// </summary>
public sealed class OutcomeSearch(IEnumerable<SurvivingLog> logs, Term coordinatorEpoch)
{
    /// <summary>The tolerated difference between the clocks of a coordinator and a partition's leader.</summary>
    private const long ClockSkewMsMax = 5000;

    private readonly Dictionary<TopicPartition, Target> _targets = logs.ToDictionary(
        static log => log.Name,
        static log => new Target(log)
    );
    private readonly List<MissingMarker> _found = [];
    private readonly Dictionary<string, StoredTransaction> _undecided = new(StringComparer.Ordinal);
    private long _completeSinceMs = long.MinValue;

    /// <summary>The time before which compaction may have removed decisions, in Unix ms.</summary>
    public long CompleteSinceMs => _completeSinceMs;

    /// <summary>Examines the next record.</summary>
    /// <param name="record">A committed record.</param>
    /// <param name="followsGap">True if compaction or corruption has removed the record before it.</param>
    public void Add(in TransactionRecord record, bool followsGap)
    {
        if (followsGap || _completeSinceMs == long.MaxValue)
            _completeSinceMs = record.Stored?.UpdatedMs ?? long.MaxValue;
        var (id, stored) = record;
        _undecided.Remove(id);
        if (stored is { IsCompleting: true })
            Examine(id, stored);
        else if (stored is { IsOpen: true })
            _undecided.Add(id, stored);
    }

    /// <summary>
    /// Returns the outcomes of the open transactions, and each id's first commit that a log lacks entirely. An
    /// undecided transaction counts as aborted, because it cannot commit on the next branch.
    /// </summary>
    public IReadOnlyList<MissingMarker> Finish()
    {
        foreach (var (id, ongoing) in _undecided)
            Examine(id, TransactionRules.Fence(ongoing));
        return _found;
    }

    /// <summary>
    /// A producer's transactions follow each other, and each leaves a marker. So the first decision that passes this
    /// test is that of the open transaction. In protocol v1 many share an epoch. Their timestamps increase, and the
    /// append time excludes those whose markers the partition has forgotten.
    /// </summary>
    private static bool MayEnd(StoredTransaction decided, UnmarkedTransaction open) =>
        decided.BumpedEpoch
            ? decided.Producer.Epoch == open.ProducerEpoch + 1
            : decided.Producer.Epoch == open.ProducerEpoch && decided.UpdatedMs > DecidedAfterMs(open);

    private static long DecidedAfterMs(UnmarkedTransaction open) =>
        Math.Max(open.PreviousMarkerMs ?? long.MinValue, open.LastAppendMs - ClockSkewMsMax);

    private void Examine(string id, StoredTransaction decided)
    {
        foreach (var name in decided.Partitions)
        {
            if (_targets.TryGetValue(name, out var target))
                Examine(id, decided, target);
        }
    }

    private void Examine(string id, StoredTransaction decided, Target target)
    {
        var marker = new MissingMarker(
            target.Log.Topic,
            target.Log.Partition,
            id,
            decided.MarkerOf(coordinatorEpoch),
            FirstOffset: null
        );
        if (target.Open.GetValueOrDefault(decided.Producer.Id) is { } open && MayEnd(decided, open))
        {
            target.Open.Remove(open.ProducerId);
            if (IsFirst(decided, open))
            {
                _found.Add(marker with { FirstOffset = open.FirstOffset });
                return;
            }
        }

        if (decided.IsCommitted && decided.UpdatedMs > target.Log.CompleteMs && target.Reported.Add(id))
            _found.Add(marker);
    }

    /// <summary>False if the open transaction's own decision may be in a gap before this one.</summary>
    private bool IsFirst(StoredTransaction decided, UnmarkedTransaction open) =>
        decided is { BumpedEpoch: true, IsCommitted: true }
        || _completeSinceMs <= DecidedAfterMs(open)
        || decided.StartedMs <= open.LastAppendMs;

    private sealed class Target(SurvivingLog log)
    {
        internal SurvivingLog Log { get; } = log;

        /// <summary>The transactions that still need a decision, by producer id.</summary>
        internal Dictionary<long, UnmarkedTransaction> Open { get; } =
            log.Open.ToDictionary(static each => each.ProducerId);

        internal HashSet<string> Reported { get; } = new(StringComparer.Ordinal);
    }
}
