using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace RaftLog.Client;

/// <summary>
/// Connection, security, timeout and memory options for a <c>RaftLogClient</c>. The client copies them when it
/// is created.
/// </summary>
public sealed record RaftLogClientOptions
{
    /// <summary>
    /// A comma-separated list of brokers as <c>host:port</c>. One reachable broker is enough. An omitted port means
    /// 9092. Defaults to <c>localhost:9092</c>.
    /// </summary>
    public string BootstrapServers { get; set; } = "localhost:9092";

    /// <summary>The <c>client.id</c>, which identifies this client in broker logs and metrics.</summary>
    public string ClientId { get; set; } = "raftlog";

    /// <summary>
    /// The <c>client.rack</c>. Consumers and readers fetch from an in-sync replica in this rack or zone if there is one
    /// (KIP-392). Null, the default, fetches from leaders only.
    /// </summary>
    public string? ClientRack { get; set; }

    /// <summary>The TLS options; null for plaintext.</summary>
    public TlsOptions? Tls { get; set; }

    /// <summary>The SASL authentication options; null for no SASL.</summary>
    public SaslOptions? Sasl { get; set; }

    /// <summary>
    /// The timeout for establishing a connection, applied again to the first request on it. Defaults to 10 seconds.
    /// </summary>
    public TimeSpan ConnectTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The client closes a connection that has had no request for this time, and reconnects when it needs to. Keep it
    /// below the idle timeout of any load balancer or NAT on the way. Defaults to three minutes;
    /// <see cref="Timeout.InfiniteTimeSpan"/> keeps idle connections open.
    /// </summary>
    public TimeSpan ConnectionIdleMax { get; set; } = TimeSpan.FromMinutes(3);

    /// <summary>
    /// The idle time before TCP keep-alive probes start, in whole seconds. Three failed probes, at most 10 seconds
    /// apart, close the connection. Defaults to one minute; <see cref="Timeout.InfiniteTimeSpan"/> disables keep-alive.
    /// </summary>
    public TimeSpan TcpKeepAlive { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The timeout for one request. On expiry the client closes the connection and retries the request. Defaults to 30
    /// seconds.
    /// </summary>
    public TimeSpan RequestTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The time limit for a call, including retries. Produced records use <c>DeliveryTimeout</c> instead. Defaults to
    /// one minute.
    /// </summary>
    public TimeSpan CallTimeout { get; set; } = TimeSpan.FromSeconds(60);

    /// <summary>
    /// The delay before the first retry. Doubles with each further retry. Defaults to 50 milliseconds.
    /// </summary>
    public TimeSpan RetryBackoff { get; set; } = TimeSpan.FromMilliseconds(50);

    /// <summary>The maximum delay between attempts. Defaults to one second.</summary>
    public TimeSpan RetryBackoffMax { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The age at which metadata is refreshed even without errors, to discover new partitions and brokers. Defaults to
    /// five minutes.
    /// </summary>
    public TimeSpan MetadataAgeMax { get; set; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// The maximum bytes of unacknowledged records across all producers. Further sends wait for free memory. Defaults
    /// to 64 MiB.
    /// </summary>
    public long MemoryBytesMax { get; set; } = 64L << 20;

    /// <summary>The logger factory. By default nothing is logged.</summary>
    public ILoggerFactory LoggerFactory { get; set; } = NullLoggerFactory.Instance;

    /// <summary>The clock for timeouts, backoff and timestamps.</summary>
    public TimeProvider TimeProvider { get; set; } = TimeProvider.System;

    /// <summary>Returns a random number below its argument, for jitter and for the order of brokers.</summary>
    internal Func<int, int> NextRandom { get; set; } = Random.Shared.Next;

    /// <summary>
    /// Opens a stream to a host and port, in place of a socket, TLS and a reader thread. Null except in a simulation.
    /// </summary>
    internal Func<string, int, Stream>? OpenStream { get; set; }

    /// <summary>
    /// Returns a broker-side timeout below the client's, because an error response is more informative than a client
    /// timeout.
    /// </summary>
    internal static int BrokerTimeoutMs(TimeSpan wait) => Math.Max(1, (int)(wait.TotalMilliseconds * 0.8));

    /// <summary>Caps an internal time limit at <c>CallTimeout</c>.</summary>
    internal TimeSpan WithinCall(TimeSpan bound) => bound < CallTimeout ? bound : CallTimeout;

    /// <summary>Returns a copy that later changes to these options do not affect.</summary>
    internal RaftLogClientOptions Copy() => this with { Tls = Tls?.Copy(), Sasl = Sasl?.Copy() };

    /// <exception cref="ArgumentException">An option is invalid.</exception>
    internal void Check()
    {
        Tls?.Check();
        Sasl?.Check();
        if (Sasl is { NeedsTls: true } && Tls is not { Enabled: true })
        {
            throw new ArgumentException(
                $"Sasl.Mechanism is {Sasl.Mechanism}, which sends credentials in plaintext: set Tls, or set Sasl.AllowUnencryptedSecrets on a trusted network.",
                nameof(Tls)
            );
        }

        ArgumentNullException.ThrowIfNull(TimeProvider);
        ArgumentNullException.ThrowIfNull(LoggerFactory);
        ArgumentNullException.ThrowIfNull(ClientId);
        ArgumentOutOfRangeException.ThrowIfLessThan(MemoryBytesMax, 1);
        CheckPositive(ConnectTimeout, nameof(ConnectTimeout));
        CheckPositive(RequestTimeout, nameof(RequestTimeout));
        CheckPositive(CallTimeout, nameof(CallTimeout));
        CheckPositive(RetryBackoff, nameof(RetryBackoff));
        CheckPositive(RetryBackoffMax, nameof(RetryBackoffMax));
        CheckPositive(MetadataAgeMax, nameof(MetadataAgeMax));
        CheckSecondsOrInfinite(ConnectionIdleMax, nameof(ConnectionIdleMax), TimeSpan.FromDays(24), "24 days");
        // Linux accepts a keep-alive idle time of at most about 9 hours.
        CheckSecondsOrInfinite(TcpKeepAlive, nameof(TcpKeepAlive), TimeSpan.FromHours(9), "9 hours");
    }

    internal static void CheckPositive(TimeSpan value, string name)
    {
        // Timers accept at most int.MaxValue milliseconds.
        if (value <= TimeSpan.Zero || value.TotalMilliseconds > int.MaxValue)
            throw new ArgumentOutOfRangeException(name, value, $"{name} must be above zero and at most 24 days.");
    }

    private static void CheckSecondsOrInfinite(TimeSpan value, string name, TimeSpan max, string maxText)
    {
        if (value != Timeout.InfiniteTimeSpan && (value < TimeSpan.FromSeconds(1) || value > max))
            throw new ArgumentOutOfRangeException(
                name,
                value,
                $"{name} must be between 1 second and {maxText}, or infinite to disable it."
            );
    }
}
