using System.Collections.Immutable;
using System.Globalization;
using RaftLog.Configs;

namespace RaftLog.Coordination.Metadata;

/// <summary>A topic as a mirror's source describes it.</summary>
/// <param name="Name">The topic's name.</param>
/// <param name="Id">Its id at the source; empty if the source has no topic ids.</param>
/// <param name="Partitions">Its number of partitions.</param>
/// <param name="Configs">Its effective configs.</param>
public sealed record SourceTopic(string Name, Guid Id, int Partitions, ImmutableArray<SourceConfig> Configs)
{
    /// <summary>The highest number of replicas among its partitions.</summary>
    public short ReplicationFactor { get; init; }

    /// <summary>True if its cleanup policy includes compaction.</summary>
    public bool IsCompacted =>
        TopicConfigs.ParseCleanupPolicy(ValueOf(TopicConfigs.CleanupPolicy)).HasFlag(CleanupPolicy.Compact);

    /// <summary>Returns null if the source does not have the config.</summary>
    public string? ValueOf(string name) => Configs.FirstOrDefault(each => each.Name == name).Value;

    /// <summary>Returns null unless the source has the config, and its value is an integer.</summary>
    public long? NumberOf(string name) =>
        long.TryParse(ValueOf(name), CultureInfo.InvariantCulture, out var number) ? number : null;
}

/// <summary>The effective value of a topic config at a mirror's source.</summary>
/// <param name="Value">Its value.</param>
/// <param name="IsOverride">True if the topic sets the config, false if it inherits a default.</param>
public readonly record struct SourceConfig(string Name, string Value, bool IsOverride);

/// <summary>The outcome of following one topic of a source.</summary>
/// <param name="Name">The topic's name.</param>
public sealed record FollowedTopic(string Name)
{
    /// <summary>The number of replicas that the copy has fewer than the source's topic.</summary>
    public int MissingReplicas { get; init; }

    /// <summary>True if a topic of this name exists, and is no copy of the source's.</summary>
    public bool HasNameClash { get; init; }

    /// <summary>The reason that the topic or some of its partitions cannot be created; otherwise null.</summary>
    public string? Error { get; init; }

    /// <summary>The configs that this cluster rejects, each with the reason.</summary>
    public ImmutableArray<(SourceConfig Config, string Reason)> RejectedConfigs { get; init; } = [];
}
