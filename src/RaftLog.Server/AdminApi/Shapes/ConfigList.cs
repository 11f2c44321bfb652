using System.Text.Json.Serialization;

namespace RaftLog.Server.AdminApi.Shapes;

/// <summary>The configs of a topic or a broker.</summary>
/// <param name="Items">All of them, by name.</param>
internal sealed record ConfigList(IReadOnlyList<ConfigValue> Items);

/// <summary>A config in force.</summary>
/// <param name="Name">Kafka's name for it.</param>
/// <param name="Value">Null when it has none, or is sensitive.</param>
/// <param name="Source">Where the value is set: for the topic, for the broker, for all brokers, in the broker's file, or nowhere.</param>
/// <param name="IsReadOnly">True when it cannot be changed while the broker runs.</param>
/// <param name="IsSensitive">True for a secret.</param>
/// <param name="Documentation">What it means.</param>
internal sealed record ConfigValue(string Name, string? Value, ValueSource Source, bool IsReadOnly, bool IsSensitive, string? Documentation);

/// <summary>Where a config is set.</summary>
[JsonConverter(typeof(InWords<ValueSource>))]
internal enum ValueSource
{
    Topic,
    Broker,
    Cluster,
    File,
    Default,
}
