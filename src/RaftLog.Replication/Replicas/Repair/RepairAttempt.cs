using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Records;
using RaftLog.Storage.Log;
using RaftLog.Storage.Log.Maintenance;

namespace RaftLog.Replication.Replicas.Repair;

/// <summary>
/// One attempt to repair a segment (ADR 0029): scan the segment, check that another replica can supply each corrupt
/// range, close the segment, write a copy with the fetched entries, and swap in the copy. Decisions run on the pump,
/// and disk work runs in short jobs on the I/O workers.
/// </summary>
/// <remarks>
/// Calls <c>ended</c> once, unless the replica stops first: with null after a success, otherwise with the reason.
/// </remarks>
internal sealed class RepairAttempt(
    ReplicatedLog log,
    bool isClosed,
    RepairScheduler scheduler,
    EntryFetcher fetcher,
    IRepairActions actions,
    ILogger logger,
    CorruptSegment segment,
    Action<string?> ended
)
{
    private const int StepBytes = 4 << 20;

    private static readonly TimeSpan RollTimeout = TimeSpan.FromSeconds(30);

    private readonly PartitionLog _log = log.Store;
    private readonly long _generation = log.Store.Generation;
    private LogIndex _first;
    private LogIndex _end;
    private long? _awaitsRollSince;
    private SegmentRepair? _repair;

    // The state at the end of the copy so far. It is replayed only for a discard.
    private ITransactionalState? _copyState;
    private bool _correctsTerms;

    /// <summary>
    /// True if the replica must be reopened after the repair, because it is closed, assumed wrong terms for the
    /// repaired entries, or skipped them in its state machine.
    /// </summary>
    private bool NeedsReopening => isClosed || _correctsTerms || log.Replayer.LacksEntries(_first, _end);

    internal void Start()
    {
        FindBounds();
        if (segment.ScannedIn == _generation)
            Recheck();
        else
            Scan(_first, []);
    }

    internal void Poll()
    {
        if (_awaitsRollSince is not { } since)
            fetcher.CheckTimeout();
        else if (scheduler.Time.GetElapsedTime(since) < RollTimeout)
            CloseSegment();
        else
            Fail("the segment cannot be closed yet");
    }

    /// <summary>Continues the repair if the rolled segment has become durable.</summary>
    internal void RoundEnded()
    {
        if (_awaitsRollSince is not null && IsRewritable())
            CloseSegment();
    }

    private void FindBounds()
    {
        var segments = _log.SegmentBoundaries;
        var at = Math.Max(0, Array.FindLastIndex(segments, each => each.FirstIndex <= segment.Cause.Index));
        (_first, _end) = (
            segments[at].FirstIndex,
            at + 1 < segments.Length ? segments[at + 1].FirstIndex : _log.LastIndex + 1
        );
    }

    /// <summary>Scans the segment again if a read error has passed since the last scan.</summary>
    private void Recheck()
    {
        LogCorruption[] unreadable =
        [
            .. segment.Ranges.Select(static range => range.Corruption).Where(static range => range.IsUnreadable),
        ];
        if (unreadable.Length == 0)
        {
            Probe(0);
            return;
        }

        RunOnIo(
            () => unreadable.Any(range => _log.Repairer.FindIntact(range.Index, range.NextIndex) < range.NextIndex),
            hasPassed =>
            {
                if (hasPassed)
                    Scan(_first, []);
                else
                    Probe(0);
            }
        );
    }

    private void Scan(LogIndex from, List<LogCorruption> found) =>
        RunOnIo(
            () => _log.Repairer.FindCorruption(from, _end, StepBytes, found),
            next =>
            {
                if (next < _end)
                {
                    Scan(next, found);
                    return;
                }

                segment.SetRanges(found);
                log.Replayer.RecordUndecided(found);
                if (found.Count > 0 || segment.MustRewrite)
                {
                    segment.ScannedIn = _generation;
                    Probe(0);
                }
                else if (isClosed)
                {
                    Fail("the segment has no corrupt range that another replica could supply");
                }
                else
                {
                    // The read error was transient.
                    Finish(isRepaired: true);
                }
            }
        );

    /// <summary>
    /// Fetches the start of each range first, to avoid copying a large segment that cannot be repaired.
    /// </summary>
    private void Probe(int position)
    {
        while (
            position < segment.Ranges.Count
            && segment.Ranges[position] is { IsDiscarded: true } or { IsAvailable: true }
        )
            position++;
        if (position < segment.Ranges.Count)
        {
            var range = segment.Ranges[position].Corruption;
            Fetch(range, result =>
            {
                segment.RecordResult(range, result);
                Probe(position + 1);
            });
        }
        else if (
            segment.Ranges.FirstOrDefault(static range => !range.IsDiscarded && !range.IsAvailable) is { } unavailable
        )
        {
            FailFor(unavailable);
        }
        else
        {
            CloseSegment();
        }
    }

    private void CloseSegment()
    {
        if (HasLogChanged())
            return;
        if (!isClosed && !IsRewritable())
        {
            if (log.Health != ReplicaHealth.Healthy)
            {
                Fail("the disk is full");
                return;
            }

            // Swapping in the repaired copy needs a later segment with a snapshot, which recovery never removes.
            _awaitsRollSince ??= scheduler.Time.GetTimestamp();
            if (!Array.Exists(_log.SegmentBoundaries, each => each.HasSnapshot && each.FirstIndex > _first))
                actions.Roll();
            return;
        }

        _awaitsRollSince = null;
        FindBounds();
        var discards = segment.Ranges.Any(static range => range.IsDiscarded);
        RunOnIo(
            () =>
            {
                _repair = _log.Repairer.Begin(_first);
                if (discards && _repair is not null)
                    _copyState = log.Replayer.Follow(_repair, _first);
                return _repair;
            },
            repair =>
            {
                if (repair is null)
                    Fail("there is not enough disk space for a copy of the segment");
                else
                    Continue(repair, () => repair.Step(StepBytes));
            }
        );
    }

    private bool IsRewritable() => _log.Rewriter.RewritableEnd(_log.LastIndex) > _first;

    private void Continue(SegmentRepair repair, Func<RewriteStatus> step) =>
        RunOnIo(step, status => Continue(repair, status));

    private void Continue(SegmentRepair repair, RewriteStatus status)
    {
        if (status == RewriteStatus.Done)
            Swap(repair);
        else if (status != RewriteStatus.More)
            FailFor(status);
        else if (repair.Missing is not { } missing)
            Continue(repair, () => repair.Step(StepBytes));
        else if (segment.RangeAt(missing.Index) is { IsDiscarded: true } range)
            Discard(repair, range.Corruption);
        else
            Fetch(missing, result => Fill(repair, missing, result));
    }

    /// <summary>
    /// Aborts the transactions that are open at the range, because it may have held their markers. Otherwise they would
    /// stay open, or take the outcome of their producers' next transactions.
    /// </summary>
    private void Discard(SegmentRepair repair, LogCorruption range)
    {
        List<TransactionMarker> open = [.. _copyState?.AbortOpenTransactions(timestampMs: 0) ?? []];
        var unwritten = new Queue<TransactionMarker>(open);
        RunOnIo(
            () => repair.Discard(range, _log.Epochs, unwritten),
            status =>
            {
                // A range with room for no marker has held none.
                if (unwritten.Count == open.Count)
                {
                    Continue(repair, status);
                }
                else if (unwritten.Count > 0)
                {
                    Fail(
                        $"offsets {range.Offset} to {range.EndOffset - 1} may have ended any of {open.Count} open transactions, and are too few to abort them all. To remove them, run 'raftlog topic trim --before {range.EndOffset}'"
                    );
                }
                else
                {
                    Log.DiscardAbortsTransactions(
                        logger,
                        log.Name,
                        string.Join(", ", open.Select(static each => each.ProducerId)),
                        range.Offset
                    );
                    log.Replayer.Invalidate(range.Index);
                    Continue(repair, status);
                }
            }
        );
    }

    private void Fill(SegmentRepair repair, LogCorruption missing, FetchResult result)
    {
        _correctsTerms |= result.CorrectsTerms;
        if (result.Block is not { } block)
        {
            FailFor(segment.RecordResult(missing, result));
            return;
        }

        if (log.Replayer.HasForcedAbort(block))
            log.Replayer.Invalidate(missing.Index);
        Continue(repair, () => repair.Fill(block));
    }

    private void Swap(SegmentRepair repair)
    {
        // Stop the replica before swapping in the repaired copy. With its incomplete state, the replica would serve a
        // repaired batch of an aborted transaction as committed. The record of skipped entries, which triggers the
        // state rebuild, must be durable first.
        var skipped = log.Replayer.Skipped;
        if (NeedsReopening)
            Reopen(() => (skipped.Count == 0 || _log.Repairer.States.TrySaveSkipped(skipped)) && TryCommit(repair));
        else
            RunOnIo(() => TryCommit(repair), Finish);
    }

    private void Finish(bool isRepaired)
    {
        if (!isRepaired)
            Fail("the new segment could not replace the old one");
        else if (NeedsReopening)
            Reopen(static () => true);
        else
            ended(null);
    }

    private void Reopen(Func<bool> commit)
    {
        var discarding = segment.Discarding;
        segment.Discarding = null;
        actions.Reopen(commit, discarding);
    }

    private bool TryCommit(SegmentRepair repair)
    {
        try
        {
            if (repair.Commit() != RewriteStatus.Done)
                return false;
            Log.SegmentRepaired(logger, log.Name, segment.Cause.Path);
            return true;
        }
        catch (StorageFailedException e)
        {
            Log.RepairPostponed(logger, log.Name, segment.Cause.Path, e.Message);
            return false;
        }
    }

    private void Fetch(LogCorruption range, Action<FetchResult> then)
    {
        var end = _log.LastIndex + 1;
        RunOnIo(
            () => _log.Repairer.FindIntact(range.NextIndex, end),
            nextIntact =>
            {
                if (!HasLogChanged())
                    fetcher.Start(range, nextIntact, Fetched);
            }
        );

        void Fetched(FetchResult result)
        {
            if (HasLogChanged())
                return;
            if (!result.IsTrimmedElsewhere)
            {
                then(result);
                return;
            }

            actions.RequireRefill(range);
            Fail("the other replicas have deleted the corrupt entries, so the whole log has to be copied");
        }
    }

    /// <summary>Fails the attempt if the log was truncated, reset or trimmed beyond the segment.</summary>
    private bool HasLogChanged()
    {
        if (_log.Generation == _generation && _log.FirstIndex <= _first)
            return false;
        FailFor(RewriteStatus.LogChanged);
        return true;
    }

    private void FailFor(RewriteStatus status) =>
        Fail(
            status == RewriteStatus.NoSpace
                ? "there is not enough disk space for a copy of the segment"
                : "the log changed during the repair"
        );

    private void FailFor(CorruptSegment.Range range)
    {
        var entries = range.Corruption.HidesRecords
            ? $"offsets {range.Corruption.Offset} to {range.Corruption.EndOffset - 1}"
            : $"entry {range.Corruption.Index}";
        Fail(
            range.Status switch
            {
                CorruptRangeStatus.Lost =>
                    $"no other replica has {entries}. All other records are served. To discard the corrupt offsets, run 'raftlog topic discard-corrupt'",
                CorruptRangeStatus.AwaitingReplicas =>
                    $"waiting for broker {string.Join(" or ", range.Awaited)} to send {entries}",
                _ => $"{entries} became corrupt during the repair",
            }
        );
    }

    private void Fail(string reason)
    {
        // If the I/O queue is full, the temporary file is deleted by the next attempt or when the log closes.
        if (_repair is { } repair)
            scheduler.TryRunOnIo(repair.End);
        ended(reason);
    }

    /// <summary>Runs blocking work on an I/O worker, and continues on the pump.</summary>
    private void RunOnIo<T>(Func<T> work, Action<T> then)
    {
        var isQueued = scheduler.TryRunOnIo(() =>
        {
            Action next;
            try
            {
                var result = work();
                next = () => then(result);
            }
#pragma warning disable CA1031 // An attempt that never ends would block every later repair of this replica.
            catch (Exception e)
#pragma warning restore CA1031
            {
                if (e is not (StorageFailedException or LogCorruptException))
                    Log.RepairFailedUnexpectedly(logger, log.Name, e);
                next = () => Fail(e.Message);
            }

            scheduler.Post(next);
        });
        if (!isQueued)
            Fail("the I/O queue is full");
    }
}
