using RaftLog.Coordination.Metadata;

namespace RaftLog.Server.KafkaApi.Quotas;

/// <summary>The configured rates of one quota, by user and client id. Immutable.</summary>
internal sealed class ClientRates
{
    private readonly Dictionary<(QuotaName? User, QuotaName? ClientId), double> _rates = [];

    internal ClientRates(IEnumerable<KeyValuePair<QuotaEntity, double>> rates)
    {
        foreach (var (entity, rate) in rates)
            _rates[(entity.User, entity.ClientId)] = rate;
    }

    /// <summary>
    /// Returns the quota of the most specific matching entity. The user takes precedence over the client id, and an
    /// exact name over the default.
    /// </summary>
    internal QuotaShare? Find(string user, string clientId)
    {
        ReadOnlySpan<QuotaName?> users = [new QuotaName(user), QuotaName.Default, null];
        ReadOnlySpan<QuotaName?> clientIds = [new QuotaName(clientId), QuotaName.Default, null];
        foreach (var asUser in users)
        {
            foreach (var asClientId in clientIds)
            {
                if (!_rates.TryGetValue((asUser, asClientId), out var rate))
                    continue;

                // A default quota applies to each user or client id separately; it is not shared.
                return new QuotaShare(rate, asUser is null ? null : user, asClientId is null ? null : clientId);
            }
        }

        return null;
    }
}
