namespace RaftLog.Replication.Partitions;

/// <summary>
/// How long, and how many, idempotent producers the partitions of a broker remember. Altered while the broker runs, by any thread.
/// </summary>
/// <remarks>
/// Brokers may differ in it: who has forgotten a producer takes its next batch at face value, and every replica appends what its leader took.
/// </remarks>
internal sealed class ProducerLimits(long expirationMs)
{
    /// <summary>
    /// Producers that a partition remembers: about 8 MB. One that was silent while so many others wrote is forgotten before its time. Retries come
    /// within minutes, in which hardly so many producers write to the same partition.
    /// </summary>
    internal const int PartitionMax = 50_000;

    /// <summary>Producers remembered by all partitions together; beyond it each new one takes the place of two in its partition.</summary>
    internal const int BrokerMax = 500_000;

    /// <summary>So many are safe in each partition whatever the others remember.</summary>
    internal const int PartitionShare = 1000;

    private long _expirationMs = expirationMs;
    private volatile bool _isCrowded;

    /// <summary>See <see cref="ReplicationOptions.AbortedTransactionsMax"/>.</summary>
    internal int AbortedMax { get; init; } = int.MaxValue;

    /// <summary>How long a producer may be silent (<c>producer.id.expiration.ms</c>).</summary>
    internal long ExpirationMs
    {
        get => Volatile.Read(ref _expirationMs);
        set => Volatile.Write(ref _expirationMs, value);
    }

    /// <summary>True while all partitions together remember more than <see cref="BrokerMax"/>; looked at from time to time.</summary>
    internal bool IsCrowded
    {
        get => _isCrowded;
        set => _isCrowded = value;
    }
}
