using Prometheus;

namespace RaftLog.Server.Observability;

/// <summary>The clients that use protocol versions which Kafka 4 has removed.</summary>
internal sealed class LegacyClientMetrics(MetricFactory factory)
{
    /// <summary>Limits label cardinality, since clients choose their ids.</summary>
    private const int ClientsMax = 200;

    private readonly HashSet<(string Id, string Host)> _clients = [];
    private readonly Lock _lock = new();
    private readonly Counter _requests = factory.CreateCounter(
        "raftlog_kafka_legacy_requests_total",
        "Requests in protocol versions that Kafka 4 has removed, by client id and address. These clients need network.legacyProtocol. Clients beyond the first 200 count as 'other'.",
        "client_id",
        "host"
    );

    internal void Count(string clientId, string host)
    {
        var client = (Id: LoggedId.Of(clientId), Host: host);
        lock (_lock)
        {
            if (_clients.Count < ClientsMax)
                _clients.Add(client);
            else if (!_clients.Contains(client))
                client = ("other", "other");
        }

        _requests.WithLabels(client.Id, client.Host).Inc();
    }
}
