using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Storage.Log;

namespace RaftLog.Replication.Replicas.Repair;

/// <summary>
/// Tracks a replica's corrupt segments and repairs them one at a time (ADR 0029). Repair needs no leader and no ticks,
/// so the group may quiesce. Used only on the pump unless noted.
/// </summary>
internal sealed class RangeRepair(
    RaftNode node,
    ReplicatedLog log,
    ClosedLog closed,
    RepairScheduler scheduler,
    EntryFetcher fetcher,
    IRepairActions actions,
    ILogger logger
)
{
    /// <summary>The backoff after a failed attempt starts at one second, and doubles up to this limit.</summary>
    private const int BackoffSecondsMax = 32;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    private readonly List<CorruptSegment> _segments = [];
    private volatile LogCorruption? _corruption;
    private volatile LogCorruption[] _lost = [];
    private RepairAttempt? _attempt;
    private ITimer? _poll;

    /// <summary>The first unrepaired corruption, or null. Thread-safe.</summary>
    internal LogCorruption? Corruption => _corruption;

    /// <summary>
    /// False if there is nothing to repair, or if an attempt has failed since a new source replica was last added.
    /// </summary>
    internal bool MaySucceed => _segments.Count > 0 && _segments.TrueForAll(static segment => segment.Failures == 0);

    /// <summary>True if rewriting one segment can repair this kind of corruption.</summary>
    internal static bool Handles(LogCorruption corruption) =>
        corruption.Kind is CorruptionKind.BadEntry or CorruptionKind.BadSegmentHeader or CorruptionKind.Missing;

    /// <summary>True if no other replica has the first entry of <paramref name="corruption"/>. Thread-safe.</summary>
    internal bool IsLost(LogCorruption corruption) =>
        Array.Exists(_lost, lost => lost.Index <= corruption.Index && corruption.Index < lost.NextIndex);

    internal void Add(LogCorruption corruption)
    {
        if (_segments.Find(segment => segment.Cause.Path == corruption.Path) is not { } known)
            _segments.Add(new CorruptSegment(corruption));
        else if (known.Add(corruption))
            known.Failures = 0;
        else
            return;
        StartNext();
    }

    /// <summary>
    /// Adds a repair source for a closed replica, and retries immediately if <paramref name="source"/> is new.
    /// </summary>
    internal void AddSource(Member source)
    {
        if (_segments.Count > 0 && fetcher.AddSource(source))
            RetryNow();
    }

    internal void RoundEnded()
    {
        if (_attempt is not null)
            _attempt.RoundEnded();
        else if (_corruption is not null && RemoveDeletedSegments())
            Publish();
    }

    /// <summary>Fails pending discard requests because the replica has stopped.</summary>
    internal void Stopped()
    {
        foreach (var segment in _segments)
            segment.EndDiscarding(isDone: false);
    }

    /// <summary>Lists the known corrupt ranges by offset, and retries their repair. Thread-safe.</summary>
    internal Task<IReadOnlyList<CorruptRange>> DescribeAsync() =>
        RunOnPumpAsync<IReadOnlyList<CorruptRange>>([], respond =>
        {
            respond([
                .. _segments
                    .SelectMany(static segment => segment.Ranges)
                    .OrderBy(static range => range.Corruption.Index)
                    .Select(static range => range.Describe()),
            ]);
            RetryNow();
        });

    /// <summary>Replaces lost ranges with gap entries, and rewrites their segments. Thread-safe.</summary>
    internal Task<DiscardOutcome> DiscardAsync(IReadOnlyList<CorruptRange> ranges) =>
        RunOnPumpAsync(DiscardOutcome.Failed, respond => Discard(ranges, respond));

    private Task<T> RunOnPumpAsync<T>(T whenStopped, Action<Action<T>> action)
    {
        var response = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        scheduler.Post(() => action(result => response.TrySetResult(result)), () => response.TrySetResult(whenStopped));
        return response.Task;
    }

    private void Discard(IReadOnlyList<CorruptRange> requested, Action<DiscardOutcome> respond)
    {
        var matches = _segments
            .SelectMany(static segment => segment.Ranges, static (segment, range) => (Segment: segment, Range: range))
            .Where(each => requested.Any(range => HasOffsetsOf(each.Range, range)))
            .ToList();
        if (
            matches.Count == 0
            || !requested.All(range => matches.Exists(each => HasOffsetsOf(each.Range, range)))
            || matches.Exists(static each => each.Range.Status != CorruptRangeStatus.Lost)
        )
        {
            respond(DiscardOutcome.NotLost);
            return;
        }

        if (!matches.TrueForAll(each => MayDiscard(each.Range.Corruption)))
        {
            respond(DiscardOutcome.HoldsConfiguration);
            return;
        }

        var segments = matches.Select(static each => each.Segment).Distinct().ToList();
        var remaining = segments.Count;
        foreach (var (_, range) in matches)
        {
            range.IsDiscarded = true;
            Log.DiscardingCorruptRange(logger, log.Name, range.Corruption.ToString());
        }

        foreach (var segment in segments)
        {
            segment.Discarding += isDone =>
            {
                if (!isDone)
                    respond(DiscardOutcome.Failed);
                else if (Interlocked.Decrement(ref remaining) == 0)
                    respond(DiscardOutcome.Discarded);
            };
        }

        RetryNow();
    }

    private static bool HasOffsetsOf(CorruptSegment.Range known, CorruptRange range) =>
        known.Corruption.Offset == range.FirstOffset && known.Corruption.EndOffset == range.EndOffset;

    /// <summary>False if the range may hold the current membership entry, which other replicas need.</summary>
    private bool MayDiscard(LogCorruption range) =>
        !closed.IsClosed
        && (
            node.ConfigurationIndex < range.Index
            || node.ConfigurationIndex >= range.NextIndex
            || node.Configuration.AllMembers().Count == 1
        );

    private void RetryNow()
    {
        foreach (var segment in _segments)
            segment.Failures = 0;
        StartNext();
    }

    private void StartNext()
    {
        if (_attempt is null)
        {
            RemoveDeletedSegments();

            // Operator requests go first. The rest go in index order, because repairing a recent segment may reopen the
            // replica.
            var due = _segments
                .Where(IsDue)
                .OrderBy(static segment => segment.Discarding is null)
                .ThenBy(static segment => segment.Cause.Index);
            if (due.FirstOrDefault() is { } next)
            {
                _attempt = new RepairAttempt(log, closed.IsClosed, scheduler, fetcher, actions, logger, next, reason =>
                    Ended(next, reason)
                );
                _attempt.Start();
            }
        }

        Publish();
    }

    private void Publish()
    {
        _corruption = _segments.Count > 0 ? _segments[0].Cause : null;
        _lost =
        [
            .. _segments
                .SelectMany(static segment => segment.Ranges)
                .Where(static range => range.Status == CorruptRangeStatus.Lost)
                .Select(static range => range.Corruption),
        ];
        if (_corruption is not null)
            _poll ??= scheduler.PostAfter(PollInterval, Poll);
    }

    /// <summary>
    /// Checks timeouts and backoffs. Polling ends when the replica stops, because this method is then no longer called.
    /// </summary>
    private void Poll()
    {
        _poll?.Dispose();
        _poll = null;
        _attempt?.Poll();
        StartNext();
    }

    /// <summary>
    /// Forgets the segments that retention, DeleteRecords, a snapshot or a truncation has removed; false if there are
    /// none.
    /// </summary>
    private bool RemoveDeletedSegments()
    {
        var count = _segments.Count;
        for (var i = count - 1; i >= 0; i--)
        {
            if (_segments[i].Cause.Index < log.Store.FirstIndex || _segments[i].Cause.Index > log.Store.LastIndex + 1)
                Remove(_segments[i]);
        }

        return _segments.Count < count;
    }

    private bool IsDue(CorruptSegment segment) =>
        segment.Failures == 0
        || scheduler.Time.GetElapsedTime(segment.FailedAt)
            >= ExponentialBackoff.Delay(
                TimeSpan.FromSeconds(1),
                TimeSpan.FromSeconds(BackoffSecondsMax),
                segment.Failures
            );

    private void Remove(CorruptSegment segment)
    {
        _segments.Remove(segment);
        segment.EndDiscarding(isDone: true);
    }

    private void Ended(CorruptSegment segment, string? failure)
    {
        _attempt = null;
        if (failure is null)
        {
            Remove(segment);
        }
        else
        {
            if (failure != segment.FailureReason || segment.Discarding is not null)
                Log.RepairPostponed(logger, log.Name, segment.Cause.Path, failure);
            (segment.Failures, segment.FailedAt, segment.FailureReason) = (
                segment.Failures + 1,
                scheduler.Time.GetTimestamp(),
                failure
            );
            segment.EndDiscarding(isDone: false);
        }

        StartNext();
    }
}
