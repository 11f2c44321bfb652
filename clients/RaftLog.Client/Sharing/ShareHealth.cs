using Microsoft.Extensions.Logging;
using RaftLog.Client.Processing;

namespace RaftLog.Client.Sharing;

/// <summary>
/// Reports the failed requests of a share consumer, which retries all of them. A permanent error ends the reading. A
/// hosted handler keeps reading instead, and its monitor gets permanent errors and long outages. Thread-safe.
/// </summary>
internal sealed class ShareHealth(RaftLogClientOptions options, string group, ILogger log, IProcessingMonitor? monitor)
{
    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();

    /// <summary>The timestamps of the first and the last failure of each source since its last success.</summary>
    private readonly Dictionary<object, (long First, long Last)> _failing = [];
    private long? _warnedAt;

    internal bool IsMonitored => monitor is not null;

    private TimeProvider Time => options.TimeProvider;

    internal RaftLogException FailureOf(Problem problem, TimeSpan elapsed = default) =>
        new($"Consuming in share group {group}", problem, elapsed);

    /// <param name="source">Identifies the requests that failed: the heartbeats, or the fetches from a broker.</param>
    /// <param name="problem">The error.</param>
    /// <returns>The exception that ends the reading; null to continue.</returns>
    internal RaftLogException? Report(object source, Problem problem)
    {
        if (!problem.MayBeTransient && monitor is null)
            return FailureOf(problem);
        lock (_gate)
        {
            var now = Time.GetTimestamp();
            var first = _failing.TryGetValue(source, out var known) && IsRecent(known.Last) ? known.First : now;
            _failing[source] = (first, now);
            var elapsed = Time.GetElapsedTime(first, now);
            if (!problem.MayBeTransient || elapsed >= options.CallTimeout)
                monitor?.SetConsumeFailure(FailureOf(problem, elapsed).Message);
            if (
                problem.Code == ErrorCode.CoordinatorLoadInProgress
                || (_warnedAt is { } warnedAt && Time.GetElapsedTime(warnedAt, now) < WarningInterval)
            )
                return null;
            _warnedAt = now;
        }

        ShareLog.RequestFailed(log, group, problem.Description);
        return null;
    }

    /// <summary>Notes that a source's request has succeeded.</summary>
    internal void Clear(object source)
    {
        lock (_gate)
        {
            if (_failing.Remove(source) && !_failing.Values.Any(failing => IsRecent(failing.Last)))
                monitor?.ClearConsumeFailure();
        }
    }

    /// <summary>A source that has not failed for this long is not in use, such as a former leader.</summary>
    private bool IsRecent(long failedAt) =>
        Time.GetElapsedTime(failedAt) < options.CallTimeout + options.RequestTimeout + options.RetryBackoffMax;
}
