using System.Collections.Immutable;
using System.Net;
using RaftLog.Coordination.Metadata;
using RaftLog.Server.Security;

namespace RaftLog.Server.KafkaApi.Quotas;

/// <summary>The quotas in the metadata, indexed for per-request lookups. Immutable.</summary>
internal sealed class QuotaTable
{
    private readonly ClientRates?[] _rates;
    private readonly Dictionary<IPAddress, double> _addresses = [];
    private readonly double? _anyAddress;

    private QuotaTable(ImmutableSortedDictionary<QuotaEntity, ImmutableSortedDictionary<string, double>> quotas)
    {
        _rates = [.. ClientQuotaNames.All.Select(RatesOf)];
        foreach (var (entity, rate) in Of(ClientQuota.Connections.Name()))
        {
            if (entity.Address?.Value is not { } name)
                _anyAddress = rate;
            else if (IPAddress.TryParse(name, out var address))
                _addresses[ClientIdentity.NormalizeAddress(address)] = rate;
        }

        ClientRates? RatesOf(string name)
        {
            var rates = Of(name);
            return rates.Count == 0 ? null : new ClientRates(rates);
        }

        List<KeyValuePair<QuotaEntity, double>> Of(string name) =>
            [
                .. quotas
                    .Where(row => row.Value.ContainsKey(name))
                    .Select(row => KeyValuePair.Create(row.Key, row.Value[name])),
            ];
    }

    /// <summary>Builds the table; returns null if there are no quotas.</summary>
    internal static QuotaTable? Of(
        ImmutableSortedDictionary<QuotaEntity, ImmutableSortedDictionary<string, double>> quotas
    ) => quotas.IsEmpty ? null : new QuotaTable(quotas);

    /// <summary>Returns the quota that applies to a user and client id, or null.</summary>
    internal QuotaShare? Find(ClientQuota quota, string user, string clientId) =>
        _rates[(int)quota]?.Find(user, clientId);

    /// <summary>Returns an address's limit on new connections per second; null for unlimited.</summary>
    internal double? Find(IPAddress address) => _addresses.TryGetValue(address, out var rate) ? rate : _anyAddress;
}
