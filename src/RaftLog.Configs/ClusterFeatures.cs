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
/// <c>transaction.version</c> is finalized at 2, which makes Java 4 and franz-go use protocol v2 (KIP-890). An older
/// cluster finalizes it with UpdateFeatures. Brokers serve both protocols, selected by the request version.
/// </item>
/// <item><c>kraft.version</c> is absent: it gates AddRaftVoter and related APIs, which are specific to KRaft.</item>
/// <item>
/// <c>share.version</c> is finalized at 1, for share groups (KIP-932). An older cluster finalizes it with
/// UpdateFeatures.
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

    /// <summary>
    /// The previous release's highest format level. This release serves clients only at or above it, and first raises
    /// an older cluster to it in an offline upgrade (ADR 0008). Only a higher level gates what brokers write.
    /// </summary>
    public const int FormatLevelMin = 12;

    /// <summary>The highest format level that this release supports.</summary>
    public const int FormatLevelMax = 12;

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
