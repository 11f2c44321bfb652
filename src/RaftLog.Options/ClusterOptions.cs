namespace RaftLog.Server.Configuration;

/// <summary>The <c>cluster</c> section.</summary>
public sealed class ClusterOptions
{
    /// <summary>A name for people: it appears in logs.</summary>
    public string Name { get; set; } = "raftlog";

    /// <summary>The cluster id this broker insists on; null takes the one in the data directory, or a new one when there is none.</summary>
    public string? Id { get; set; }

    /// <summary>How often a node that leads groups tells the others that it lives.</summary>
    public TimeSpan Heartbeat { get; set; } = TimeSpan.FromMilliseconds(100);

    /// <summary>The least silence after which a replica campaigns; randomized up to twice this.</summary>
    public TimeSpan ElectionTimeout { get; set; } = TimeSpan.FromMilliseconds(600);

    /// <summary>How long a broker must run without a restart or missed heartbeats before it gets its preferred leaderships back.</summary>
    public TimeSpan PreferredLeaderDelay { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>Where other brokers connect. A broker that is alone does not open it.</summary>
    public PeerListenerOptions Listener { get; set; } = new();

    /// <summary>
    /// A file that holds the secret all brokers of the cluster share: a peer proves that it knows it. Null for none: then whoever reaches the
    /// peer port is believed.
    /// </summary>
    public string? SecretFile { get; set; }

    /// <summary>The brokers that form the cluster; later any one of them is enough to find it. Empty for a broker that is alone.</summary>
    public List<SeedOptions> Seeds { get; set; } = [];
}

/// <summary>The <c>cluster.listener</c> section.</summary>
public sealed class PeerListenerOptions
{
    /// <summary>
    /// The IP address to listen on, or <c>localhost</c> for both 127.0.0.1 and ::1. Null takes the host of this node's seed when that is loopback, and loopback for a
    /// broker that is no seed.
    /// </summary>
    public string? Address { get; set; }

    /// <summary>The port, 0 to 65535; 0 picks a free one. Null takes the port of this node's seed, or 9093 for a broker that is no seed.</summary>
    public int? Port { get; set; }

    /// <summary>The <c>host:port</c> other brokers are told to connect to; null for this node's seed, or else the address and port.</summary>
    public string? Advertised { get; set; }

    /// <summary>TLS between brokers, mutual; off unless its three files are named.</summary>
    public PeerTlsOptions Tls { get; set; } = new();
}

/// <summary>The <c>cluster.listener.tls</c> section. Either all of it or none.</summary>
public sealed class PeerTlsOptions
{
    /// <summary>A PEM file with this broker's certificate, for both directions, and the intermediate ones that lead to the authority.</summary>
    public string? Certificate { get; set; }

    /// <summary>A PEM file with the certificate's private key, not encrypted.</summary>
    public string? Key { get; set; }

    /// <summary>A PEM file with the certificates of the authorities that issue to brokers of this cluster, and to nobody else.</summary>
    public string? Ca { get; set; }

    /// <summary>
    /// False to let brokers in that do not use TLS yet, and to connect to them without it: for the time in which it is switched on, broker by broker.
    /// </summary>
    public bool Required { get; set; } = true;

    /// <summary>True when the connections between brokers are encrypted.</summary>
    public bool IsOn => Certificate is not null && Key is not null && Ca is not null && Required;
}

/// <summary>One row of <c>cluster.seeds</c>.</summary>
public sealed class SeedOptions
{
    /// <summary>The <c>node.id</c> of the broker there.</summary>
    public int Id { get; set; }

    /// <summary><c>host:port</c> of its <c>cluster.listener</c>.</summary>
    public string Address { get; set; } = "";
}
