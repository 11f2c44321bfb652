using RaftLog.Configs;
using RaftLog.Server.Configuration.DropIn;

namespace RaftLog.Server.Configuration;

/// <summary>Explains an unknown key with dots: one of Kafka's configs, or a path that is not nested.</summary>
internal static class DottedKeys
{
    private static readonly (string Key, string[] Configs)[] KafkaNames =
    [
        .. KafkaVariables.DirectMappings,
        ("node.dataDir", ["log.dirs", "log.dir"]),
        ("listeners.N.advertised", ["advertised.listeners"]),
        ("listeners.N.security", [BrokerConfigs.ListenerSecurityProtocolMap]),
        ("listeners.N.sasl.mechanisms", [BrokerConfigs.SaslEnabledMechanisms]),
        ("security.authorizer", ["authorizer.class.name"]),
        ("security.superUsers", ["super.users"]),
        ("security.allowEveryoneIfNoAcl", ["allow.everyone.if.no.acl.found"]),
    ];

    /// <summary>Returns the suffix of the "unknown key" message, or null if the name is neither.</summary>
    /// <param name="name">The unknown key.</param>
    /// <param name="value">Its value.</param>
    /// <param name="keys">The keys beside it.</param>
    internal static string? HintFor(string name, string value, IReadOnlyList<ConfigKey> keys)
    {
        if (name.Split('.', 2) is not [var first, var rest])
            return null;
        if (keys.Any(key => key.Name == first && key.Shape != KeyShape.Value))
            return $"; YAML nests keys, so write '{rest}' indented under '{first}:'";
        if (!keys.OfType<KafkaConfigsKey>().Any())
            return null;
        if (Array.Find(KafkaNames, each => each.Configs.Contains(name)).Key is { } own)
            return $"; Kafka's {name} is {own} here";
        if (keys.OfType<KafkaConfigsKey>().FirstOrDefault(key => key.ConfigNames.Contains(name)) is { } section)
            return $"; it belongs under '{section.Name}'";
        return KafkaConfigsKey.TopicFormOf(name, value) is { } form ? $"; write '{form}' under 'topicDefaults'" : null;
    }
}
