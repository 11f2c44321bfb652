using System.Text.Json.Serialization;

namespace RaftLog.Admin.Models;

/// <summary>The configs of a topic or a broker.</summary>
/// <param name="Items">All configs, sorted by name.</param>
internal sealed record ConfigList(IReadOnlyList<ConfigValue> Items);

/// <summary>A config and its effective value.</summary>
/// <param name="Name">The Kafka config name.</param>
/// <param name="Value">The value, or null if it is unset or sensitive.</param>
/// <param name="Source">
/// The value's source: topic override, broker override, cluster-wide default, broker file, or built-in default.
/// </param>
/// <param name="IsReadOnly">True if the config cannot be changed at runtime.</param>
/// <param name="IsSensitive">True for a secret.</param>
/// <param name="Documentation">A description of the config.</param>
internal sealed record ConfigValue(
    string Name,
    string? Value,
    ValueSource Source,
    bool IsReadOnly,
    bool IsSensitive,
    string? Documentation
);

/// <summary>The source of a config value.</summary>
[JsonConverter(typeof(CamelCaseEnumConverter<ValueSource>))]
internal enum ValueSource
{
    Topic,
    Broker,
    Cluster,
    File,
    Default,
}
