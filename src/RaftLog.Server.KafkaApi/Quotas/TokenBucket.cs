namespace RaftLog.Server.KafkaApi.Quotas;

/// <summary>
/// A token bucket that allows a burst of ten seconds' worth, like Kafka's ten one-second samples. Taking tokens never
/// fails: the balance goes negative, and the caller must wait until it recovers. Thread-safe.
/// </summary>
internal sealed class TokenBucket
{
    /// <summary>The bucket's capacity, as time at the quota rate.</summary>
    internal static readonly TimeSpan Window = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private double _tokens = double.PositiveInfinity; // A new bucket is full at any rate.
    private double _secondsToFill;
    private TimeSpan _asOf;

    /// <summary>Takes tokens. Pass 0 to read the balance, or a negative amount to refund.</summary>
    /// <param name="amount">The number of tokens.</param>
    /// <param name="rate">The tokens added per second. May differ between calls.</param>
    /// <param name="now">The time on any monotonic clock.</param>
    /// <returns>The new balance, which may be negative.</returns>
    internal double Take(double amount, double rate, TimeSpan now)
    {
        lock (_lock)
        {
            var capacity = rate * Window.TotalSeconds;
            if (now > _asOf)
                (_tokens, _asOf) = (_tokens + ((now - _asOf).TotalSeconds * rate), now);
            _tokens = Math.Min(Math.Min(_tokens, capacity) - amount, capacity);
            _secondsToFill = (capacity - _tokens) / rate;
            return _tokens;
        }
    }

    /// <summary>True when the bucket is full, so it can be discarded without losing state.</summary>
    internal bool IsFull(TimeSpan now)
    {
        lock (_lock)
            return (now - _asOf).TotalSeconds >= _secondsToFill;
    }
}
