namespace RaftLog.Client.Producing;

/// <summary>A producer's durations, converted to TimeProvider timestamp units for the partition queues.</summary>
/// <param name="Linger">The time that a batch waits for more records.</param>
/// <param name="Delivery">The delivery timeout.</param>
/// <param name="RetryBackoff">The initial retry backoff, which doubles with each failure.</param>
/// <param name="RetryBackoffMax">The maximum retry backoff.</param>
internal readonly record struct ProducerTimeouts(long Linger, long Delivery, long RetryBackoff, long RetryBackoffMax)
{
    internal static ProducerTimeouts Of(ProducerSettings settings, RaftLogClientOptions options)
    {
        var frequency = options.TimeProvider.TimestampFrequency;
        long In(TimeSpan duration) => (long)(duration.TotalSeconds * frequency);
        return new ProducerTimeouts(
            In(settings.Linger),
            In(settings.DeliveryTimeout),
            In(options.RetryBackoff),
            In(options.RetryBackoffMax)
        );
    }
}
