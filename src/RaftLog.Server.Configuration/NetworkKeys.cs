using static RaftLog.Server.Configuration.Keys<RaftLog.Server.Configuration.NetworkOptions>;

namespace RaftLog.Server.Configuration;

/// <summary>The keys of <c>network</c>.</summary>
internal static class NetworkKeys
{
    internal static SectionKey<BrokerOptions, NetworkOptions> Section() =>
        new(
            "network",
            o => o.Network,
            "Limits on client requests and connections.",
            [
                Key(
                    "requestBytesMax",
                    new Size(1 << 10, 1 << 30),
                    o => o.RequestBytesMax,
                    (o, v) => o.RequestBytesMax = (int)v,
                    "The largest request; a larger one closes its connection. The memory budget can lower it."
                ),
                Key(
                    "requestMemoryMax",
                    new Size(1 << 20, 1L << 40),
                    o => o.RequestMemoryMax,
                    (o, v) => o.RequestMemoryMax = v,
                    "Bytes of requests in memory, for the whole broker. Above it the broker stops reading from connections. At least `network.requestBytesMax`."
                ),
                Key(
                    "fetchBytesMax",
                    new Size(1 << 10, 1 << 30),
                    o => o.FetchBytesMax,
                    (o, v) => o.FetchBytesMax = (int)v,
                    "The most record bytes in a fetch response, unless its first batch is larger (Kafka's `fetch.max.bytes`). The client's limits and the memory for unsent responses can lower it."
                ),
                Key(
                    "threads",
                    new Optional<int>(new WholeNumber(1, 256)),
                    o => o.Threads,
                    (o, v) => o.Threads = v,
                    "The socket threads on Linux, rounded up to an even number. Null means one per CPU, from 2 to 64."
                ),
                .. ConnectionKeys(),
                Flag(
                    "legacyProtocol",
                    o => o.LegacyProtocol,
                    (o, v) => o.LegacyProtocol = v,
                    "Serves the protocol versions that Kafka 4 has removed. `raftlog_kafka_legacy_requests_total` names the clients that need them."
                ),
            ]
        );

    private static ConfigKey<NetworkOptions>[] ConnectionKeys() =>
        [
            Key(
                "inFlightRequestsPerConnectionMax",
                new WholeNumber(1, 10_000),
                o => o.InFlightRequestsPerConnectionMax,
                (o, v) => o.InFlightRequestsPerConnectionMax = v,
                "The requests per connection that may await a response."
            ),
            Key(
                "connectionsMax",
                new WholeNumber(1),
                o => o.ConnectionsMax,
                (o, v) => o.ConnectionsMax = v,
                "Open client connections. The broker closes any further one at once. The open file limit and the memory budget can lower it."
            ),
            Key(
                "connectionsPerIpMax",
                new Optional<int>(new WholeNumber(1)),
                o => o.ConnectionsPerIpMax,
                (o, v) => o.ConnectionsPerIpMax = v,
                "Open client connections from one IP address; null for no limit but `network.connectionsMax`."
            ),
            Key(
                "unauthenticatedConnectionsMax",
                new WholeNumber(1),
                o => o.UnauthenticatedConnectionsMax,
                (o, v) => o.UnauthenticatedConnectionsMax = v,
                "Client connections in a TLS handshake or a SASL exchange. A further one closes the oldest. The memory budget can lower it."
            ),
            Key(
                "idleTimeout",
                new Duration(TimeSpan.FromSeconds(1), TimeSpan.FromDays(1)),
                o => o.IdleTimeout,
                (o, v) => o.IdleTimeout = v,
                "How long a connection may be silent before it is closed."
            ),
        ];
}
