namespace RaftLog.Client;

/// <summary>The quotas of one entity.</summary>
public sealed record QuotaListing
{
    /// <summary>Whose.</summary>
    public QuotaEntity Entity { get; init; } = new();

    /// <summary>The bounds by Kafka's names: <c>producer_byte_rate</c>.</summary>
    public IReadOnlyDictionary<string, double> Quotas { get; init; } = new Dictionary<string, double>();
}
