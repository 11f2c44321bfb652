using static RaftLog.Server.Configuration.Keys<RaftLog.Server.Configuration.BrokerOptions>;

namespace RaftLog.Server.Configuration;

/// <summary>
/// The root of the table of configuration keys. A new option needs only a property and a key in its section.
/// </summary>
internal static class BrokerKeys
{
    /// <summary>
    /// Returns the top-level keys. <paramref name="rules"/> validates Kafka configs; null accepts all.
    /// </summary>
    public static ConfigKey<BrokerOptions>[] Root(IKafkaConfigRules? rules) =>
        [
            NodeKeys.Section(),
            ClusterKeys.Section(),
            ListenerKeys.Section(),
            AdminKeys.Section(),
            SchemaRegistryKeys.Section(),
            new KafkaConfigsKey(
                "topicDefaults",
                "topic config",
                o => o.TopicDefaults,
                r => r.TopicNames,
                rules,
                "Kafka's topic configs under Kafka's own names, for topics that do not set them. Names that end in `.ms` or `.bytes` also take units."
            ),
            new KafkaConfigsKey(
                "groups",
                "group coordinator config",
                o => o.Groups,
                r => r.GroupNames,
                rules,
                "Configs of the group coordinators: Kafka's broker configs `group.*`, `offsets.*` and `offset.metadata.max.bytes`, under Kafka's own names and with the same units. By default a new group waits 3 s for further members in a cluster, and not at all on a standalone broker (`group.initial.rebalance.delay.ms`)."
            ),
            new KafkaConfigsKey(
                "transactions",
                "transaction coordinator config",
                o => o.Transactions,
                r => r.TransactionNames,
                rules,
                "Configs of the transaction coordinators: Kafka's broker configs such as `transaction.max.timeout.ms` and `transactional.id.expiration.ms`, under Kafka's own names and with the same units."
            ),
            Flag(
                "autoCreateTopics",
                o => o.AutoCreateTopics,
                (o, v) => o.AutoCreateTopics = v,
                "Create a topic when a client first names it. Handy for development; switch it off in production."
            ),
            Flag(
                "deleteTopics",
                o => o.DeleteTopics,
                (o, v) => o.DeleteTopics = v,
                "Whether clients can delete topics: Kafka's `delete.topic.enable`. The controller's value applies, so set it on every broker."
            ),
            Flag(
                VariablePlaceholders.Key,
                o => o.ExpandVariables,
                (o, v) => o.ExpandVariables = v,
                "Expand `${NAME}`, `${NAME:-default}` and a leading `~` in the file's values. `$${` stands for `${`."
            ),
            Key(
                "memory",
                new Optional<long>(new Size(128 << 20, 1L << 40)),
                o => o.Memory,
                (o, v) => o.Memory = v,
                "The budget for resident memory, from which all buffers, queues and caches are sized. A lower limit of the container applies instead. Null uses only that limit."
            ),
            StorageKeys.Section(),
            TieringKeys.Section(),
            MirrorSourceKeys.Section(),
            NetworkKeys.Section(),
            LoggingKeys.Section(),
            MetricsKeys.Section(),
            SecurityKeys.Section(),
            new NotSupportedKey<BrokerOptions>("quotas", "quotas are stored in the cluster: use 'raftlog quota set'"),
            new NotSupportedKey<BrokerOptions>(
                "telemetry",
                "OTLP export is not supported by this version; see /metrics"
            ),
        ];

    /// <summary>Calls <paramref name="visit"/> for every supported key, including sections, in table order.</summary>
    public static void Describe(Action<KeyDescription> visit)
    {
        var defaults = new BrokerOptions();
        foreach (var key in Root(rules: null))
            key.Describe(defaults, key.Name, visit);
    }
}
