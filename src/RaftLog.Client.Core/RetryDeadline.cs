namespace RaftLog.Client;

/// <summary>
/// The retry deadline and exponential backoff of one call. Create it when the call starts. Not thread-safe.
/// </summary>
/// <param name="operation">The operation, worded to precede "failed", such as <c>Creating topic orders</c>.</param>
/// <param name="limit">The time until the deadline.</param>
/// <param name="options">The clock and the backoff settings.</param>
internal sealed class RetryDeadline(string operation, TimeSpan limit, RaftLogClientOptions options)
{
    /// <summary>A timer can fire almost this early, so a shorter remainder counts as expired.</summary>
    private static readonly TimeSpan TimeoutMin = TimeSpan.FromMilliseconds(5);

    private readonly long _start = options.TimeProvider.GetTimestamp();
    private readonly Backoff _backoff = new(options.RetryBackoff, options.RetryBackoffMax)
    {
        NextRandom = options.NextRandom,
    };
    private (Problem Problem, TimeSpan At)? _previous;

    internal TimeSpan Elapsed => options.TimeProvider.GetElapsedTime(_start);

    /// <summary>False when there is no time for another request.</summary>
    internal bool HasTime => limit - Elapsed > TimeoutMin;

    /// <summary>Caps a request timeout at the remaining time.</summary>
    internal TimeSpan Limit(TimeSpan timeout)
    {
        var left = limit - Elapsed;
        if (left > timeout)
            return timeout;
        return left > TimeoutMin ? left : TimeoutMin;
    }

    internal RaftLogException Failure(Problem problem) => new(operation, problem, Elapsed);

    /// <summary>Waits before the next attempt.</summary>
    /// <exception cref="RaftLogException">
    /// The deadline allows no further attempt, or the error is permanent.
    /// </exception>
    internal async Task BackOffAsync(Problem problem, CancellationToken ct)
    {
        var backoff = _backoff.Next();
        if (problem.Remedy is not null || Elapsed + backoff > limit)
            throw Failure(CauseOf(problem));
        _previous = (problem, Elapsed);
        await Task.Delay(backoff, options.TimeProvider, ct).ConfigureAwait(false);
    }

    /// <summary>
    /// A last attempt that the deadline cut short proves nothing about its broker, so the error before it is reported.
    /// </summary>
    private Problem CauseOf(Problem last) =>
        last is { Code: ErrorCode.RequestTimedOut or ErrorCode.NetworkException, Remedy: null }
        && !HasTime
        && _previous is var (previous, at)
        && at > limit / 2
            ? previous
            : last;
}
