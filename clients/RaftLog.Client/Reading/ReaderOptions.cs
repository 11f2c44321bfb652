namespace RaftLog.Client;

/// <summary>Options for a reader.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed record ReaderOptions<TKey, TValue>
{
    /// <summary>The key deserializer; null for the default deserializer of <typeparamref name="TKey"/>.</summary>
    public IDeserializer<TKey>? KeyDeserializer { get; set; }

    /// <summary>The value deserializer; null for the default deserializer of <typeparamref name="TValue"/>.</summary>
    public IDeserializer<TValue>? ValueDeserializer { get; set; }

    /// <summary>The isolation level for transactional records. Defaults to <c>read_committed</c>.</summary>
    public Isolation Isolation { get; set; }

    /// <summary>
    /// The maximum time that a broker waits for new records (<c>fetch.max.wait.ms</c>). Defaults to 500 milliseconds.
    /// </summary>
    public TimeSpan FetchWaitMax { get; set; } = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// The maximum size of a fetch response (<c>fetch.max.bytes</c>). A larger batch is still returned, alone. Defaults
    /// to 16 MiB.
    /// </summary>
    public int FetchBytesMax { get; set; } = 16 << 20;

    /// <summary>
    /// The maximum bytes per partition in a fetch response (<c>max.partition.fetch.bytes</c>). Defaults to 1 MiB.
    /// </summary>
    public int PartitionBytesMax { get; set; } = 1 << 20;

    /// <exception cref="ArgumentException">An option is invalid.</exception>
    internal void Check()
    {
        if (!Enum.IsDefined(Isolation))
            throw new ArgumentOutOfRangeException(nameof(Isolation), Isolation, "Unknown isolation level.");
        ArgumentOutOfRangeException.ThrowIfLessThan(FetchBytesMax, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(PartitionBytesMax, 1);
        RaftLogClientOptions.CheckPositive(FetchWaitMax, nameof(FetchWaitMax));
    }
}
