namespace RaftLog.Replication.Producers;

/// <summary>
/// Broker-wide age and count limits for idempotent producer state. Any thread may change them at run time.
/// </summary>
/// <remarks>
/// Limits may differ between brokers: a leader accepts any sequence from an evicted producer, and followers append
/// whatever the leader accepted.
/// </remarks>
internal sealed class ProducerLimits(long expirationMs)
{
    /// <summary>
    /// The maximum number of producers per partition (about 8 MB). Beyond it, the least recently active producer is
    /// evicted early. Retries arrive within minutes, and this many producers are unlikely to write to one partition in
    /// that time.
    /// </summary>
    internal const int PartitionMax = 50_000;

    /// <summary>
    /// The soft limit on producers across all partitions. Above it, each new producer evicts two older producers from
    /// its partition.
    /// </summary>
    internal const int BrokerMax = 500_000;

    /// <summary>The number of producers that each partition may keep regardless of the broker-wide limit.</summary>
    internal const int PartitionShare = 1000;

    private long _expirationMs = expirationMs;
    private volatile bool _isOverBrokerLimit;

    /// <summary>See <see cref="ReplicationOptions.AbortedTransactionsMax"/>.</summary>
    internal int AbortedMax { get; init; } = int.MaxValue;

    /// <summary>The idle time after which a producer expires (<c>producer.id.expiration.ms</c>).</summary>
    internal long ExpirationMs
    {
        get => Volatile.Read(ref _expirationMs);
        set => Volatile.Write(ref _expirationMs, value);
    }

    /// <summary>
    /// True while the total number of producers exceeds <see cref="BrokerMax"/>. Updated periodically.
    /// </summary>
    internal bool IsOverBrokerLimit
    {
        get => _isOverBrokerLimit;
        set => _isOverBrokerLimit = value;
    }
}
