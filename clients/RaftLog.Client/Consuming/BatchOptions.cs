namespace RaftLog.Client;

/// <summary>Limits of the batches of <see cref="Consumer{TKey,TValue}.CollectBatchesAsync"/> and <see cref="Consumer{TKey,TValue}.RunBatchesAsync"/>.</summary>
public sealed record BatchOptions
{
    /// <summary>The most records in a batch. A full batch is delivered at once. By default 500.</summary>
    public int MaxRecords { get; set; } = 500;

    /// <summary>
    /// The longest wait for more records, from the first record of a batch. With zero, a batch has only records that are already fetched.
    /// By default one second.
    /// </summary>
    public TimeSpan MaxWait { get; set; } = TimeSpan.FromSeconds(1);

    /// <exception cref="ArgumentException">An option is out of its range.</exception>
    internal void Check()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxRecords, 1);
        if (MaxWait < TimeSpan.Zero || MaxWait.TotalMilliseconds > int.MaxValue)
            throw new ArgumentOutOfRangeException(nameof(MaxWait), MaxWait, "MaxWait must be between zero and 24 days.");
    }
}
