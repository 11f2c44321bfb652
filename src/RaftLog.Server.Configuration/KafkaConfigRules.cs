using RaftLog.Configs;
using RaftLog.Server.Configuration;

namespace RaftLog.Server.Hosting;

/// <summary>
/// Defines the Kafka configs allowed in broker.yaml. <c>topicDefaults</c> accepts topic configs that have a broker-wide
/// default, the partition and replica counts for new topics, and broker-wide log settings. <c>groups</c> and
/// <c>transactions</c> accept their coordinators' settings.
/// </summary>
public sealed class KafkaConfigRules : IKafkaConfigRules
{
    private static readonly string[] Others =
    [
        BrokerConfigs.NumPartitions,
        BrokerConfigs.DefaultReplicationFactor,
        BrokerConfigs.LogRetentionCheckIntervalMs,
        BrokerConfigs.ProducerIdExpirationMs,
        BrokerConfigs.LogCleanerBackoffMs,
        BrokerConfigs.LogCleanerDedupeBufferSize,
        BrokerConfigs.LogCleanerIoMaxBytesPerSecond,
        BrokerConfigs.LogCleanerThreads,
    ];

    /// <inheritdoc/>
    public IReadOnlyCollection<string> TopicNames { get; } =
    [
        .. TopicConfigs
            .Registry.Definitions.Where(d => !d.Synonyms.IsEmpty)
            .Select(d => d.Name)
            .Concat(Others)
            .Order(StringComparer.Ordinal),
    ];

    /// <inheritdoc/>
    public IReadOnlyCollection<string> GroupNames { get; } =
    [.. BrokerConfigs.GroupConfigNames.Order(StringComparer.Ordinal)];

    /// <inheritdoc/>
    public IReadOnlyCollection<string> TransactionNames { get; } =
    [.. BrokerConfigs.TransactionConfigNames.Order(StringComparer.Ordinal)];

    /// <inheritdoc/>
    public string? ProblemWith(string name, string value)
    {
        _ = StaticConfigs.Create([new(name, value)], out var problems);
        if (problems.IsEmpty)
            return null;
        var definition = BrokerConfigs.Registry.Find(name) ?? TopicConfigs.Registry.Find(name);
        return definition is null || BoundsOf(definition) is not { } bounds
            ? problems[0].Problem
            : $"{problems[0].Problem} ({bounds})";
    }

    /// <summary>
    /// Describes an integer config's valid range, which Kafka's error messages omit. Returns null for other types.
    /// </summary>
    private static string? BoundsOf(ConfigDefinition definition)
    {
        long? most = definition.Type switch
        {
            ConfigType.Int => int.MaxValue,
            ConfigType.Short => short.MaxValue,
            ConfigType.Long => long.MaxValue,
            _ => null,
        };
        if (most is null)
            return null;
        var unit =
            definition.Name.EndsWith(".ms", StringComparison.Ordinal) ? $"; units: {Units.OfDurations}"
            : definition.Name.EndsWith(".bytes", StringComparison.Ordinal) ? $"; units: {Units.OfSizes}"
            : "";
        return $"a whole number from {definition.Minimum ?? -most - 1} to {definition.Maximum ?? most}{unit}";
    }
}
