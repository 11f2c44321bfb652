namespace RaftLog.Server.Configuration;

/// <summary>The <c>network</c> section: limits on client connections and requests.</summary>
public sealed class NetworkOptions
{
    /// <summary>The largest request in bytes, without its length prefix. A larger one closes the connection.</summary>
    public int RequestBytesMax { get; set; } = 100 << 20;

    /// <summary>
    /// The broker-wide limit in bytes for requests being read or processed. Above it, the broker stops reading from
    /// sockets.
    /// </summary>
    public long RequestMemoryMax { get; set; } = 256L << 20;

    /// <summary>
    /// The most record bytes in a fetch response, unless its first batch is larger. The client's limits and the memory
    /// for responses can lower it.
    /// </summary>
    public int FetchBytesMax { get; set; } = 55 << 20;

    /// <summary>The number of socket threads on Linux. If null, it follows the number of CPUs.</summary>
    public int? Threads { get; set; }

    /// <summary>The maximum number of requests per connection that have been read but not yet responded to.</summary>
    public int InFlightRequestsPerConnectionMax { get; set; } = 100;

    /// <summary>The broker-wide limit on client connections. Excess connections are closed immediately.</summary>
    public int ConnectionsMax { get; set; } = 10_000;

    /// <summary>
    /// The limit on client connections per IP address. If null, only <see cref="ConnectionsMax"/> applies.
    /// </summary>
    public int? ConnectionsPerIpMax { get; set; }

    /// <summary>
    /// The limit on connections in a TLS handshake or SASL exchange. When the limit is exceeded, the oldest of these
    /// connections is closed.
    /// </summary>
    public int UnauthenticatedConnectionsMax { get; set; } = 1024;

    /// <summary>The time after which an idle connection is closed.</summary>
    public TimeSpan IdleTimeout { get; set; } = TimeSpan.FromMinutes(10);

    /// <summary>True to serve the protocol versions that Kafka 3.9 serves and Kafka 4 has removed.</summary>
    public bool LegacyProtocol { get; set; } = true;
}
