using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using RaftLog.Primitives;

namespace RaftLog.Configs;

/// <summary>All configs of one kind of resource, by name. Immutable.</summary>
public sealed class ConfigRegistry
{
    private readonly FrozenDictionary<string, ConfigDefinition> _byName;
    private readonly FrozenDictionary<string, ConfigDefinition> _byBrokerSynonym;

    internal ConfigRegistry(IEnumerable<ConfigDefinition> definitions)
    {
        Definitions = [.. definitions.OrderBy(static definition => definition.Name, StringComparer.Ordinal)];
        _byName = Definitions.ToFrozenDictionary(static definition => definition.Name, StringComparer.Ordinal);
        _byBrokerSynonym = Definitions
            .SelectMany(static definition =>
                definition.Synonyms.Select(synonym => (synonym.BrokerName, Definition: definition))
            )
            .Where(pair => !_byName.ContainsKey(pair.BrokerName))
            .ToFrozenDictionary(static pair => pair.BrokerName, static pair => pair.Definition, StringComparer.Ordinal);
    }

    /// <summary>Every config, ordered by name (ordinal).</summary>
    public ImmutableArray<ConfigDefinition> Definitions { get; }

    /// <summary>The config of that name, or null.</summary>
    public ConfigDefinition? Find(string name) => _byName.GetValueOrDefault(name);

    /// <summary>Finds the config of that name; names are case-sensitive, as in Kafka.</summary>
    public bool TryFind(string name, [NotNullWhen(true)] out ConfigDefinition? definition) =>
        _byName.TryGetValue(name, out definition);

    /// <summary>The config that has this broker synonym under another name, or null.</summary>
    public ConfigDefinition? FindByBrokerSynonym(string brokerName) => _byBrokerSynonym.GetValueOrDefault(brokerName);

    /// <summary>
    /// Suggests a replacement for <paramref name="unknownName"/>: the config whose broker synonym it is, with or
    /// without the prefix <c>log.</c>, or else the name with the closest spelling. Returns null if no name is close.
    /// </summary>
    public string? Suggest(string unknownName) =>
        (FindByBrokerSynonym(unknownName) ?? FindByBrokerSynonym("log." + unknownName))?.Name
        ?? Spelling.Closest(unknownName, Definitions.Select(static definition => definition.Name));

    /// <summary>Returns the message suffix <c>. Did you mean X?</c>, or an empty string.</summary>
    internal string SuggestionFor(string unknownName) =>
        Suggest(unknownName) is { } name ? $". Did you mean {name}?" : "";
}
