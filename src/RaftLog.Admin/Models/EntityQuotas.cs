using System.Text.Json.Serialization;

namespace RaftLog.Admin.Models;

/// <summary>The quotas of one entity.</summary>
/// <param name="Entity">A user, a client id, both, or an IP address.</param>
/// <param name="Values">The limits, keyed by their Kafka names, such as producer_byte_rate.</param>
internal sealed record EntityQuotas(IReadOnlyList<QuotaEntityPart> Entity, IReadOnlyDictionary<string, double> Values);

/// <summary>One component of a quota entity.</summary>
/// <param name="Type">Kafka's entity type: user, client-id or ip.</param>
/// <param name="Name">The name, or null for the default of this type.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record QuotaEntityPart(string Type, string? Name);

/// <summary>An atomic change of one entity's quotas. Quotas that are not named keep their values.</summary>
/// <param name="Entity">A user, a client id, both, or an IP address.</param>
/// <param name="Set">The new limits, keyed by their Kafka names.</param>
/// <param name="Delete">The quotas to remove.</param>
/// <param name="DryRun">True to only validate the request.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record QuotaUpdate(
    IReadOnlyList<QuotaEntityPart> Entity,
    IReadOnlyDictionary<string, double>? Set = null,
    IReadOnlyList<string>? Delete = null,
    bool DryRun = false
);
