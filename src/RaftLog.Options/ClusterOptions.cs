namespace RaftLog.Server.Configuration;

/// <summary>The <c>cluster</c> section.</summary>
public sealed class ClusterOptions
{
    /// <summary>A display name that appears in logs.</summary>
    public string Name { get; set; } = "raftlog";

    /// <summary>
    /// The required cluster id. Null uses the id in the data directory, or a new id if there is none.
    /// </summary>
    public string? Id { get; set; }

    /// <summary>The interval between heartbeats from a broker that leads Raft groups.</summary>
    public TimeSpan Heartbeat { get; set; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The minimum time without a heartbeat before a replica starts an election. The actual timeout is randomized up to
    /// twice this value.
    /// </summary>
    public TimeSpan ElectionTimeout { get; set; } = TimeSpan.FromMilliseconds(600);

    /// <summary>
    /// How long a broker must run without a restart or missed heartbeats before it gets its preferred leaderships back.
    /// </summary>
    public TimeSpan PreferredLeaderDelay { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The number of connections to each other broker over which the partitions are replicated. If null, it follows the
    /// number of CPUs.
    /// </summary>
    public int? ReplicationConnections { get; set; }

    /// <summary>
    /// True to keep the format level from rising automatically after an upgrade, so that a downgrade stays possible.
    /// </summary>
    public bool HoldFormatLevel { get; set; }

    /// <summary>The ids of brokers that an offline upgrade does not wait for, because they cannot start.</summary>
    public List<int> UpgradeWithout { get; set; } = [];

    /// <summary>Continuous balancing, which is off by default.</summary>
    public BalancerOptions Balancer { get; set; } = new();

    /// <summary>The inter-broker listener. A standalone broker does not open it.</summary>
    public PeerListenerOptions Listener { get; set; } = new();

    /// <summary>
    /// A file with the shared secret that brokers use to authenticate each other. If null, any peer that can connect to
    /// the inter-broker listener is trusted.
    /// </summary>
    public string? SecretFile { get; set; }

    /// <summary>How long the previous secret stays valid after <see cref="SecretFile"/> has changed.</summary>
    public TimeSpan SecretOverlap { get; set; } = TimeSpan.FromMinutes(15);

    /// <summary>
    /// The brokers that bootstrap the cluster. Afterwards, any one seed is enough to discover the cluster. Empty for a
    /// standalone broker.
    /// </summary>
    public List<SeedOptions> Seeds { get; set; } = [];
}

/// <summary>The <c>cluster.listener</c> section.</summary>
public sealed class PeerListenerOptions
{
    /// <summary>
    /// The IP address to listen on, or <c>localhost</c> for both 127.0.0.1 and ::1. If null, a seed broker uses the
    /// host of its seed entry, provided that the host is a loopback address. A broker that is not a seed uses loopback.
    /// </summary>
    public string? Address { get; set; }

    /// <summary>
    /// The port, 0 to 65535; 0 picks a free one. Null uses the port of this broker's seed entry, or 9093 if the broker
    /// is not a seed.
    /// </summary>
    public int? Port { get; set; }

    /// <summary>
    /// The <c>host:port</c> advertised to other brokers. Null uses this broker's seed entry, or else the listener's
    /// address and port.
    /// </summary>
    public string? Advertised { get; set; }

    /// <summary>Mutual TLS between brokers. Disabled unless the certificate, key and CA files are set.</summary>
    public PeerTlsOptions Tls { get; set; } = new();
}

/// <summary>The <c>cluster.listener.tls</c> section. Set all three files or none.</summary>
public sealed class PeerTlsOptions
{
    /// <summary>
    /// A PEM file with this broker's certificate and any intermediate certificates. It is used as both server and
    /// client certificate.
    /// </summary>
    public string? Certificate { get; set; }

    /// <summary>A PEM file with the certificate's private key, not encrypted.</summary>
    public string? Key { get; set; }

    /// <summary>
    /// A PEM file with the trusted CA certificates. These CAs must issue certificates only to brokers of this cluster.
    /// </summary>
    public string? Ca { get; set; }

    /// <summary>
    /// False to allow plaintext connections to and from brokers that do not use TLS yet. Use this while enabling TLS in
    /// a rolling restart.
    /// </summary>
    public bool Required { get; set; } = true;

    /// <summary>True when the connections between brokers are encrypted.</summary>
    public bool IsOn => Certificate is not null && Key is not null && Ca is not null && Required;
}

/// <summary>One entry of <c>cluster.seeds</c>.</summary>
public sealed class SeedOptions
{
    /// <summary>The seed broker's <c>node.id</c>.</summary>
    public int Id { get; set; }

    /// <summary>The <c>host:port</c> of the seed broker's <c>cluster.listener</c>.</summary>
    public string Address { get; set; } = "";
}
