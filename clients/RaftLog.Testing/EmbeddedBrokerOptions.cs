using Microsoft.Extensions.Logging;
using RaftLog.Client;
using RaftLog.Server.Configuration;
using RaftLog.Server.Hosting;

namespace RaftLog.Testing;

/// <summary>Options for an <see cref="EmbeddedBroker"/>. All defaults are suitable for tests.</summary>
public sealed class EmbeddedBrokerOptions
{
    /// <summary>
    /// The topics to create, with their partition counts. Topics that already exist in the data directory are left
    /// unchanged.
    /// </summary>
    public IDictionary<string, int> Topics { get; } = new Dictionary<string, int>(StringComparer.Ordinal);

    /// <summary>Default topic configs by Kafka name, such as <c>["retention.ms"] = "1000"</c>.</summary>
    public IDictionary<string, string> TopicDefaults { get; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>
    /// Broker configs for consumer groups by Kafka name, such as <c>["group.min.session.timeout.ms"] = "100"</c>.
    /// </summary>
    public IDictionary<string, string> Groups { get; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>
    /// Broker configs for transactions by Kafka name, such as <c>["transaction.max.timeout.ms"] = "60000"</c>.
    /// </summary>
    public IDictionary<string, string> Transactions { get; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>Whether a topic is created when a client first asks for it.</summary>
    public bool AutoCreateTopics { get; set; } = true;

    /// <summary>
    /// The server certificate, which must be valid for <c>127.0.0.1</c>, and the client authentication mode; null for
    /// no TLS.
    /// </summary>
    public ListenerTlsOptions? Tls { get; set; }

    /// <summary>
    /// SASL users and their passwords. If there are any, clients have to authenticate: with SCRAM-SHA-512,
    /// SCRAM-SHA-256 or PLAIN.
    /// </summary>
    public IDictionary<string, string> Users { get; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>
    /// ACLs to create. If this list or <see cref="SuperUsers"/> is not empty, the broker denies every request that no
    /// ACL allows.
    /// </summary>
    public IList<AclRule> Acls { get; } = [];

    /// <summary>The names of the users that need no ACLs.</summary>
    public IList<string> SuperUsers { get; } = [];

    /// <summary>
    /// The data directory, which is kept after the broker is disposed; null keeps everything in memory.
    /// </summary>
    public string? DataDirectory { get; set; }

    /// <summary>The bucket for tiered storage; null disables tiered storage.</summary>
    public TestObjectStore? ObjectStore { get; set; }

    /// <summary>The broker's logger factory; null disables logging.</summary>
    public ILoggerFactory? LoggerFactory { get; set; }

    /// <summary>Applies final overrides to each broker's options.</summary>
    internal Action<BrokerOptions>? Alter { get; set; }

    /// <summary>Replaces the system clock and <see cref="EmbeddedBroker.Time"/>.</summary>
    internal TimeProvider? Clock { get; set; }

    internal RequestTuning TuneRequests { get; set; } = new();

    /// <inheritdoc cref="Server.BrokerDependencies.PoisonsPayloads"/>
    internal bool PoisonsPayloads { get; set; }

    /// <summary>The time without heartbeats after which a cluster's broker is fenced; null for a few seconds.</summary>
    internal TimeSpan? SessionTimeout { get; set; }
}
