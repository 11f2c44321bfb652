using static RaftLog.Configs.Define;

namespace RaftLog.Configs;

/// <summary>
/// The broker configs that clients, command-line tools and UIs read, under Kafka's names. Configs that are dynamic in
/// Kafka are dynamic here; the rest are set in broker.yaml and are read-only.
/// </summary>
public static class BrokerConfigs
{
    /// <summary><c>advertised.listeners</c></summary>
    public const string AdvertisedListeners = "advertised.listeners";

    /// <summary><c>auto.create.topics.enable</c></summary>
    public const string AutoCreateTopicsEnable = "auto.create.topics.enable";

    /// <summary><c>broker.id</c></summary>
    public const string BrokerId = "broker.id";

    /// <summary><c>broker.rack</c></summary>
    public const string BrokerRack = "broker.rack";

    /// <summary><c>connections.max.idle.ms</c></summary>
    public const string ConnectionsMaxIdleMs = "connections.max.idle.ms";

    /// <summary><c>controller.quorum.auto.join.enable</c></summary>
    public const string ControllerQuorumAutoJoinEnable = "controller.quorum.auto.join.enable";

    /// <summary><c>default.replication.factor</c></summary>
    public const string DefaultReplicationFactor = "default.replication.factor";

    /// <summary>The default replication factor of a cluster that was formed with this many seeds.</summary>
    public const short ReplicatedDefaultFactor = 3;

    /// <summary><c>delete.topic.enable</c></summary>
    public const string DeleteTopicEnable = "delete.topic.enable";

    /// <summary><c>fetch.max.bytes</c></summary>
    public const string FetchMaxBytes = "fetch.max.bytes";

    /// <summary><c>group.consumer.assignors</c></summary>
    public const string GroupConsumerAssignors = "group.consumer.assignors";

    /// <summary><c>group.consumer.heartbeat.interval.ms</c></summary>
    public const string GroupConsumerHeartbeatIntervalMs = "group.consumer.heartbeat.interval.ms";

    /// <summary><c>group.consumer.max.heartbeat.interval.ms</c></summary>
    public const string GroupConsumerMaxHeartbeatIntervalMs = "group.consumer.max.heartbeat.interval.ms";

    /// <summary><c>group.consumer.max.session.timeout.ms</c></summary>
    public const string GroupConsumerMaxSessionTimeoutMs = "group.consumer.max.session.timeout.ms";

    /// <summary><c>group.consumer.max.size</c></summary>
    public const string GroupConsumerMaxSize = "group.consumer.max.size";

    /// <summary><c>group.consumer.migration.policy</c></summary>
    public const string GroupConsumerMigrationPolicy = "group.consumer.migration.policy";

    /// <summary><c>group.consumer.min.heartbeat.interval.ms</c></summary>
    public const string GroupConsumerMinHeartbeatIntervalMs = "group.consumer.min.heartbeat.interval.ms";

    /// <summary><c>group.consumer.min.session.timeout.ms</c></summary>
    public const string GroupConsumerMinSessionTimeoutMs = "group.consumer.min.session.timeout.ms";

    /// <summary><c>group.consumer.session.timeout.ms</c></summary>
    public const string GroupConsumerSessionTimeoutMs = "group.consumer.session.timeout.ms";

    /// <summary><c>group.initial.rebalance.delay.ms</c></summary>
    public const string GroupInitialRebalanceDelayMs = "group.initial.rebalance.delay.ms";

    /// <summary><c>group.max.session.timeout.ms</c></summary>
    public const string GroupMaxSessionTimeoutMs = "group.max.session.timeout.ms";

    /// <summary><c>group.max.size</c></summary>
    public const string GroupMaxSize = "group.max.size";

    /// <summary><c>group.min.session.timeout.ms</c></summary>
    public const string GroupMinSessionTimeoutMs = "group.min.session.timeout.ms";

    /// <summary><c>leader.replication.throttled.rate</c></summary>
    public const string LeaderReplicationThrottledRate = "leader.replication.throttled.rate";

    /// <summary><c>listeners</c></summary>
    public const string Listeners = "listeners";

    /// <summary><c>listener.security.protocol.map</c></summary>
    public const string ListenerSecurityProtocolMap = "listener.security.protocol.map";

    /// <summary><c>log.cleaner.backoff.ms</c></summary>
    public const string LogCleanerBackoffMs = "log.cleaner.backoff.ms";

    /// <summary><c>log.cleaner.dedupe.buffer.size</c></summary>
    public const string LogCleanerDedupeBufferSize = "log.cleaner.dedupe.buffer.size";

    /// <summary><c>log.cleaner.io.max.bytes.per.second</c></summary>
    public const string LogCleanerIoMaxBytesPerSecond = "log.cleaner.io.max.bytes.per.second";

    /// <summary><c>log.cleaner.threads</c></summary>
    public const string LogCleanerThreads = "log.cleaner.threads";

    /// <summary><c>log.dir</c></summary>
    public const string LogDir = "log.dir";

    /// <summary><c>log.dirs</c></summary>
    public const string LogDirs = "log.dirs";

    /// <summary><c>log.retention.check.interval.ms</c></summary>
    public const string LogRetentionCheckIntervalMs = "log.retention.check.interval.ms";

    /// <summary><c>max.connections</c></summary>
    public const string MaxConnections = "max.connections";

    /// <summary><c>max.connections.per.ip</c></summary>
    public const string MaxConnectionsPerIp = "max.connections.per.ip";

    /// <summary><c>max.incremental.fetch.session.cache.slots</c></summary>
    public const string MaxIncrementalFetchSessionCacheSlots = "max.incremental.fetch.session.cache.slots";

    /// <summary><c>node.id</c></summary>
    public const string NodeId = "node.id";

    /// <summary><c>num.partitions</c></summary>
    public const string NumPartitions = "num.partitions";

    /// <summary><c>offset.metadata.max.bytes</c></summary>
    public const string OffsetMetadataMaxBytes = "offset.metadata.max.bytes";

    /// <summary>The default of <see cref="OffsetMetadataMaxBytes"/>.</summary>
    public const int OffsetMetadataMaxBytesDefault = 4096;

    /// <summary><c>offsets.retention.check.interval.ms</c></summary>
    public const string OffsetsRetentionCheckIntervalMs = "offsets.retention.check.interval.ms";

    /// <summary><c>offsets.retention.minutes</c></summary>
    public const string OffsetsRetentionMinutes = "offsets.retention.minutes";

    /// <summary><c>offsets.topic.num.partitions</c></summary>
    public const string OffsetsTopicNumPartitions = "offsets.topic.num.partitions";

    /// <summary><c>offsets.topic.replication.factor</c></summary>
    public const string OffsetsTopicReplicationFactor = "offsets.topic.replication.factor";

    /// <summary><c>offsets.topic.segment.bytes</c></summary>
    public const string OffsetsTopicSegmentBytes = "offsets.topic.segment.bytes";

    /// <summary><c>producer.id.expiration.ms</c></summary>
    public const string ProducerIdExpirationMs = "producer.id.expiration.ms";

    /// <summary><c>replica.selector.class</c></summary>
    public const string ReplicaSelectorClass = "replica.selector.class";

    /// <summary><c>allow.everyone.if.no.acl.found</c></summary>
    public const string AllowEveryoneIfNoAclFound = "allow.everyone.if.no.acl.found";

    /// <summary><c>authorizer.class.name</c></summary>
    public const string AuthorizerClassName = "authorizer.class.name";

    /// <summary><c>sasl.enabled.mechanisms</c></summary>
    public const string SaslEnabledMechanisms = "sasl.enabled.mechanisms";

    /// <summary><c>socket.request.max.bytes</c></summary>
    public const string SocketRequestMaxBytes = "socket.request.max.bytes";

    /// <summary><c>ssl.client.auth</c></summary>
    public const string SslClientAuth = "ssl.client.auth";

    /// <summary><c>transaction.state.log.num.partitions</c></summary>
    public const string TransactionStateLogNumPartitions = "transaction.state.log.num.partitions";

    /// <summary><c>transaction.state.log.replication.factor</c></summary>
    public const string TransactionStateLogReplicationFactor = "transaction.state.log.replication.factor";

    /// <summary><c>transaction.state.log.segment.bytes</c></summary>
    public const string TransactionStateLogSegmentBytes = "transaction.state.log.segment.bytes";

    /// <summary><c>transaction.max.timeout.ms</c></summary>
    public const string TransactionMaxTimeoutMs = "transaction.max.timeout.ms";

    /// <summary><c>transactional.id.expiration.ms</c></summary>
    public const string TransactionalIdExpirationMs = "transactional.id.expiration.ms";

    /// <summary><c>transaction.remove.expired.transaction.cleanup.interval.ms</c></summary>
    public const string TransactionalIdExpiryCheckMs = "transaction.remove.expired.transaction.cleanup.interval.ms";

    /// <summary>
    /// The lowest connection limit that can be set dynamically, so that admin tools can still connect to revert the
    /// setting.
    /// </summary>
    private const int ConnectionsMin = 10;

    private const string RackAwareSelector = "org.apache.kafka.common.replica.RackAwareReplicaSelector";

    /// <summary>The configs that transaction coordinators use.</summary>
    public static IReadOnlyList<string> TransactionConfigNames { get; } =
    [
        TransactionMaxTimeoutMs,
        TransactionalIdExpirationMs,
        TransactionalIdExpiryCheckMs,
        TransactionStateLogNumPartitions,
        TransactionStateLogReplicationFactor,
        TransactionStateLogSegmentBytes,
    ];

    /// <summary>The configs that group coordinators use.</summary>
    public static IReadOnlyList<string> GroupConfigNames { get; } =
    [
        GroupInitialRebalanceDelayMs,
        GroupMaxSessionTimeoutMs,
        GroupMaxSize,
        GroupMinSessionTimeoutMs,
        OffsetMetadataMaxBytes,
        OffsetsRetentionCheckIntervalMs,
        OffsetsRetentionMinutes,
        OffsetsTopicNumPartitions,
        OffsetsTopicReplicationFactor,
        OffsetsTopicSegmentBytes,
        GroupConsumerAssignors,
        GroupConsumerHeartbeatIntervalMs,
        GroupConsumerMaxHeartbeatIntervalMs,
        GroupConsumerMaxSessionTimeoutMs,
        GroupConsumerMaxSize,
        GroupConsumerMigrationPolicy,
        GroupConsumerMinHeartbeatIntervalMs,
        GroupConsumerMinSessionTimeoutMs,
        GroupConsumerSessionTimeoutMs,
        .. ShareConfigs.OfBrokers().Select(static definition => definition.Name),
    ];

    /// <summary>All broker configs.</summary>
    public static ConfigRegistry Registry { get; } =
        new([
            .. TopicDefaults(),
            .. CoarserUnits(),
            .. Identity(),
            .. Topics(),
            .. Limits(),
            .. Groups(),
            .. Transactions(),
            .. ConsumerGroups(),
            .. ShareConfigs.OfBrokers(),
            .. Replication(),
            .. Cleaner(),
            .. TuningConfigs.Definitions(),
            .. OperationsConfigs.Definitions(),
        ]);

    /// <summary>
    /// Defines the broker configs that supply topic defaults: the first broker synonym of each topic config that has a
    /// synonym.
    /// </summary>
    private static IEnumerable<ConfigDefinition> TopicDefaults() =>
        TopicConfigs
            .Registry.Definitions.Where(static definition => !definition.Synonyms.IsEmpty)
            .Select(static definition => BrokerDefaultOf(definition, definition.Synonyms[0].BrokerName));

    /// <summary>
    /// Kafka's variants of millisecond configs in minutes or hours. Their defaults match those of the millisecond
    /// configs.
    /// </summary>
    private static ConfigDefinition[] CoarserUnits() =>
        [
            Int(
                "log.retention.hours",
                168,
                "The retention time in hours. log.retention.ms and log.retention.minutes take precedence."
            ),
            Int("log.retention.minutes", null, "The retention time in minutes. log.retention.ms takes precedence."),
            Int("log.roll.hours", 168, "The segment roll time in hours. log.roll.ms takes precedence.", 1),
            Int(
                "log.roll.jitter.hours",
                0,
                "The segment roll jitter in hours. log.roll.jitter.ms takes precedence.",
                0
            ),
            Long(
                "log.flush.scheduler.interval.ms",
                long.MaxValue,
                "Kafka's flush check interval. Stored and reported only; raftlog.durability controls fsync.",
                0
            ),
        ];

    private static ConfigDefinition[] Identity() =>
        [
            Int(NodeId, null, "The node id of this broker.", 0),
            Int(BrokerId, null, "The node id of this broker; the older name of node.id.", 0),
            Text(
                BrokerRack,
                null,
                "The rack or zone of this broker. The replicas of a new partition are spread across racks."
            ),
            Text(
                "process.roles",
                "broker,controller",
                "The roles of this process. Every RaftLog broker can be both broker and controller."
            ),
            List(Listeners, "PLAINTEXT://127.0.0.1:9092", "The addresses this broker listens on for Kafka clients."),
            List(AdvertisedListeners, null, "The addresses that this broker advertises to clients."),
            Text(
                ListenerSecurityProtocolMap,
                "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL",
                "The security protocol of each listener."
            ),
            Text(
                "inter.broker.listener.name",
                null,
                "Unused: brokers communicate over RaftLog's peer protocol, not over a Kafka listener."
            ),
            Text(
                "inter.broker.protocol.version",
                ClusterFeatures.MetadataVersionName,
                "The Kafka release that this broker is compatible with, for tools that detect the version."
            ),
            List(LogDir, "data", "The data directory. log.dirs takes precedence."),
            List(LogDirs, null, "The data directories of this broker."),
            Text(
                AuthorizerClassName,
                "",
                "The Kafka authorizer class equivalent to security.authorizer in broker.yaml; empty when authorization is disabled."
            ),
            Boolean(AllowEveryoneIfNoAclFound, false, "Whether a resource without ACLs is open to all clients."),
            List(SaslEnabledMechanisms, "", "The SASL mechanisms clients may authenticate with."),
            Text(SslClientAuth, "none", "Whether clients must present a certificate.", "required", "requested", "none"),
        ];

    private static ConfigDefinition[] Topics() =>
        [
            Boolean(AutoCreateTopicsEnable, true, "Whether a metadata request for an unknown topic creates the topic."),
            Boolean(DeleteTopicEnable, true, "Whether topics can be deleted."),
            Int(NumPartitions, 1, "The default number of partitions for a new topic.", 1),
            Int(
                DefaultReplicationFactor,
                1,
                "The default replication factor for a new topic. If it is not set, a cluster that was formed with three or more seeds uses 3.",
                1,
                short.MaxValue
            ),
            Boolean(
                "auto.leader.rebalance.enable",
                true,
                "Whether leadership returns to preferred replicas automatically."
            ),
            Long(
                LogRetentionCheckIntervalMs,
                300_000,
                "The interval between retention checks, in ms. The effective minimum is one second.",
                1
            ),
        ];

    private static ConfigDefinition[] Cleaner() =>
        [
            Long(
                    LogCleanerBackoffMs,
                    15_000,
                    "The interval at which leaders check for logs to compact, in ms. The effective minimum is one second.",
                    0
                )
                .Dynamic(),
            Long(
                    LogCleanerDedupeBufferSize,
                    134_217_728,
                    "The memory limit for compaction's key map, in bytes; clamped to between 1 MiB and 2 GiB."
                )
                .Dynamic(),
            Double(
                    LogCleanerIoMaxBytesPerSecond,
                    "1.7976931348623157E308",
                    "Throttles compaction's combined reads and writes, in bytes per second; 0 or less for no limit."
                )
                .Dynamic(),
            Int(
                    LogCleanerThreads,
                    1,
                    "0 pauses compaction on a broker. With any other value, the broker compacts one log at a time.",
                    0
                )
                .Dynamic(),
        ];

    private static ConfigDefinition[] Limits() =>
        [
            Int(SocketRequestMaxBytes, 104_857_600, "The maximum size of a client request, in bytes.", 1),
            Int(
                FetchMaxBytes,
                57_671_680,
                "The maximum size of a fetch response, in bytes, even if the consumer requests more.",
                1024
            ),
            Long(
                ConnectionsMaxIdleMs,
                600_000,
                "How long a connection may be idle before the broker closes it, in ms."
            ),
            Long(
                "connections.max.reauth.ms",
                0,
                "The SASL session lifetime after which a client must re-authenticate, in ms; 0 for no limit."
            ),
            Int(
                    MaxConnections,
                    int.MaxValue,
                    "The maximum number of connections to the broker. Lowering it does not close existing connections.",
                    0
                )
                .Dynamic(ConnectionsMin),
            Int(
                    MaxConnectionsPerIp,
                    int.MaxValue,
                    "The maximum number of connections from one IP address. Lowering it does not close existing connections.",
                    0
                )
                .Dynamic(ConnectionsMin),
            Int(
                MaxIncrementalFetchSessionCacheSlots,
                1000,
                "The maximum number of cached incremental fetch sessions.",
                0
            ),
            Int("request.timeout.ms", 30_000, "The timeout for inter-broker requests, in ms."),
        ];

    private static ConfigDefinition[] Groups() =>
        [
            Int(
                OffsetsRetentionMinutes,
                10_080,
                "How long committed offsets of an empty group are kept, in minutes.",
                1
            ),
            Long(
                OffsetsRetentionCheckIntervalMs,
                600_000,
                "The interval between checks for expired offsets, in ms.",
                1
            ),
            Int(
                OffsetMetadataMaxBytes,
                OffsetMetadataMaxBytesDefault,
                "The maximum size of a committed offset's metadata, in bytes."
            ),
            Int(OffsetsTopicNumPartitions, 50, "The number of partitions that __consumer_offsets is created with.", 1),
            Short(
                OffsetsTopicReplicationFactor,
                3,
                "The replication factor of __consumer_offsets, capped at the number of seed brokers.",
                1
            ),
            Int(
                OffsetsTopicSegmentBytes,
                104_857_600,
                "The segment size of __consumer_offsets, capped at 4 MiB.",
                1024
            ),
            Int(GroupMinSessionTimeoutMs, 6000, "The minimum session timeout that a consumer may request, in ms."),
            Int(GroupMaxSessionTimeoutMs, 1_800_000, "The maximum session timeout that a consumer may request, in ms."),
            Int(
                GroupInitialRebalanceDelayMs,
                3000,
                "The time a new group waits for more members before its first rebalance, in ms; by default 3000 in a cluster and 0 on a single broker."
            ),
            Int(GroupMaxSize, int.MaxValue, "The maximum number of members in a group.", 1),
        ];

    private static ConfigDefinition[] Transactions() =>
        [
            Int(
                TransactionStateLogNumPartitions,
                50,
                "The number of partitions that __transaction_state is created with.",
                1
            ),
            Short(
                TransactionStateLogReplicationFactor,
                3,
                "The replication factor of __transaction_state, capped at the number of seed brokers.",
                1
            ),
            Int(
                "transaction.state.log.min.isr",
                2,
                "Kafka's min.insync.replicas for __transaction_state. RaftLog always requires a majority instead.",
                1
            ),
            Int(
                TransactionStateLogSegmentBytes,
                104_857_600,
                "The segment size of __transaction_state, capped at 4 MiB.",
                1024
            ),
            Int(
                TransactionMaxTimeoutMs,
                900_000,
                "The maximum transaction timeout that a producer may request, in ms.",
                1
            ),
            Int(
                TransactionalIdExpirationMs,
                604_800_000,
                "The time after which an unused transactional id expires, in ms.",
                1
            ),
            Int(
                TransactionalIdExpiryCheckMs,
                3_600_000,
                "The interval between checks for expired transactional ids, in ms.",
                1
            ),
            Int(
                "transaction.abort.timed.out.transaction.cleanup.interval.ms",
                10_000,
                "Kafka's check interval for timed-out transactions. RaftLog uses a timer per transaction instead.",
                1
            ),
            Int(
                    ProducerIdExpirationMs,
                    86_400_000,
                    "The time after which a partition expires an idle producer id, in ms.",
                    1
                )
                .Dynamic(),
        ];

    private static ConfigDefinition[] ConsumerGroups() =>
        [
            List(
                GroupConsumerAssignors,
                "uniform,range",
                "The server-side assignors that consumers may request. The first is the default.",
                "uniform",
                "range"
            ),
            Int(
                GroupConsumerHeartbeatIntervalMs,
                5000,
                "The heartbeat interval for members that use the consumer protocol (KIP-848), in ms.",
                1
            ),
            Int(
                GroupConsumerMaxHeartbeatIntervalMs,
                15_000,
                "The upper bound for group.consumer.heartbeat.interval.ms, in ms.",
                1
            ),
            Int(
                GroupConsumerMaxSessionTimeoutMs,
                60_000,
                "The upper bound for group.consumer.session.timeout.ms, in ms.",
                1
            ),
            Int(
                GroupConsumerMaxSize,
                int.MaxValue,
                "The maximum number of members in a group that uses the consumer protocol (KIP-848).",
                1
            ),
            Text(
                GroupConsumerMigrationPolicy,
                "bidirectional",
                "Whether groups migrate online between the classic and consumer protocols, and in which direction.",
                "disabled",
                "upgrade",
                "downgrade",
                "bidirectional"
            ),
            Int(
                GroupConsumerMinHeartbeatIntervalMs,
                5000,
                "The lower bound for group.consumer.heartbeat.interval.ms, in ms.",
                1
            ),
            Int(
                GroupConsumerMinSessionTimeoutMs,
                45_000,
                "The lower bound for group.consumer.session.timeout.ms, in ms.",
                1
            ),
            Int(
                GroupConsumerSessionTimeoutMs,
                45_000,
                "The session timeout for members that use the consumer protocol (KIP-848), in ms.",
                1
            ),
        ];

    private static ConfigDefinition[] Replication() =>
        [
            Long(
                    LeaderReplicationThrottledRate,
                    long.MaxValue,
                    "Throttles the total bytes per second that a broker's leaders send to new replicas that are catching up; by default 100 MB.",
                    0
                )
                .Dynamic(),
            Long(
                    "follower.replication.throttled.rate",
                    long.MaxValue,
                    "Kafka's follower replication throttle, in bytes per second. Stored and reported only, for kafka-reassign-partitions.",
                    0
                )
                .Dynamic(),
            Long(
                    "replica.alter.log.dirs.io.max.bytes.per.second",
                    long.MaxValue,
                    "Kafka's throttle for moving replicas between log directories, in bytes per second. Stored and reported only, for kafka-reassign-partitions.",
                    0
                )
                .Dynamic(),
            Boolean(
                    ControllerQuorumAutoJoinEnable,
                    true,
                    "Whether this broker automatically becomes a metadata voter if it is listed in cluster.seeds. kafka-metadata-quorum remove-controller sets this to false."
                )
                .Dynamic(),
            Text(
                    ReplicaSelectorClass,
                    RackAwareSelector,
                    "Lets a consumer with client.rack fetch from a follower in its rack. If empty, only leaders serve consumers.",
                    RackAwareSelector,
                    ""
                )
                .Dynamic(),
            Long(
                "replica.lag.time.max.ms",
                30_000,
                "The maximum time a replica may lag and still be listed in the ISR, in ms."
            ),
        ];
}
