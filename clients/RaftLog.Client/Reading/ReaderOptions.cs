namespace RaftLog.Client;

/// <summary>How a reader reads.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed record ReaderOptions<TKey, TValue>
{
    /// <summary>Reads the keys; null for the default format of <typeparamref name="TKey"/>.</summary>
    public IDeserializer<TKey>? KeyDeserializer { get; set; }

    /// <summary>Reads the values; null for the default format of <typeparamref name="TValue"/>.</summary>
    public IDeserializer<TValue>? ValueDeserializer { get; set; }

    /// <summary>Which records of transactions are read. By default those that are committed.</summary>
    public Isolation Isolation { get; set; }

    /// <summary>How long a broker waits for new records before it answers without any. By default 500 milliseconds.</summary>
    public TimeSpan FetchWaitMax { get; set; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Bytes of one answer. A batch that is larger comes all the same, alone. By default 16 MiB.</summary>
    public int FetchBytesMax { get; set; } = 16 << 20;

    /// <summary>Bytes of one partition in an answer. By default 1 MiB.</summary>
    public int PartitionBytesMax { get; set; } = 1 << 20;

    /// <exception cref="ArgumentException">An option is out of its range.</exception>
    internal void Check()
    {
        if (!Enum.IsDefined(Isolation)) throw new ArgumentOutOfRangeException(nameof(Isolation), Isolation, "There is no such isolation.");
        ArgumentOutOfRangeException.ThrowIfLessThan(FetchBytesMax, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(PartitionBytesMax, 1);
        RaftLogClientOptions.CheckPositive(FetchWaitMax, nameof(FetchWaitMax));
    }
}
