namespace RaftLog.Client;

/// <summary>The quotas of one entity.</summary>
public sealed record QuotaListing
{
    /// <summary>The entity that the quotas apply to.</summary>
    public QuotaEntity Entity { get; init; } = new();

    /// <summary>The limits, keyed by Kafka name, such as <c>producer_byte_rate</c>.</summary>
    public IReadOnlyDictionary<string, double> Quotas { get; init; } = new Dictionary<string, double>();
}
