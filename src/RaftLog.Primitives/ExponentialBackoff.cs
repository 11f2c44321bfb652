namespace RaftLog.Primitives;

/// <summary>
/// Computes retry delays that double up to a limit. Deterministic: a caller that needs jitter adds it.
/// </summary>
public static class ExponentialBackoff
{
    /// <summary>Returns the delay before the next attempt.</summary>
    /// <param name="first">The delay after the first failure.</param>
    /// <param name="max">The limit, which also applies to the first delay.</param>
    /// <param name="failures">The number of consecutive failures, starting at 1.</param>
    public static TimeSpan Delay(TimeSpan first, TimeSpan max, long failures)
    {
        var doublings = (int)Math.Clamp(failures - 1, 0, 63);
        return first.Ticks > max.Ticks >> doublings ? max : TimeSpan.FromTicks(first.Ticks << doublings);
    }
}
