namespace RaftLog.Server.Connections;

/// <summary>What one client connection, and all of them together, may take. Every queue of the connection layer has its bound here.</summary>
internal sealed record ConnectionOptions
{
    /// <summary>The largest request in bytes, without its length prefix (<c>socket.request.max.bytes</c>). A larger one closes the connection.</summary>
    public int RequestBytesMax { get; init; } = 100 << 20;

    /// <summary>Bytes of requests being read or worked on in the whole broker; above it, sockets are not read.</summary>
    public long RequestMemoryBytesMax { get; init; } = 256L << 20;

    /// <summary>Requests of one connection that are read before the first of them is answered.</summary>
    public int InFlightRequestsMax { get; init; } = 100;

    /// <summary>
    /// Bytes that answers of one connection may hold before they are written, apart from one answer that exceeds it alone. Above it, the
    /// connection is not read: a client that reads nothing cannot make the broker fill its memory with answers.
    /// </summary>
    public long UnsentBytesMax { get; init; } = 4L << 20;

    /// <summary>
    /// Bytes that answers of all connections together may hold before they are written; above it, a fetch gets 64 KiB. Consumers often ask for
    /// more before they have read what they got.
    /// </summary>
    public long UnsentBytesTotalMax { get; init; } = 256L << 20;

    /// <summary>The same bytes, above which the memory is <see cref="Requests.MemoryPressure.Exhausted"/>.</summary>
    public long UnsentBytesHardMax { get; init; } = 512L << 20;

    /// <summary>See <see cref="Net.SocketBuffers.SendBytesMax"/>.</summary>
    public int SendBytesMax { get; init; } = new Net.SocketBuffers().SendBytesMax;

    /// <summary>Open client connections of the whole broker.</summary>
    public int ConnectionsMax { get; init; } = 10_000;

    /// <summary>Open client connections from one IP address; null for no limit but <see cref="ConnectionsMax"/>.</summary>
    public int? ConnectionsPerIpMax { get; init; }

    /// <summary>
    /// How long a connection may be silent, with nothing in flight, before it is closed (<c>connections.max.idle.ms</c>). The time before its first
    /// request is no exception: pools and health checks connect long before they ask.
    /// </summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>How long a TLS handshake may take, from the connection on: long enough for a fleet of clients that comes back at once.</summary>
    public TimeSpan HandshakeTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// How long a frame may take from its first byte to its last, plus a second for each <see cref="FrameBytesPerSecondMin"/> of its length.
    /// </summary>
    public TimeSpan FrameTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The slowest rate at which a client may send a large request or, while memory is exhausted, read a response.</summary>
    public int FrameBytesPerSecondMin { get; init; } = 64 << 10;

    /// <summary>
    /// How long a client may leave an answer unread. As long as the idle timeout: a consumer that works on its last records for minutes does not
    /// read, and is healthy.
    /// </summary>
    public TimeSpan UnreadAnswerTimeout { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>How long a client may take to log in, where it has to: connections of strangers are not kept open.</summary>
    public TimeSpan LoginTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The longest request, or token, before a login.</summary>
    public int LoginRequestBytesMax { get; init; } = 64 << 10;

    /// <summary>Requests before authentication. A client needs at most five.</summary>
    public int LoginRequestsMax { get; init; } = 16;

    /// <summary>Connections in a TLS handshake or a SASL exchange. Their requests do not count against <see cref="RequestMemoryBytesMax"/>.</summary>
    public int UnauthenticatedConnectionsMax { get; init; } = 1024;

    /// <summary>How often timeouts are looked at.</summary>
    public TimeSpan SweepInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Elements of one request, as <see cref="Protocol.KafkaReader.Elements"/> counts them. A request with more closes the connection.
    /// <c>RequestCostTests</c> bounds the memory, CPU time and response bytes of an element.
    /// </summary>
    public int RequestElementsMax { get; init; } = 250_000;
}
