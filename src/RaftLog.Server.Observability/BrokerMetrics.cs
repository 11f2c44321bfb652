using Prometheus;
using RaftLog.Server.Configuration;
using RaftLog.Server.Observability.KafkaNames;

namespace RaftLog.Server.Observability;

/// <summary>
/// All metrics of one broker. Each broker has a separate registry, so several can run in one process.
/// </summary>
/// <remarks>
/// Each property exposes one area's metrics. Their recording methods are thread-safe, do not block, and do not allocate
/// once a label value has been seen. Partition and disk gauges are read from <see cref="IBrokerMetricsSource"/> at
/// scrape time.
/// </remarks>
public sealed class BrokerMetrics
{
    /// <summary>16 buckets from 0.1 ms to 10 s, covering both an in-memory append and a stalled disk.</summary>
    internal static readonly double[] DurationBuckets =
    [
        0.0001,
        0.00025,
        0.0005,
        0.001,
        0.0025,
        0.005,
        0.01,
        0.025,
        0.05,
        0.1,
        0.25,
        0.5,
        1,
        2.5,
        5,
        10,
    ];

    /// <summary>Creates the registry and all series that do not depend on runtime label values.</summary>
    /// <param name="options">The <c>metrics</c> section.</param>
    /// <param name="names">The label values for APIs and error codes.</param>
    /// <param name="time">The clock for <c>raftlog_uptime_seconds</c>; null for the system clock.</param>
    public BrokerMetrics(MetricsOptions options, MetricNames names, TimeProvider? time = null)
    {
        Registry = Metrics.NewCustomRegistry();
        var factory = Metrics.WithCustomRegistry(Registry);

        // Disable exemplars. They would look up the current trace for every observation, and the broker does no
        // tracing.
        factory.ExemplarBehavior = ExemplarBehavior.NoExemplars();

        Identity = new IdentityMetrics(factory, Registry, time ?? TimeProvider.System);
        History = new RecentHistory(time ?? TimeProvider.System);
        Requests = new RequestMetrics(factory, names);
        Connections = new ConnectionMetrics(factory);
        LegacyClients = new LegacyClientMetrics(factory);
        Certificates = new CertificateMetrics(factory);
        Access = new AccessMetrics(factory);
        Audit = new AuditMetrics(factory);
        Topics = new TopicMetrics(factory);
        Storage = new StorageMetrics(factory);
        Compaction = new CompactionMetrics(factory, Registry);
        Scrub = new ScrubMetrics(factory, Registry);
        Tiering = new TieringMetrics(factory, Registry);
        Resources = new ResourceMetrics(factory, Registry);
        Raft = new RaftMetrics(factory);
        KafkaNames = options.KafkaNames
            ? new KafkaNamedMetrics(factory, Topics, Connections, options.PerPartition)
            : null;
        var gaps = new ScrapeGaps(factory);
        Groups = new GroupMetrics(factory, Registry, gaps, options.PerPartition, KafkaNames);
        Shares = new ShareMetrics(factory, Registry, gaps, options.PerPartition);
        SchemaRegistry = new SchemaRegistryMetrics(factory);
        Mirrors = new MirrorMetrics(factory, Registry);
        Transactions = new TransactionMetrics(factory, Registry);
        Health = new HealthMetrics(factory, Registry, gaps, time ?? TimeProvider.System);
        State = new StateMetrics(factory, Registry, Topics, options.PerPartition, KafkaNames);

        // Process metrics: CPU, memory, handles, threads, garbage collections.
        DotNetStats.Register(Registry);
        ProcessMetrics.Register(factory, Registry);
        var allocated = factory.CreateCounter(
            "dotnet_gc_heap_total_allocated_bytes_total",
            "Bytes allocated on the managed heap since the start."
        );
        Registry.BeforeScrape(() => allocated.IncTo(GC.GetTotalAllocatedBytes()));
    }

    /// <summary>The registry exported at <c>/metrics</c>.</summary>
    public CollectorRegistry Registry { get; }

    /// <summary>The build, broker and cluster identity.</summary>
    public IdentityMetrics Identity { get; }

    /// <summary>Recent events for the admin API. They are not exported as metrics.</summary>
    internal RecentHistory History { get; }

    /// <summary>Kafka request counts, errors and latency by phase.</summary>
    public RequestMetrics Requests { get; }

    /// <summary>Client connections.</summary>
    public ConnectionMetrics Connections { get; }

    /// <summary>The clients that use legacy protocol versions.</summary>
    internal LegacyClientMetrics LegacyClients { get; }

    /// <summary>The expiry of this broker's certificates.</summary>
    public CertificateMetrics Certificates { get; }

    /// <summary>Unauthorized operations in observe mode.</summary>
    public AccessMetrics Access { get; }

    /// <summary>The audit log.</summary>
    public AuditMetrics Audit { get; }

    /// <summary>Traffic by topic.</summary>
    public TopicMetrics Topics { get; }

    /// <summary>Appends and flushes.</summary>
    public StorageMetrics Storage { get; }

    /// <summary>Log compaction.</summary>
    public CompactionMetrics Compaction { get; }

    internal ScrubMetrics Scrub { get; }

    internal TieringMetrics Tiering { get; }

    /// <summary>Elections and commits.</summary>
    public RaftMetrics Raft { get; }

    /// <summary>Consumer groups.</summary>
    public GroupMetrics Groups { get; }

    internal ShareMetrics Shares { get; }

    internal SchemaRegistryMetrics SchemaRegistry { get; }

    internal MirrorMetrics Mirrors { get; }

    /// <summary>File descriptors, memory and the disk reserve.</summary>
    internal ResourceMetrics Resources { get; }

    internal TransactionMetrics Transactions { get; }

    internal HealthMetrics Health { get; }

    /// <summary>Gauges read at each scrape: partitions, health, disks.</summary>
    public StateMetrics State { get; }

    /// <summary>
    /// The same values under the names of Kafka's exporters; null unless <c>metrics.kafkaNames</c> is enabled.
    /// </summary>
    internal KafkaNamedMetrics? KafkaNames { get; }
}
