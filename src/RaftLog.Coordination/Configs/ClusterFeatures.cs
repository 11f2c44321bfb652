using System.Collections.Immutable;

namespace RaftLog.Coordination.Configs;

/// <summary>A feature and the levels of it this release can run (inclusive).</summary>
public readonly record struct SupportedFeature(string Name, short LevelMin, short LevelMax);

/// <summary>
/// What ApiVersions claims beside its APIs, each with its reason. Clients switch behaviour on these, so a feature is
/// finalized only when everything behind it is there.
/// </summary>
/// <remarks>
/// <list type="bullet">
/// <item><c>metadata.version</c> is finalized: UIs show it as "the Kafka version" and hide features when it is missing. It is 29
/// (4.2-IV1), the highest level that promises clients nothing we lack; 30 (4.3-IV0) brings cordoned log directories.
/// One level only: what this cluster may write is gated by RaftLog's own format level, not by Kafka's.</item>
/// <item><c>group.version</c> is finalized at 1: ConsumerGroupHeartbeat and ConsumerGroupDescribe (KIP-848) are served. A cluster that was
/// formed before that finalizes it with UpdateFeatures, and until then refuses the former with UNSUPPORTED_VERSION, as Kafka does.</item>
/// <item><c>transaction.version</c> is finalized at 2, on which Java 4 and franz-go use protocol v2 (KIP-890). A cluster that was formed below
/// <see cref="TransactionsLevel"/> finalizes it with UpdateFeatures. Brokers go by the version of each request, and serve both protocols.</item>
/// <item><c>kraft.version</c> is absent: it gates AddRaftVoter and its kin, which belong to Kafka's quorum.</item>
/// <item><c>eligible.leader.replicas.version</c>, <c>share.version</c> and <c>streams.version</c> are absent with their APIs.</item>
/// </list>
/// </remarks>
public static class ClusterFeatures
{
    /// <summary><c>metadata.version</c></summary>
    public const string MetadataVersion = "metadata.version";

    /// <summary>The level of <see cref="MetadataVersion"/> a new cluster finalizes.</summary>
    public const short MetadataVersionLevel = 29;

    /// <summary>The same in Kafka's own words.</summary>
    public const string MetadataVersionName = "4.2-IV1";

    /// <summary><c>group.version</c></summary>
    public const string GroupVersion = "group.version";

    /// <summary>The level of <see cref="GroupVersion"/> a new cluster finalizes: the consumer group protocol of KIP-848.</summary>
    public const short GroupVersionLevel = 1;

    /// <summary><c>transaction.version</c></summary>
    public const string TransactionVersion = "transaction.version";

    /// <summary>The level of <see cref="TransactionVersion"/> a new cluster finalizes: the protocol of KIP-890.</summary>
    public const short TransactionVersionLevel = 2;

    /// <summary>The oldest RaftLog format level this release can run.</summary>
    public const int FormatLevelMin = 1;

    /// <summary>The newest RaftLog format level this release can run. It gates which entry kinds, records and frames are written.</summary>
    public const int FormatLevelMax = TransactionsLevel;

    /// <summary>The format level from which on a partition can go on from one surviving replica (ADR 0013).</summary>
    public const int SurvivorsLevel = 2;

    /// <summary>The format level from which on partitions have witnesses (ADR 0012).</summary>
    public const int WitnessLevel = 2;

    /// <summary>The format level from which on the metadata have users and their credentials.</summary>
    public const int UsersLevel = 3;

    /// <summary>The format level from which on the metadata have permissions and quotas.</summary>
    public const int AccessLevel = 4;

    /// <summary>The format level from which on logs have transactional batches and markers, and snapshots what follows from them.</summary>
    public const int TransactionsLevel = 5;

    /// <summary>The format level from which on logs are compacted.</summary>
    public const int CompactionLevel = 5;

    /// <summary>What this release supports, for ApiVersions; ordered by name.</summary>
    public static ImmutableArray<SupportedFeature> Supported { get; } =
        [new(GroupVersion, 0, GroupVersionLevel), new(MetadataVersion, MetadataVersionLevel, MetadataVersionLevel), new(TransactionVersion, 0, TransactionVersionLevel)];
}
