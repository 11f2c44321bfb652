using System.Collections.Immutable;
using System.Globalization;
using RaftLog.Configs;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata;

/// <summary>One config as DescribeConfigs and CreateTopics (v5+) report it.</summary>
public sealed record DescribedConfig
{
    /// <summary>The config name.</summary>
    public required string Name { get; init; }

    /// <summary>The effective value; null if unset or sensitive.</summary>
    public required string? Value { get; init; }

    /// <summary>The source of the value. An override equal to the default still counts as an override.</summary>
    public required ConfigSource Source { get; init; }

    /// <summary>True if AlterConfigs cannot change the config.</summary>
    public required bool IsReadOnly { get; init; }

    /// <summary>True if the value is withheld.</summary>
    public required bool IsSensitive { get; init; }

    /// <summary>The value's type.</summary>
    public required ConfigType Type { get; init; }

    /// <summary>The values at every config level, most specific first; empty unless requested.</summary>
    public ImmutableArray<ConfigCandidate> Synonyms { get; init; } = [];

    /// <summary>The description; null unless requested.</summary>
    public string? Documentation { get; init; }
}

/// <summary>The configs of one resource, or an error.</summary>
public sealed record ConfigDescription
{
    /// <summary>The requested resource.</summary>
    public required ConfigResource Resource { get; init; }

    /// <summary><see cref="ErrorCode.None"/>, or why the resource cannot be described.</summary>
    public ErrorCode Error { get; init; }

    /// <summary>The error message; null on success.</summary>
    public string? Message { get; init; }

    /// <summary>The resource's configs, ordered by name.</summary>
    public ImmutableArray<DescribedConfig> Configs { get; init; } = [];
}

/// <summary>Serves DescribeConfigs from a metadata image. Pure and thread-safe.</summary>
public sealed class ConfigDescriber(ConfigLookup lookup)
{
    /// <summary>Describes a resource's configs.</summary>
    /// <param name="image">The committed metadata.</param>
    /// <param name="resource">
    /// The resource. Types that have no configs in RaftLog are described as empty, because UIs query every type.
    /// </param>
    /// <param name="names">
    /// The requested configs; null or empty for all. Unknown names are omitted, as in Kafka.
    /// </param>
    /// <param name="includeSynonyms">Whether each level's value is listed.</param>
    /// <param name="includeDocumentation">Whether the documentation is included.</param>
    public ConfigDescription Describe(
        MetadataImage image,
        ConfigResource resource,
        IReadOnlyCollection<string>? names,
        bool includeSynonyms,
        bool includeDocumentation
    )
    {
        var wanted = names is null or { Count: 0 } ? null : new HashSet<string>(names, StringComparer.Ordinal);
        return resource.Type switch
        {
            ConfigResourceType.Topic => DescribeTopic(image, resource, wanted, includeSynonyms, includeDocumentation),
            ConfigResourceType.Broker => DescribeBroker(image, resource, wanted, includeSynonyms, includeDocumentation),
            ConfigResourceType.Group => DescribeGroup(image, resource, wanted, includeSynonyms, includeDocumentation),
            ConfigResourceType.BrokerLogger or ConfigResourceType.ClientMetrics => new() { Resource = resource },
            _ => Failed(resource, ErrorCode.InvalidRequest, $"Unsupported resource type: {(sbyte)resource.Type}"),
        };
    }

    /// <summary>Describes a topic's configs for the CreateTopics response.</summary>
    public ImmutableArray<DescribedConfig> DescribeTopic(MetadataImage image, TopicImage topic) =>
        TopicEntries(image, topic, null, false, false);

    private ConfigDescription DescribeTopic(
        MetadataImage image,
        ConfigResource resource,
        HashSet<string>? wanted,
        bool synonyms,
        bool documentation
    )
    {
        if (TopicNames.Check(resource.Name) is { } wrong)
            return Failed(resource, ErrorCode.InvalidTopicException, wrong);
        if (!image.TryGetTopic(resource.Name, out var topic))
        {
            return Failed(resource, ErrorCode.UnknownTopicOrPartition, MetadataErrorMessages.UnknownTopicOrPartition);
        }

        return new() { Resource = resource, Configs = TopicEntries(image, topic, wanted, synonyms, documentation) };
    }

    private ConfigDescription DescribeGroup(
        MetadataImage image,
        ConfigResource resource,
        HashSet<string>? wanted,
        bool synonyms,
        bool documentation
    )
    {
        if (resource.Name.Length == 0)
            return Failed(resource, ErrorCode.InvalidRequest, "The group id must not be empty.");
        var entries =
            from definition in GroupConfigs.Registry.Definitions
            where wanted is null || wanted.Contains(definition.Name)
            let all = lookup.GroupCandidates(image, image.ConfigsOfGroup(resource.Name), definition)
            select Entry(definition, new(all[0].Value, all[0].Source), false, synonyms ? all : [], documentation);
        return new() { Resource = resource, Configs = [.. entries] };
    }

    private ImmutableArray<DescribedConfig> TopicEntries(
        MetadataImage image,
        TopicImage topic,
        HashSet<string>? wanted,
        bool synonyms,
        bool documentation
    )
    {
        var entries = ImmutableArray.CreateBuilder<DescribedConfig>();
        foreach (var definition in TopicConfigs.Registry.Definitions)
        {
            if (wanted is not null && !wanted.Contains(definition.Name))
                continue;
            var effective = lookup.TopicConfig(image, topic, definition);
            var candidates = synonyms ? lookup.TopicCandidates(image, topic, definition) : [];
            entries.Add(Entry(definition, effective, false, candidates, documentation));
        }

        return entries.ToImmutable();
    }

    private ConfigDescription DescribeBroker(
        MetadataImage image,
        ConfigResource resource,
        HashSet<string>? wanted,
        bool synonyms,
        bool documentation
    )
    {
        if (resource.Name.Length == 0)
            return DescribeDefaultBroker(image, resource, wanted, synonyms, documentation);
        if (!int.TryParse(resource.Name, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var id))
        {
            return Failed(
                resource,
                ErrorCode.InvalidRequest,
                $"Broker id must be an integer, but it is: {resource.Name}"
            );
        }

        if (id != lookup.Broker.Value)
        {
            return Failed(
                resource,
                ErrorCode.InvalidRequest,
                $"Unexpected broker id, expected {lookup.Broker} or empty string, but received {resource.Name}"
            );
        }

        var entries = ImmutableArray.CreateBuilder<DescribedConfig>();
        foreach (var definition in BrokerConfigs.Registry.Definitions)
        {
            if (wanted is not null && !wanted.Contains(definition.Name))
                continue;
            var effective = lookup.BrokerConfig(image, definition);
            var candidates = synonyms ? lookup.BrokerCandidates(image, definition) : [];
            entries.Add(Entry(definition, effective, !definition.IsDynamic, candidates, documentation));
        }

        return new() { Resource = resource, Configs = entries.ToImmutable() };
    }

    /// <summary>Describes the cluster-wide defaults. Lists only explicitly set configs, as Kafka does.</summary>
    private static ConfigDescription DescribeDefaultBroker(
        MetadataImage image,
        ConfigResource resource,
        HashSet<string>? wanted,
        bool synonyms,
        bool documentation
    )
    {
        var entries = ImmutableArray.CreateBuilder<DescribedConfig>();
        foreach (var (name, value) in image.DefaultBrokerConfigs)
        {
            if (wanted is not null && !wanted.Contains(name))
                continue;
            if (!BrokerConfigs.Registry.TryFind(name, out var definition))
                continue;
            var effective = new EffectiveConfig(value, ConfigSource.DynamicDefaultBroker);
            ImmutableArray<ConfigCandidate> candidates = synonyms
                ? [new(name, value, ConfigSource.DynamicDefaultBroker)]
                : [];
            entries.Add(Entry(definition, effective, false, candidates, documentation));
        }

        return new() { Resource = resource, Configs = entries.ToImmutable() };
    }

    private static DescribedConfig Entry(
        ConfigDefinition definition,
        EffectiveConfig effective,
        bool isReadOnly,
        ImmutableArray<ConfigCandidate> synonyms,
        bool documentation
    ) =>
        new()
        {
            Name = definition.Name,
            Value = definition.IsSensitive ? null : effective.Value,
            Source = effective.Source,
            IsReadOnly = isReadOnly,
            IsSensitive = definition.IsSensitive,
            Type = definition.Type,
            Synonyms = definition.IsSensitive
                ? [.. synonyms.Select(static synonym => synonym with { Value = null })]
                : synonyms,
            Documentation = documentation ? definition.Documentation : null,
        };

    private static ConfigDescription Failed(ConfigResource resource, ErrorCode error, string message) =>
        new()
        {
            Resource = resource,
            Error = error,
            Message = message,
        };
}
