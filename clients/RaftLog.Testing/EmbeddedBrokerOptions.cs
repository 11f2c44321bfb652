using Microsoft.Extensions.Logging;
using RaftLog.Client;
using RaftLog.Server.Configuration;

namespace RaftLog.Testing;

/// <summary>What an <see cref="EmbeddedBroker"/> starts with. Everything has a default that suits a test.</summary>
public sealed class EmbeddedBrokerOptions
{
    /// <summary>Topics to create, each with its number of partitions. Those that a kept folder already has stay as they are.</summary>
    public IDictionary<string, int> Topics { get; } = new Dictionary<string, int>(StringComparer.Ordinal);

    /// <summary>Kafka's topic configs, by Kafka's names, for topics that do not set them: <c>["retention.ms"] = "1000"</c>.</summary>
    public IDictionary<string, string> TopicDefaults { get; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>Kafka's broker configs of consumer groups, by Kafka's names: <c>["group.min.session.timeout.ms"] = "100"</c>.</summary>
    public IDictionary<string, string> Groups { get; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>Kafka's broker configs of transactions, by Kafka's names: <c>["transaction.max.timeout.ms"] = "60000"</c>.</summary>
    public IDictionary<string, string> Transactions { get; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>Whether a topic is created when a client first asks for it.</summary>
    public bool AutoCreateTopics { get; set; } = true;

    /// <summary>The certificate that clients see, for <c>127.0.0.1</c>, and whether they need one; null for no TLS.</summary>
    public ListenerTlsOptions? Tls { get; set; }

    /// <summary>SASL users and their passwords. If there are any, clients have to authenticate: with SCRAM-SHA-512, SCRAM-SHA-256 or PLAIN.</summary>
    public IDictionary<string, string> Users { get; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>ACLs to create. If there are any, or <see cref="SuperUsers"/>, the broker denies every request that no ACL allows.</summary>
    public IList<AclRule> Acls { get; } = [];

    /// <summary>The names of the users that need no ACLs.</summary>
    public IList<string> SuperUsers { get; } = [];

    /// <summary>A folder for the data, which stays when the broker is disposed; null keeps everything in memory.</summary>
    public string? DataDirectory { get; set; }

    /// <summary>Where the broker logs; nowhere when null.</summary>
    public ILoggerFactory? LoggerFactory { get; set; }

    /// <summary>Has the last word on each broker's options, for tests of logins and permissions.</summary>
    internal Action<BrokerOptions>? Alter { get; set; }

    /// <summary>How long a broker of a cluster may be silent before it is fenced; null for a few seconds.</summary>
    internal TimeSpan? SessionTimeout { get; set; }
}
