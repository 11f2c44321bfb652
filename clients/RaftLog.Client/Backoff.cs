namespace RaftLog.Client;

/// <summary>Exponential backoff: each delay is twice the previous delay, up to a limit. Not thread-safe.</summary>
internal sealed class Backoff(TimeSpan first, TimeSpan max)
{
    private TimeSpan _next = first < max ? first : max;

    /// <summary>Returns the next delay, with jitter so that callers that failed together do not retry together.</summary>
    internal TimeSpan Next()
    {
        var pause = _next * (0.8 + (0.4 * Random.Shared.NextDouble()));
        _next = _next * 2 < max ? _next * 2 : max;
        return pause;
    }
}
