using System.Collections.Immutable;
using System.Globalization;
using RaftLog.Configs;

namespace RaftLog.Coordination.Metadata;

/// <summary>The topics and groups that the cluster copies from one source (ADR 0041).</summary>
/// <param name="Source">The source's name in <c>mirrorSources</c>, which has its address and credentials.</param>
/// <param name="ClusterId">The source's cluster id when the mirror was started.</param>
public sealed record MirrorImage(string Source, string ClusterId)
{
    /// <summary>
    /// The configs that decide which records are accepted and kept. They are copied even if the source's topic inherits
    /// them, because this cluster's defaults would otherwise delete records or reject producers after the promotion.
    /// </summary>
    public static ImmutableArray<string> EssentialConfigs { get; } =
    [
        TopicConfigs.CleanupPolicy,
        TopicConfigs.RetentionMs,
        TopicConfigs.RetentionBytes,
        TopicConfigs.SegmentBytes,
        TopicConfigs.SegmentMs,
        TopicConfigs.DeleteRetentionMs,
        TopicConfigs.MinCompactionLagMs,
        TopicConfigs.MaxCompactionLagMs,
        TopicConfigs.MaxMessageBytes,
        TopicConfigs.CompressionType,
        TopicConfigs.MessageTimestampType,
        TopicConfigs.MessageTimestampBeforeMaxMs,
        TopicConfigs.MessageTimestampAfterMaxMs,
    ];

    /// <summary>The patterns of the topics to create. A topic stays mirrored if it no longer matches.</summary>
    public ImmutableArray<string> Topics { get; init; } = [NamePatterns.All];

    /// <summary>The patterns of the topics to leave out.</summary>
    public ImmutableArray<string> ExcludedTopics { get; init; } = [];

    /// <summary>The patterns of the groups whose offsets are copied.</summary>
    public ImmutableArray<string> Groups { get; init; } = [NamePatterns.All];

    /// <summary>The replication factor of new topics; -1 for the source's.</summary>
    public short ReplicationFactor { get; init; } = -1;

    /// <summary>The limit on the bytes per second that each broker fetches; 0 for none.</summary>
    public long BytesPerSecondMax { get; init; }

    /// <summary>True while nothing is copied or created.</summary>
    public bool IsStopped { get; init; }

    /// <summary>The time of a complete checkpoint in Unix ms, which need not be the last; null if none.</summary>
    public long? CheckpointAtMs { get; init; }

    /// <summary>True for the brokers' own topics, which are never mirrored.</summary>
    public static bool IsReserved(string topic) => topic.StartsWith("__", StringComparison.Ordinal);

    /// <summary>
    /// True if this cluster's default serves a topic as well as the source's does. Smaller segments only apply the
    /// retention limits more exactly, if they hold the largest batch.
    /// </summary>
    /// <param name="name">The topic config.</param>
    /// <param name="own">This cluster's default.</param>
    /// <param name="sourceValueOf">Returns a topic config's value at the source, or null.</param>
    public static bool ServesAsWell(string name, string? own, Func<string, string?> sourceValueOf)
    {
        var isSmaller = NumberOf(own) < NumberOf(sourceValueOf(name));
        return own == sourceValueOf(name)
            || (isSmaller && name == TopicConfigs.SegmentMs)
            || (
                isSmaller
                && name == TopicConfigs.SegmentBytes
                && NumberOf(own) >= NumberOf(sourceValueOf(TopicConfigs.MaxMessageBytes))
            );

        static long? NumberOf(string? text) =>
            long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;
    }

    /// <summary>False for the configs that describe one cluster's object store or brokers.</summary>
    public static bool FollowsConfig(string name) =>
        !name.StartsWith("remote.", StringComparison.Ordinal)
        && !name.StartsWith("local.retention.", StringComparison.Ordinal)
        && !name.EndsWith(".replication.throttled.replicas", StringComparison.Ordinal);

    /// <summary>True if a topic of the source is to be mirrored.</summary>
    public bool Selects(string topic) =>
        !IsReserved(topic) && NamePatterns.AnyMatches(Topics, topic) && !NamePatterns.AnyMatches(ExcludedTopics, topic);
}

/// <summary>The origin of a topic that is mirrored, or was promoted recently.</summary>
/// <param name="Source">See <see cref="MirrorImage.Source"/>.</param>
/// <param name="SourceTopicId">The topic's id at the source; empty if the source has no topic ids.</param>
/// <param name="PromotedAtMs">The time of the promotion in Unix ms; 0 before.</param>
public sealed record TopicMirror(string Source, Guid SourceTopicId, long PromotedAtMs = 0)
{
    /// <summary>The time for which the source is watched for new records after a promotion.</summary>
    public const long WatchMs = 3_600_000;

    /// <summary>True if the source's topic of this name, which has the given id, is another topic.</summary>
    public bool IsRecreated(Guid sourceTopicId) =>
        SourceTopicId != Guid.Empty && sourceTopicId != Guid.Empty && SourceTopicId != sourceTopicId;
}
