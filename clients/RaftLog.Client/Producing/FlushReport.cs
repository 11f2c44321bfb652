using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;

namespace RaftLog.Client.Producing;

/// <summary>Counts the failures of enqueued records, and decides which flushes report them. Thread-safe.</summary>
/// <remarks>
/// A caller identifies itself with a flush scope, or with the token of a <see cref="HandlerAttempt"/>. A flush never
/// takes a failure away from the other flushes.
/// <list type="bullet">
/// <item>
/// The flush of an identified caller reports all failures of that caller. It also reports, as unattributed, a failure
/// since the caller began whose record the caller may have enqueued under another identity or under none.
/// </item>
/// <item>
/// Any other flush reports the failures that no identified caller has reported as its own. It repeats them until the
/// retention has passed since a new failure was last reported.
/// </item>
/// </list>
/// </remarks>
internal sealed class FlushReport(TimeSpan retention, TimeProvider time, ILogger log)
{
    /// <summary>Bounds the memory for scopes that are never flushed.</summary>
    private const int UnflushedScopesMax = 1024;

    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();

    /// <summary>The failures of records whose caller is not identified.</summary>
    private readonly FlushScope _shared = new();

    /// <summary>The failures that the flush of an unidentified caller reports.</summary>
    private readonly FlushScope _all = new();

    /// <summary>The failures in all of <see cref="_attemptScopes"/>.</summary>
    private readonly FlushScope _allAttempts = new();
    private readonly ConditionalWeakTable<HandlerAttempt, FlushScope> _attemptScopes = [];

    /// <summary>The failures of other scopes that no flush has reported.</summary>
    private readonly Dictionary<FlushScope, (int Records, RaftLogException First)> _unflushed = [];
    private long _reportedAt;
    private long _forgotten;
    private long? _loggedAt;

    /// <summary>Returns the scope of a record that is enqueued on the shared producer with the given token.</summary>
    internal FlushScope ScopeOf(CancellationToken ct) =>
        HandlerAttempt.Of(ct) is { } attempt
            ? _attemptScopes.GetValue(attempt, static _ => new() { IsOfAttempt = true })
            : _shared;

    /// <summary>Notes the failure of a batch's enqueued records.</summary>
    internal void RecordFailure(ProducerBatch batch, RaftLogException failure)
    {
        lock (_gate)
        {
            foreach (var (scope, records) in batch.CountByScope())
            {
                Log(failure);
                scope.Add(records, failure);
                if (scope.IsOfAttempt)
                    _allAttempts.Add(records, failure);
                if (scope == _shared)
                    _all.Add(records, failure);
                else if (!_unflushed.TryAdd(scope, (records, failure)))
                    _unflushed[scope] = (_unflushed[scope].Records + records, _unflushed[scope].First);
            }

            if (_unflushed.Count > UnflushedScopesMax)
                AdoptUnflushed();
        }
    }

    /// <summary>Waits, and reports the failures of a scope or, if it is null, of the shared producer.</summary>
    /// <exception cref="RaftLogException">A record could not be delivered.</exception>
    internal async Task FlushAsync(
        FlushScope? scope,
        Func<CancellationToken, Task> waitForResults,
        CancellationToken ct
    )
    {
        var attempt = HandlerAttempt.Of(ct);
        long forgotten,
            reported;
        lock (_gate)
        {
            if (retention != Timeout.InfiniteTimeSpan && time.GetElapsedTime(_reportedAt) >= retention)
                _forgotten = _all.Reported;
            (forgotten, reported) = (_forgotten, _all.Reported);
        }

        await waitForResults(ct).ConfigureAwait(false);
        lock (_gate)
        {
            var failure = scope is null && attempt is null ? ReportAll(forgotten, reported) : Report(scope, attempt);
            if (failure is not null)
                throw failure;
        }
    }

    /// <summary>Describes the failures that no flush has reported; null if there are none.</summary>
    internal (long Records, string Message)? FindUnreported()
    {
        lock (_gate)
        {
            AdoptUnflushed();
            return _all is { Example: { } example } && _all.Failed > _all.Reported
                ? (_all.Failed - _all.Reported, example.Message)
                : null;
        }
    }

    private static RaftLogException Describe(RaftLogException example, long records) =>
        records > 1
            ? example.WithDetail(
                $"That is the first of {records} records that were not delivered. To identify them, await the Delivery of each."
            )
            : example.Copy();

    private void Log(RaftLogException failure)
    {
        if (_loggedAt is { } last && time.GetElapsedTime(last) < LogInterval)
            return;
        _loggedAt = time.GetTimestamp();

        // The caller holds a partition's lock, and a log provider may use the producer.
        _ = Task.Run(() => ProducerLog.DeliveryFailed(log, failure.Message));
    }

    private void AdoptUnflushed()
    {
        foreach (var (records, first) in _unflushed.Values)
            _all.Add(records, first);
        _unflushed.Clear();
    }

    private RaftLogException? Report(FlushScope? scope, HandlerAttempt? attempt)
    {
        var ofAttempt = attempt is not null && _attemptScopes.TryGetValue(attempt, out var found) ? found : null;
        return ReportOwn(scope)
            ?? ReportOwn(ofAttempt)
            ?? FindUnattributed(scope, attempt)
                ?.AsUnattributed(
                    "The record may be another caller's. Enqueue and flush through one CreateFlushScope, or pass the handler's cancellation token to both calls."
                );
    }

    private RaftLogException? ReportOwn(FlushScope? scope)
    {
        if (scope?.Example is not { } own)
            return null;
        _unflushed.Remove(scope);
        return Describe(own, scope.Failed);
    }

    /// <summary>Finds a failure that is not known to be the caller's, but cannot be ruled out.</summary>
    private RaftLogException? FindUnattributed(FlushScope? scope, HandlerAttempt? attempt)
    {
        var begunAt = Math.Min(scope?.BegunAt ?? long.MaxValue, attempt?.BegunAt ?? long.MaxValue);
        if (scope is not null)
            return _shared.FailureAfter(begunAt) ?? (attempt is null ? _allAttempts.FailureAfter(begunAt) : null);
        var failure = _all.FailureAfter(begunAt);
        foreach (var other in _unflushed.Keys)
            failure ??= other.IsOfAttempt ? null : other.FailureAfter(begunAt);
        return failure;
    }

    /// <param name="forgotten">The number of failures that had expired when the flush began.</param>
    /// <param name="reported">The number of failures that had been reported when the flush began.</param>
    private RaftLogException? ReportAll(long forgotten, long reported)
    {
        AdoptUnflushed();
        if (_all.Example is not { } example || _all.Failed == forgotten)
            return null;
        if (_all.Failed == reported)
            return example.AsUnattributed(
                "An earlier flush has reported this failure, so the record may be another caller's. To flush only your own records, use CreateFlushScope. See also FlushFailureRetention."
            );
        if (_all.Failed > _all.Reported)
            _reportedAt = time.GetTimestamp();
        _all.MarkReported();
        return Describe(example, _all.Failed - reported);
    }
}
