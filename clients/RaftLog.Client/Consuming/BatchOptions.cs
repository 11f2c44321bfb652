namespace RaftLog.Client;

/// <summary>
/// Limits of the batches of <see cref="Consumer{TKey,TValue}.CollectBatchesAsync"/> and
/// <see cref="Consumer{TKey,TValue}.RunBatchesAsync"/>.
/// </summary>
public sealed record BatchOptions
{
    /// <summary>
    /// The maximum number of records in a batch. A full batch is delivered immediately. Defaults to 500.
    /// </summary>
    public int MaxRecords { get; set; } = 500;

    /// <summary>
    /// The maximum wait for more records after a batch's first record. If zero, a batch contains only records that are
    /// already fetched. Defaults to one second.
    /// </summary>
    public TimeSpan MaxWait { get; set; } = TimeSpan.FromSeconds(1);

    /// <exception cref="ArgumentException">An option is invalid.</exception>
    internal void Check()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxRecords, 1);
        if (MaxWait < TimeSpan.Zero || MaxWait.TotalMilliseconds > int.MaxValue)
            throw new ArgumentOutOfRangeException(
                nameof(MaxWait),
                MaxWait,
                "MaxWait must be between zero and 24 days."
            );
    }
}
