using System.Collections.Immutable;

namespace RaftLog.Configs;

/// <summary>A feature and the levels of it this release can run (inclusive).</summary>
public readonly record struct SupportedFeature(string Name, short LevelMin, short LevelMax);

/// <summary>
/// The features that ApiVersions advertises. Clients change their behaviour based on these, so a feature is finalized
/// only when it is fully implemented.
/// </summary>
/// <remarks>
/// <list type="bullet">
/// <item>
/// <c>metadata.version</c> is finalized: UIs show it as "the Kafka version" and hide features when it is missing. It is
/// 29 (4.2-IV1), the highest level that implies no feature RaftLog lacks; 30 (4.3-IV0) adds cordoned log directories.
/// Only one level is supported, because RaftLog's own format level gates what the cluster may write.
/// </item>
/// <item>
/// <c>group.version</c> is finalized at 1, for ConsumerGroupHeartbeat and ConsumerGroupDescribe (KIP-848). An older
/// cluster finalizes it with UpdateFeatures, and until then rejects ConsumerGroupHeartbeat with UNSUPPORTED_VERSION, as
/// Kafka does.
/// </item>
/// <item>
/// <c>transaction.version</c> is finalized at 2, which makes Java 4 and franz-go use protocol v2 (KIP-890). A cluster
/// bootstrapped below <see cref="TransactionsLevel"/> finalizes it with UpdateFeatures. Brokers serve both protocols,
/// selected by the request version.
/// </item>
/// <item><c>kraft.version</c> is absent: it gates AddRaftVoter and related APIs, which are specific to KRaft.</item>
/// <item>
/// <c>share.version</c> is finalized at 1, for share groups (KIP-932). A cluster bootstrapped below
/// <see cref="SharesLevel"/> finalizes it with UpdateFeatures.
/// </item>
/// <item><c>eligible.leader.replicas.version</c> and <c>streams.version</c> are absent, as are their APIs.</item>
/// </list>
/// </remarks>
public static class ClusterFeatures
{
    /// <summary><c>metadata.version</c></summary>
    public const string MetadataVersion = "metadata.version";

    /// <summary>The level of <see cref="MetadataVersion"/> a new cluster finalizes.</summary>
    public const short MetadataVersionLevel = 29;

    /// <summary>Kafka's name for <c>MetadataVersionLevel</c>.</summary>
    public const string MetadataVersionName = "4.2-IV1";

    /// <summary><c>group.version</c></summary>
    public const string GroupVersion = "group.version";

    /// <summary>
    /// The level of <see cref="GroupVersion"/> a new cluster finalizes: the consumer group protocol of KIP-848.
    /// </summary>
    public const short GroupVersionLevel = 1;

    /// <summary><c>transaction.version</c></summary>
    public const string TransactionVersion = "transaction.version";

    /// <summary>
    /// The level of <see cref="TransactionVersion"/> a new cluster finalizes: the protocol of KIP-890.
    /// </summary>
    public const short TransactionVersionLevel = 2;

    /// <summary><c>share.version</c></summary>
    public const string ShareVersion = "share.version";

    /// <summary>The level of <see cref="ShareVersion"/> a new cluster finalizes.</summary>
    public const short ShareVersionLevel = 1;

    /// <summary>The name under which ApiVersions reports the format level, and UpdateFeatures raises it.</summary>
    public const string FormatLevelFeature = "raftlog.format.level";

    /// <summary>The oldest RaftLog format level this release can run.</summary>
    public const int FormatLevelMin = 1;

    /// <summary>
    /// The newest RaftLog format level this release can run. It gates which entry kinds, records and frames are
    /// written.
    /// </summary>
    public const int FormatLevelMax = 12;

    /// <summary>
    /// The first format level that supports unclean recovery of a partition from one surviving replica (ADR 0013).
    /// </summary>
    public const int UncleanElectionLevel = 2;

    /// <summary>The first format level that supports witnesses (ADR 0012).</summary>
    public const int WitnessLevel = 2;

    /// <summary>The first format level that stores users and their credentials in the metadata.</summary>
    public const int UsersLevel = 3;

    /// <summary>The first format level that stores ACLs and quotas in the metadata.</summary>
    public const int AclsLevel = 4;

    /// <summary>
    /// The first format level with transactional batches and markers in logs, and transaction state in snapshots.
    /// </summary>
    public const int TransactionsLevel = 5;

    /// <summary>The first format level that supports log compaction.</summary>
    public const int CompactionLevel = 5;

    /// <summary>The first format level at which brokers use a write-ahead log, which earlier releases ignore.</summary>
    public const int WalLevel = 6;

    /// <summary>A broker that supports this level serves consumers as a follower (ADR 0033).</summary>
    public const int FollowerFetchLevel = 6;

    /// <summary>The first format level with maintenance mode and the balancer (ADR 0032).</summary>
    public const int OperationsLevel = 6;

    /// <summary>The first format level with group configs, share groups and their delivery state (ADR 0034).</summary>
    public const int SharesLevel = 6;

    /// <summary>
    /// The first format level with catalogs of objects in partitions, and a backup id in the metadata.
    /// </summary>
    public const int TieringLevel = 6;

    /// <summary>The first format level with the schema registry and schema id validation (ADR 0036).</summary>
    public const int SchemasLevel = 6;

    /// <summary>The first format level at which a cluster and its backup identify their history (ADR 0035).</summary>
    public const int HistoryLevel = 7;

    /// <summary>The first format level whose delivery state records why a delivery failed (ADR 0034).</summary>
    public const int DeliveryFailuresLevel = 7;

    /// <summary>The first format level whose snapshots hold the sizes of a partition's commands.</summary>
    public const int CommandSizesLevel = 7;

    /// <summary>
    /// The first format level at which every broker parses Protobuf's edition 2026 and feature files.
    /// </summary>
    public const int ProtobufFeaturesLevel = 7;

    /// <summary>The first format level at which a cluster starts although most of its voters are not seeds.</summary>
    public const int VoterSpreadLevel = 7;

    /// <summary>A controller that supports this level places a witness where a reassignment asks for it.</summary>
    public const int PlannedWitnessLevel = 7;

    /// <summary>The first format level with mirrors in the metadata and in partitions (ADR 0041).</summary>
    public const int MirrorLevel = 8;

    /// <summary>The first format level with branches in the metadata and in committed offsets (ADR 0044).</summary>
    public const int BranchLevel = 9;

    /// <summary>The first format level whose metadata holds the restart lease (ADR 0046).</summary>
    public const int RestartLeaseLevel = 10;

    /// <summary>The first format level whose metadata lists the replaced data directories (ADR 0008).</summary>
    public const int ReplacedDirectoriesLevel = 10;

    /// <summary>The first format level at which recoveries ask the transaction coordinators (ADR 0048).</summary>
    public const int ReconciliationLevel = 11;

    /// <summary>The first format level whose metadata has the time of a mirror's checkpoint (ADR 0041).</summary>
    public const int MirrorCheckpointLevel = 11;

    /// <summary>The first format level whose metadata has the newest schema ids (ADR 0044).</summary>
    public const int RecentSchemaIdsLevel = 11;

    /// <summary>The first format level at which a share group can have its own expiry (ADR 0034).</summary>
    public const int ShareExpiryLevel = 11;

    /// <summary>The first format level at which a new cluster gives its topics three replicas by default.</summary>
    public const int ReplicatedDefaultLevel = 11;

    /// <summary>The first format level whose metadata has the time of a topic's latest recovery (ADR 0044).</summary>
    public const int RecoveryTimeLevel = 12;

    /// <summary>The features this release supports, for ApiVersions; ordered by name.</summary>
    public static ImmutableArray<SupportedFeature> Supported { get; } =
    [
        new(GroupVersion, 0, GroupVersionLevel),
        new(MetadataVersion, MetadataVersionLevel, MetadataVersionLevel),
        new(FormatLevelFeature, FormatLevelMin, FormatLevelMax),
        new(ShareVersion, 0, ShareVersionLevel),
        new(TransactionVersion, 0, TransactionVersionLevel),
    ];
}
