using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace RaftLog.Client;

/// <summary>How a <see cref="RaftLogClient"/> finds its cluster, and what it may spend. A client copies them when it is made.</summary>
public sealed record RaftLogClientOptions
{
    /// <summary>Some brokers of the cluster as <c>host:port</c>, separated by commas; one that answers is enough. Without a port it is 9092. By default <c>localhost:9092</c>.</summary>
    public string BootstrapServers { get; set; } = "localhost:9092";

    /// <summary>What the brokers' logs and metrics call this client.</summary>
    public string ClientId { get; set; } = "raftlog";

    /// <summary>How connections are encrypted; null for not at all.</summary>
    public TlsOptions? Tls { get; set; }

    /// <summary>How the client logs in; null when the brokers ask for nothing.</summary>
    public SaslOptions? Sasl { get; set; }

    /// <summary>How long a broker may take to accept a connection, and again to answer the first request on it. By default 10 seconds.</summary>
    public TimeSpan ConnectTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The client closes a connection that has had no request for this time, and reconnects when it needs to. Keep it below the idle timeout of
    /// any load balancer or NAT on the way. By default three minutes; <see cref="Timeout.InfiniteTimeSpan"/> keeps idle connections open.
    /// </summary>
    public TimeSpan ConnectionIdleMax { get; set; } = TimeSpan.FromMinutes(3);

    /// <summary>
    /// The silence on a connection after which TCP sends keep-alive probes, in whole seconds. Three unanswered probes, at most 10 seconds apart, close the
    /// connection. By default one minute; <see cref="Timeout.InfiniteTimeSpan"/> disables keep-alive.
    /// </summary>
    public TimeSpan TcpKeepAlive { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>How long a broker may take to answer one request. After that its connection is closed, and the request is sent again. By default 30 seconds.</summary>
    public TimeSpan RequestTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>How long a call is tried, with all its attempts, before it fails. Producers have a time of their own for records. By default one minute.</summary>
    public TimeSpan CallTimeout { get; set; } = TimeSpan.FromSeconds(60);

    /// <summary>The wait before the second attempt; it doubles with each further one. By default 50 milliseconds.</summary>
    public TimeSpan RetryBackoff { get; set; } = TimeSpan.FromMilliseconds(50);

    /// <summary>The longest wait between two attempts. By default one second.</summary>
    public TimeSpan RetryBackoffMax { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>After this time the client looks for new partitions and brokers, although nothing went wrong. By default five minutes.</summary>
    public TimeSpan MetadataAgeMax { get; set; } = TimeSpan.FromMinutes(5);

    /// <summary>Bytes of records, over all producers, that may wait for their answers. Who enqueues more waits for room. By default 64 MiB.</summary>
    public long MemoryBytesMax { get; set; } = 64L << 20;

    /// <summary>Where the client's log goes; by default nowhere.</summary>
    public ILoggerFactory LoggerFactory { get; set; } = NullLoggerFactory.Instance;

    /// <summary>The clock of timeouts, pauses and timestamps.</summary>
    public TimeProvider TimeProvider { get; set; } = TimeProvider.System;

    /// <summary>What a broker is told when the client waits for so long. The broker gives up first: its answer says more than a silent connection.</summary>
    internal static int BrokerTimeoutMs(TimeSpan wait) => Math.Max(1, (int)(wait.TotalMilliseconds * 0.8));

    /// <summary>A bound of the client's own, unless the program gives a call less.</summary>
    internal TimeSpan WithinCall(TimeSpan bound) => bound < CallTimeout ? bound : CallTimeout;

    /// <summary>Options that nobody else can change.</summary>
    internal RaftLogClientOptions Copy() => this with { Tls = Tls?.Copy(), Sasl = Sasl is null ? null : Sasl with { Oidc = Sasl.Oidc?.Copy() } };

    /// <exception cref="ArgumentException">An option is out of its range.</exception>
    internal void Check()
    {
        Tls?.Check();
        Sasl?.Check();
        if (Sasl is { NeedsTls: true } && Tls is not { Enabled: true })
        {
            throw new ArgumentException(
                $"Sasl.Mechanism is {Sasl.Mechanism}, which shows its secret to all on the way: set Tls, or Sasl.AllowUnencryptedSecrets if that does no harm.",
                nameof(Tls));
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
        CheckSecondsOrInfinite(TcpKeepAlive, nameof(TcpKeepAlive), TimeSpan.FromHours(9), "9 hours"); // Linux accepts no more
    }

    internal static void CheckPositive(TimeSpan value, string name)
    {
        // Timers take no more milliseconds than an int holds.
        if (value <= TimeSpan.Zero || value.TotalMilliseconds > int.MaxValue)
            throw new ArgumentOutOfRangeException(name, value, $"{name} must be above zero and at most 24 days.");
    }

    private static void CheckSecondsOrInfinite(TimeSpan value, string name, TimeSpan max, string maxText)
    {
        if (value != Timeout.InfiniteTimeSpan && (value < TimeSpan.FromSeconds(1) || value > max))
            throw new ArgumentOutOfRangeException(name, value, $"{name} must be between 1 second and {maxText}, or infinite to disable it.");
    }
}
