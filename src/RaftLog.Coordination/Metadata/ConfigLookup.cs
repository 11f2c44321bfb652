using System.Collections.Immutable;
using System.Globalization;
using System.Runtime.CompilerServices;
using RaftLog.Configs;
using RaftLog.Primitives;

namespace RaftLog.Coordination.Metadata;

/// <summary>A config value and its source. DescribeConfigs lists these as synonyms.</summary>
/// <param name="Name">
/// The config that supplies the value. For a topic config's default, this is a broker config.
/// </param>
/// <param name="Value">The text as it was set, in the unit of <paramref name="Name"/>.</param>
/// <param name="Source">The config level that supplies the value.</param>
public readonly record struct ConfigCandidate(string Name, string? Value, ConfigSource Source);

/// <summary>A config's effective value, converted to the config's unit, and its source.</summary>
public readonly record struct EffectiveConfig(string? Value, ConfigSource Source);

/// <summary>
/// Resolves configs as one broker sees them: topic override, dynamic for this broker, dynamic for all brokers, static,
/// default. Thread-safe; it holds no state but a cache of typed views.
/// </summary>
/// <param name="broker">The broker whose dynamic and static configs apply.</param>
/// <param name="statics">The broker's static configs.</param>
public sealed class ConfigLookup(NodeId broker, StaticConfigs statics)
{
    private readonly ConditionalWeakTable<TopicImage, CachedTopicSettings> _topicSettings = [];
    private readonly ConditionalWeakTable<ImmutableSortedDictionary<string, string>, GroupSettings> _groupSettings = [];

    /// <summary>The broker that configs are resolved for.</summary>
    public NodeId Broker => broker;

    /// <summary>True if the broker has an object store, so that topics may enable tiered storage.</summary>
    public bool HasObjectStore { get; init; }

    /// <summary>Broker-specific defaults that replace the built-in defaults, by config name.</summary>
    public IReadOnlyDictionary<string, string> BrokerDefaults { get; init; } =
        ImmutableDictionary<string, string>.Empty;

    /// <summary>The typed configs of a topic. Resolved once per topic image and set of broker configs.</summary>
    public TopicSettings TopicSettings(MetadataImage image, TopicImage topic)
    {
        if (_topicSettings.TryGetValue(topic, out var cached) && cached.IsValidFor(image))
            return cached.Settings;
        var settings = Configs.TopicSettings.Resolve(definition => TopicConfig(image, topic, definition).Value);
        _topicSettings.AddOrUpdate(
            topic,
            new CachedTopicSettings(settings, image.BrokerConfigs, image.DefaultBrokerConfigs)
        );
        return settings;
    }

    /// <summary>The typed broker configs.</summary>
    public BrokerSettings BrokerSettings(MetadataImage image) =>
        Configs.BrokerSettings.Resolve(name => BrokerConfig(image, BrokerConfigs.Registry.Find(name)!).Value!);

    /// <summary>
    /// Returns the effective value of a topic config. A null <paramref name="topic"/> means a topic without overrides.
    /// </summary>
    public EffectiveConfig TopicConfig(MetadataImage image, TopicImage? topic, ConfigDefinition definition)
    {
        if (topic is not null && topic.Configs.TryGetValue(definition.Name, out var set))
        {
            return new(set.Trim(), ConfigSource.TopicOverride);
        }

        foreach (var synonym in InheritedBy(topic, definition).AsSpan())
        {
            if (Set(image, synonym.BrokerName) is { } found)
                return new(Scale(found.Value, synonym.Multiplier), found.Source);
        }

        return new(definition.Default, ConfigSource.Default);
    }

    /// <summary>
    /// Returns the effective value of a broker config, falling back to its synonyms in coarser units.
    /// </summary>
    public EffectiveConfig BrokerConfig(MetadataImage image, ConfigDefinition definition)
    {
        if (Set(image, definition.Name) is { } own)
        {
            var isTooLow = own.Source != ConfigSource.StaticBroker && definition.IsBelowDynamicMinimum(own.Value);
            // DynamicMinimum is not null when isTooLow is true.
            return new(
                isTooLow ? definition.DynamicMinimum!.Value.ToString(CultureInfo.InvariantCulture) : own.Value,
                own.Source
            );
        }

        foreach (var synonym in definition.Synonyms.AsSpan())
        {
            if (Set(image, synonym.BrokerName) is { } found)
                return new(Scale(found.Value, synonym.Multiplier), found.Source);
        }

        return new(DefaultOf(image, definition), ConfigSource.Default);
    }

    /// <summary>
    /// Returns a topic config's values at every level, most specific first. The first is the effective value.
    /// </summary>
    public ImmutableArray<ConfigCandidate> TopicCandidates(
        MetadataImage image,
        TopicImage? topic,
        ConfigDefinition definition
    )
    {
        var candidates = ImmutableArray.CreateBuilder<ConfigCandidate>();
        if (topic is not null && topic.Configs.TryGetValue(definition.Name, out var set))
        {
            candidates.Add(new(definition.Name, set, ConfigSource.TopicOverride));
        }

        var inherited = InheritedBy(topic, definition);
        AddBrokerCandidates(candidates, image, inherited.Select(static synonym => synonym.BrokerName));
        var defaultName = inherited.IsEmpty ? definition.Name : inherited[0].BrokerName;
        if (definition.Default is not null)
            candidates.Add(new(defaultName, definition.Default, ConfigSource.Default));
        return candidates.ToImmutable();
    }

    /// <summary>Returns a broker config's values at every level, most specific first.</summary>
    public ImmutableArray<ConfigCandidate> BrokerCandidates(MetadataImage image, ConfigDefinition definition)
    {
        var candidates = ImmutableArray.CreateBuilder<ConfigCandidate>();
        AddBrokerCandidates(
            candidates,
            image,
            definition.Synonyms.Select(static synonym => synonym.BrokerName).Prepend(definition.Name)
        );
        if (DefaultOf(image, definition) is { } value)
            candidates.Add(new(definition.Name, value, ConfigSource.Default));
        return candidates.ToImmutable();
    }

    /// <summary>
    /// Returns a group's parsed configs. The broker configs that they depend on are static, so they are cached.
    /// </summary>
    public GroupSettings GroupSettings(MetadataImage image, string groupId) =>
        _groupSettings.GetOrAdd(
            image.ConfigsOfGroup(groupId),
            static (own, lookup) => new GroupSettings(own, name => lookup.BrokerValue(MetadataImage.Empty, name)),
            this
        );

    /// <summary>Returns the effective value of a broker config, or null if there is no such config.</summary>
    public string? BrokerValue(MetadataImage image, string name) =>
        BrokerConfigs.Registry.TryFind(name, out var definition) ? BrokerConfig(image, definition).Value : null;

    /// <summary>True if a broker config has its built-in default.</summary>
    internal bool IsDefault(MetadataImage image, string brokerName) => Set(image, brokerName) is null;

    /// <summary>Returns the candidates for a group config's value. The first is effective.</summary>
    internal ImmutableArray<ConfigCandidate> GroupCandidates(
        MetadataImage image,
        ImmutableSortedDictionary<string, string> own,
        ConfigDefinition definition
    )
    {
        // A group inherits from broker configs as a topic does.
        var inherited = TopicCandidates(image, topic: null, definition);
        return own.TryGetValue(definition.Name, out var set)
            ? [new(definition.Name, set.Trim(), ConfigSource.GroupOverride), .. inherited]
            : inherited;
    }

    /// <summary>
    /// Returns the broker configs that supply a topic's value. Coordinator state is always fsynced, regardless of the
    /// default for ordinary topics (ADR 0006).
    /// </summary>
    private static ImmutableArray<ConfigSynonym> InheritedBy(TopicImage? topic, ConfigDefinition definition) =>
        topic is { IsInternal: true } && definition.Name == TopicConfigs.RaftLogDurability ? [] : definition.Synonyms;

    private string? DefaultOf(MetadataImage image, ConfigDefinition definition) =>
        image.ReplicatesByDefault && definition.Name == BrokerConfigs.DefaultReplicationFactor
            ? BrokerConfigs.ReplicatedDefaultFactor.ToString(CultureInfo.InvariantCulture)
            : BrokerDefaults.GetValueOrDefault(definition.Name) ?? definition.Default;

    private static string Scale(string value, long multiplier)
    {
        if (multiplier == 1)
            return value;
        var scaled = (Int128)long.Parse(value, CultureInfo.InvariantCulture) * multiplier;
        // A negative value in minutes or hours means "no limit", which is -1 in milliseconds.
        if (scaled < 0)
            return "-1";
        return scaled > long.MaxValue
            ? long.MaxValue.ToString(CultureInfo.InvariantCulture)
            : scaled.ToString(CultureInfo.InvariantCulture);
    }

    private void AddBrokerCandidates(
        ImmutableArray<ConfigCandidate>.Builder candidates,
        MetadataImage image,
        IEnumerable<string> names
    )
    {
        var list = names.ToArray();
        foreach (var name in list)
        {
            if (image.FindBrokerConfig(broker, name) is { } own)
                candidates.Add(new(name, own, ConfigSource.DynamicBroker));
        }

        foreach (var name in list)
        {
            if (image.DefaultBrokerConfigs.TryGetValue(name, out var all))
                candidates.Add(new(name, all, ConfigSource.DynamicDefaultBroker));
        }

        foreach (var name in list)
        {
            if (statics.Find(name) is { } value)
                candidates.Add(new(name, value, ConfigSource.StaticBroker));
        }
    }

    private (string Value, ConfigSource Source)? Set(MetadataImage image, string brokerName)
    {
        if (image.FindBrokerConfig(broker, brokerName) is { } own)
            return (own.Trim(), ConfigSource.DynamicBroker);
        if (image.DefaultBrokerConfigs.TryGetValue(brokerName, out var all))
            return (all.Trim(), ConfigSource.DynamicDefaultBroker);
        return statics.Find(brokerName) is { } value ? (value, ConfigSource.StaticBroker) : null;
    }

    private sealed record CachedTopicSettings(
        TopicSettings Settings,
        ImmutableSortedDictionary<int, ImmutableSortedDictionary<string, string>> BrokerConfigs,
        ImmutableSortedDictionary<string, string> DefaultBrokerConfigs
    )
    {
        public bool IsValidFor(MetadataImage image) =>
            ReferenceEquals(BrokerConfigs, image.BrokerConfigs)
            && ReferenceEquals(DefaultBrokerConfigs, image.DefaultBrokerConfigs);
    }
}
