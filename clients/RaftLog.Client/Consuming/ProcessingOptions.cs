namespace RaftLog.Client;

/// <summary>Concurrency options for <see cref="Consumer{TKey,TValue}.RunAsync"/>.</summary>
public sealed record ProcessingOptions
{
    /// <summary>The ordering guarantee. Defaults to per key.</summary>
    public Ordering Ordering { get; set; }

    /// <summary>The maximum number of records processed concurrently. Defaults to 16.</summary>
    public int MaxConcurrency { get; set; } = 16;

    /// <exception cref="ArgumentException">An option is invalid.</exception>
    internal void Check()
    {
        if (!Enum.IsDefined(Ordering))
            throw new ArgumentOutOfRangeException(nameof(Ordering), Ordering, "Unknown Ordering.");
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxConcurrency, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(MaxConcurrency, 10_000);
    }
}
