using static RaftLog.Server.Configuration.Keys<RaftLog.Server.Configuration.SchemaRegistryOptions>;

namespace RaftLog.Server.Configuration;

/// <summary>The keys and checks of the <c>schemaRegistry</c> section.</summary>
internal static class SchemaRegistryKeys
{
    internal const string Name = "schemaRegistry";

    internal static SectionKey<BrokerOptions, SchemaRegistryOptions> Section() =>
        new(
            Name,
            o => o.SchemaRegistry,
            "The built-in schema registry, with Confluent's REST API.",
            Key(
                "port",
                new Optional<int>(AddressTypes.Port),
                o => o.Port,
                (o, v) => o.Port = v,
                "The port, usually 8081; 0 picks a free one. Null disables the endpoint."
            ),
            TextKey(
                "listener",
                "the name of a listener",
                o => o.Listener,
                (o, v) => o.Listener = v,
                "The Kafka listener whose address, TLS settings and authentication the registry uses. Null selects the first listener."
            ),
            Key(
                "memoryMax",
                new Size(1 << 20, 1L << 40),
                o => o.MemoryMax,
                (o, v) => o.MemoryMax = v,
                "The memory that the stored schemas may use on the registry's leader. Above it, new schemas are rejected."
            )
        );

    /// <summary>
    /// Returns the listener that the registry shares its settings with, and the port; null if disabled.
    /// </summary>
    internal static (ListenerOptions Listener, int Port)? EndpointOf(BrokerOptions options) =>
        options.SchemaRegistry is { Port: { } port, Listener: var name }
        && options.Listeners.Find(each => name is null || each.Name == name) is { } listener
            ? (listener, port)
            : null;

    internal static void AddErrors(BrokerOptions options, ConfigErrors errors)
    {
        if (options.SchemaRegistry.Listener is { } name && !options.Listeners.Exists(each => each.Name == name))
            errors.Add(
                $"{Name}.listener",
                $"'{name}' is not the name of a listener; use one of {string.Join(", ", options.Listeners.Select(static each => each.Name))}"
            );
    }

    internal static void AddWarnings(BrokerOptions options, List<string> warnings)
    {
        if (
            EndpointOf(options) is ({ Security: ListenerSecurity.SaslPlaintext } listener, _)
            && !BrokerOptionsChecks.IsLoopback(listener.Address)
        )
            warnings.Add(
                $"the schema registry uses the unencrypted listener '{listener.Name}': its clients send their passwords in clear text; set {Name}.listener to a listener with TLS"
            );
    }
}
