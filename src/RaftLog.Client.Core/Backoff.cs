namespace RaftLog.Client;

/// <summary>
/// Counts the failures of one operation and adds jitter to its <see cref="ExponentialBackoff"/>. Not thread-safe.
/// </summary>
internal sealed class Backoff(TimeSpan first, TimeSpan max)
{
    private long _failures;

    /// <summary>
    /// Returns the next delay, with jitter so that callers that failed together do not retry together.
    /// </summary>
    internal TimeSpan Next() =>
        ExponentialBackoff.Delay(first, max, ++_failures) * (0.8 + (0.4 * Random.Shared.NextDouble()));
}
