using System.Collections.Frozen;
using System.Collections.Immutable;
using RaftLog.Primitives;

namespace RaftLog.Configs;

/// <summary>A validation error in one static config.</summary>
/// <param name="Name">The key as it was given.</param>
/// <param name="Problem">The error message, with a suggestion if there is one.</param>
public readonly record struct ConfigProblem(string Name, string Problem);

/// <summary>
/// One broker's static configuration (broker.yaml including <c>topicDefaults</c> and <c>groups</c>, environment,
/// command line), keyed by broker config name. Immutable.
/// </summary>
public sealed class StaticConfigs
{
    private readonly FrozenDictionary<string, string> _values;

    private StaticConfigs(Dictionary<string, string> values) =>
        _values = values.ToFrozenDictionary(StringComparer.Ordinal);

    /// <summary>Nothing is set.</summary>
    public static StaticConfigs Empty { get; } = new([]);

    /// <summary>
    /// Accepts broker config names (<c>log.retention.ms</c>) and topic config names (<c>retention.ms</c>, which sets
    /// the topic default). Setting a config twice, under either name, is an error. Invalid entries are skipped and
    /// reported in <c>problems</c>.
    /// </summary>
    public static StaticConfigs Create(
        IEnumerable<KeyValuePair<string, string>> given,
        out ImmutableArray<ConfigProblem> problems
    )
    {
        var values = new Dictionary<string, string>(StringComparer.Ordinal);
        var found = ImmutableArray.CreateBuilder<ConfigProblem>();
        foreach (var (name, value) in given)
        {
            if (BrokerNameOf(name) is not { } definition)
            {
                found.Add(new(name, $"Unknown config name: {name}{Suggestion(name)}"));
            }
            else if ((BrokerConfigs.Registry.Find(name) ?? TopicConfigs.Registry.Find(name)!).Check(value) is { } wrong)
            {
                found.Add(new(name, wrong));
            }
            else if (!values.TryAdd(definition.Name, value.Trim()))
            {
                found.Add(new(name, $"{name} is given twice (as {definition.Name})"));
            }
        }

        problems = found.ToImmutable();
        return new StaticConfigs(values);
    }

    /// <summary>The value set for a broker config, or null.</summary>
    public string? Find(string brokerConfigName) => _values.GetValueOrDefault(brokerConfigName);

    private static ConfigDefinition? BrokerNameOf(string name)
    {
        if (BrokerConfigs.Registry.TryFind(name, out var definition))
            return definition;
        if (!TopicConfigs.Registry.TryFind(name, out var topic) || topic.Synonyms.IsEmpty)
            return null;
        return BrokerConfigs.Registry.Find(topic.Synonyms[0].BrokerName);
    }

    private static string Suggestion(string name)
    {
        var known = TopicConfigs
            .Registry.Definitions.Where(static definition => !definition.Synonyms.IsEmpty)
            .Concat(BrokerConfigs.Registry.Definitions)
            .Select(static definition => definition.Name);

        // By its spelling, retention.hours is closer to retention.bytes than to log.retention.hours.
        var suggestion = BrokerConfigs.Registry.Find($"log.{name}")?.Name ?? Spelling.Closest(name, known);
        return suggestion is null ? "" : $". Did you mean {suggestion}?";
    }
}
