namespace RaftLog.Client;

/// <summary>
/// Counts the failures of one operation and adds jitter to its <see cref="ExponentialBackoff"/>. Not thread-safe.
/// </summary>
internal sealed class Backoff(TimeSpan first, TimeSpan max)
{
    private long _failures;

    /// <inheritdoc cref="RaftLogClientOptions.NextRandom"/>
    internal Func<int, int> NextRandom { get; init; } = Random.Shared.Next;

    /// <summary>
    /// Returns the next delay, with jitter so that callers that failed together do not retry together.
    /// </summary>
    internal TimeSpan Next() => ExponentialBackoff.Delay(first, max, ++_failures) * (0.8 + (NextRandom(400) / 1000.0));
}
