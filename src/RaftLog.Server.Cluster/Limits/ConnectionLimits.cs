namespace RaftLog.Server.Cluster.Limits;

/// <summary>
/// Per-connection and broker-wide resource limits. Every queue in the connection layer is bounded here.
/// </summary>
internal sealed record ConnectionLimits
{
    /// <summary>
    /// The largest request in bytes, without its length prefix (<c>socket.request.max.bytes</c>). A larger one closes
    /// the connection.
    /// </summary>
    public int RequestBytesMax { get; init; } = 100 << 20;

    /// <summary>
    /// The broker-wide limit on bytes of requests being read or processed. Above it, sockets are not read.
    /// </summary>
    public long RequestMemoryBytesMax { get; init; } = 256L << 20;

    public int InFlightRequestsMax { get; init; } = 100;

    /// <summary>
    /// The limit on one connection's unsent response bytes; a single response may exceed it. Above it, the connection
    /// is not read, so a client that never reads cannot fill the broker's memory with responses.
    /// </summary>
    public long UnsentBytesMax { get; init; } = 4L << 20;

    /// <summary>
    /// The broker-wide soft limit on unsent response bytes. Above it, fetches are capped at 64 KiB. Consumers often
    /// fetch again before reading the previous response.
    /// </summary>
    public long UnsentBytesTotalMax { get; init; } = 256L << 20;

    /// <summary>
    /// The broker-wide hard limit on unsent response bytes. Above it, memory is <c>MemoryPressure.Exhausted</c>.
    /// </summary>
    public long UnsentBytesHardMax { get; init; } = 512L << 20;

    /// <summary>See <see cref="Net.SocketBuffers.SendBytesMax"/>.</summary>
    public int SendBytesMax { get; init; } = new Net.SocketBuffers().SendBytesMax;

    public int ConnectionsMax { get; init; } = 10_000;

    /// <summary>
    /// The maximum number of client connections per IP address. If null, only <see cref="ConnectionsMax"/> applies.
    /// </summary>
    public int? ConnectionsPerIpMax { get; init; }

    /// <summary>
    /// The idle time, with nothing in flight, after which a connection is closed (<c>connections.max.idle.ms</c>). The
    /// same timeout applies before the first request, because connection pools and health checks connect long before
    /// they send anything.
    /// </summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>
    /// The TLS handshake timeout, measured from connect. Long enough for many clients reconnecting at once.
    /// </summary>
    public TimeSpan HandshakeTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The longest pause within a frame. From its first byte to its last, a frame may take this time, plus one second
    /// for each <see cref="FrameBytesPerSecondMin"/> bytes of its length.
    /// </summary>
    public TimeSpan FrameTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The slowest rate at which a client may send a large request or, while memory is exhausted, read a response.
    /// </summary>
    public int FrameBytesPerSecondMin { get; init; } = 64 << 10;

    /// <summary>
    /// The time that a client may leave a response unread. Matches the idle timeout, because a healthy consumer may
    /// process records for minutes without reading.
    /// </summary>
    public TimeSpan UnreadResponseTimeout { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>
    /// The time allowed for SASL authentication, so that unauthenticated connections do not stay open.
    /// </summary>
    public TimeSpan AuthenticationTimeout { get; init; } = TimeSpan.FromSeconds(30);

    public int UnauthenticatedRequestBytesMax { get; init; } = 64 << 10;

    /// <summary>The maximum number of requests before authentication. A client needs at most five.</summary>
    public int UnauthenticatedRequestsMax { get; init; } = 16;

    /// <summary>
    /// The maximum number of connections in a TLS handshake or SASL exchange. Their requests do not count against
    /// <see cref="RequestMemoryBytesMax"/>.
    /// </summary>
    public int UnauthenticatedConnectionsMax { get; init; } = 1024;

    /// <summary>The interval between timeout checks.</summary>
    public TimeSpan SweepInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The maximum number of elements in a request, as counted by <see cref="Protocol.KafkaReader.Elements"/>.
    /// Exceeding it closes the connection. This limits the cost of a request: <c>RequestCostTests</c> checks that each
    /// element needs a bounded amount of memory, CPU time and response bytes.
    /// </summary>
    public int RequestElementsMax { get; init; } = 250_000;
}
