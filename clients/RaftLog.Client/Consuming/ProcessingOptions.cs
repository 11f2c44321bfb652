namespace RaftLog.Client;

/// <summary>Concurrency options for <see cref="Consumer{TKey,TValue}.RunAsync"/>.</summary>
public sealed record ProcessingOptions
{
    /// <summary>The ordering guarantee. Defaults to per key.</summary>
    public Ordering Ordering { get; set; }

    /// <summary>
    /// The maximum number of records processed concurrently. With 1, each partition is processed in order, whatever
    /// <see cref="Ordering"/> is. Defaults to 16.
    /// </summary>
    public int MaxConcurrency { get; set; } = 16;

    /// <summary>
    /// How long an orderly stop or a revocation keeps starting the queued records that lie before a started record.
    /// Without them, the partition's next owner repeats the later records. Defaults to 5 seconds, which leaves time
    /// to commit before Docker kills a container.
    /// </summary>
    public TimeSpan DrainTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <exception cref="ArgumentException">An option is invalid.</exception>
    internal void Check()
    {
        if (!Enum.IsDefined(Ordering))
            throw new ArgumentOutOfRangeException(nameof(Ordering), Ordering, "Unknown Ordering.");
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxConcurrency, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(MaxConcurrency, 10_000);
        RaftLogClientOptions.CheckPositive(DrainTimeout, nameof(DrainTimeout));
    }
}
