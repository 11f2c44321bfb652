namespace RaftLog.Server.Configuration;

/// <summary>Everything that can be configured about a broker: the typed form of <c>broker.yaml</c>.</summary>
/// <remarks>
/// A host that embeds a broker creates an instance and sets the properties it needs. Their initial values are the
/// defaults of <c>broker.yaml</c>. With invalid options the broker reports the errors and does not start.
/// </remarks>
public sealed class BrokerOptions
{
    /// <summary>The broker's identity and data directory.</summary>
    public NodeOptions Node { get; set; } = new();

    /// <summary>Cluster membership and Raft timing.</summary>
    public ClusterOptions Cluster { get; set; } = new();

    /// <summary>The listeners for Kafka clients. At least one is required.</summary>
    public List<ListenerOptions> Listeners { get; set; } = [new()];

    /// <summary>Authentication, authorization and audit settings.</summary>
    public SecurityOptions Security { get; set; } = new();

    /// <summary>The HTTP endpoint for metrics and health checks.</summary>
    public AdminOptions Admin { get; set; } = new();

    /// <summary>The built-in schema registry.</summary>
    public SchemaRegistryOptions SchemaRegistry { get; set; } = new();

    /// <summary>
    /// Default topic configs, keyed by their Kafka names. Contains only overrides of the built-in defaults.
    /// </summary>
    public Dictionary<string, string> TopicDefaults { get; set; } = new(StringComparer.Ordinal);

    /// <summary>
    /// Group coordinator configs, keyed by their Kafka names. Contains only overrides of the built-in defaults.
    /// </summary>
    public Dictionary<string, string> Groups { get; set; } = new(StringComparer.Ordinal);

    /// <summary>
    /// Transaction coordinator configs, keyed by their Kafka names. Contains only overrides of the built-in defaults.
    /// </summary>
    public Dictionary<string, string> Transactions { get; set; } = new(StringComparer.Ordinal);

    /// <summary>Whether a topic is created when a client first asks for it.</summary>
    public bool AutoCreateTopics { get; set; } = true;

    /// <summary>Whether clients can delete topics: Kafka's <c>delete.topic.enable</c>.</summary>
    public bool DeleteTopics { get; set; } = true;

    /// <summary>
    /// Whether <c>${NAME}</c> and <c>~</c> are expanded in a configuration file. Options from code are never expanded.
    /// </summary>
    public bool ExpandVariables { get; set; }

    /// <summary>
    /// The budget for resident memory in bytes, at least 128 MiB. Null uses the container's limit, if there is one.
    /// </summary>
    public long? Memory { get; set; }

    /// <summary>Disk usage settings.</summary>
    public StorageOptions Storage { get; set; } = new();

    /// <summary>The object store for tiered storage and backup.</summary>
    public TieringOptions Tiering { get; set; } = new();

    /// <summary>The clusters from which topics may be mirrored.</summary>
    public List<MirrorSourceOptions> MirrorSources { get; set; } = [];

    /// <summary>Limits on client connections and requests.</summary>
    public NetworkOptions Network { get; set; } = new();

    /// <summary>The log level and format.</summary>
    public LoggingOptions Logging { get; set; } = new();

    /// <summary>The series exposed at <c>/metrics</c>.</summary>
    public MetricsOptions Metrics { get; set; } = new();
}
