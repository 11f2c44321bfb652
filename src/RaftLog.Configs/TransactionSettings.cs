namespace RaftLog.Configs;

/// <summary>The broker configs that a transaction coordinator uses, with Kafka's defaults.</summary>
public sealed record TransactionSettings
{
    /// <summary><c>transaction.max.timeout.ms</c></summary>
    public int TimeoutMsMax { get; init; } = 900_000;

    /// <summary><c>transactional.id.expiration.ms</c></summary>
    public int IdExpirationMs { get; init; } = 604_800_000;

    /// <summary><c>transaction.remove.expired.transaction.cleanup.interval.ms</c></summary>
    public int ExpiryCheckMs { get; init; } = 3_600_000;
}
