using static RaftLog.Coordination.Configs.Define;

namespace RaftLog.Coordination.Configs;

/// <summary>
/// The broker configs that clients, command-line tools and UIs read, under Kafka's names. Configs that are dynamic in Kafka are dynamic here; the
/// rest are set in broker.yaml and are read-only.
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

    /// <summary>The lowest connection limit that can be set dynamically, so that admin tools can still connect to revert it.</summary>
    private const int ConnectionsMin = 10;

    /// <summary>The configs that transaction coordinators use.</summary>
    public static IReadOnlyList<string> OfTransactions { get; } =
    [
        TransactionMaxTimeoutMs, TransactionalIdExpirationMs, TransactionalIdExpiryCheckMs,
        TransactionStateLogNumPartitions, TransactionStateLogReplicationFactor, TransactionStateLogSegmentBytes,
    ];

    /// <summary>The configs that group coordinators use.</summary>
    public static IReadOnlyList<string> OfGroups { get; } =
    [
        GroupInitialRebalanceDelayMs, GroupMaxSessionTimeoutMs, GroupMaxSize, GroupMinSessionTimeoutMs, OffsetMetadataMaxBytes,
        OffsetsRetentionCheckIntervalMs, OffsetsRetentionMinutes, OffsetsTopicNumPartitions, OffsetsTopicReplicationFactor, OffsetsTopicSegmentBytes,
        GroupConsumerAssignors, GroupConsumerHeartbeatIntervalMs, GroupConsumerMaxHeartbeatIntervalMs, GroupConsumerMaxSessionTimeoutMs,
        GroupConsumerMaxSize, GroupConsumerMigrationPolicy, GroupConsumerMinHeartbeatIntervalMs, GroupConsumerMinSessionTimeoutMs,
        GroupConsumerSessionTimeoutMs,
    ];

    /// <summary>All broker configs.</summary>
    public static ConfigRegistry Registry { get; } =
        new([
            .. TopicDefaults(), .. CoarserUnits(), .. Identity(), .. Topics(), .. Limits(), .. Coordinators(), .. ConsumerGroups(), .. Replication(),
            .. Cleaner(), .. TuningConfigs.Definitions(),
        ]);

    /// <summary>The first broker synonym of every topic config that has one.</summary>
    private static IEnumerable<ConfigDefinition> TopicDefaults() => TopicConfigs.Registry.Definitions
        .Where(static definition => !definition.Synonyms.IsEmpty)
        .Select(static definition => BrokerDefaultOf(definition, definition.Synonyms[0].BrokerName));

    /// <summary>Kafka's variants of millisecond configs in minutes or hours. Their defaults match those of the millisecond configs.</summary>
    private static ConfigDefinition[] CoarserUnits() =>
    [
        Int("log.retention.hours", 168, "As log.retention.ms, in hours; log.retention.ms and log.retention.minutes win over it."),
        Int("log.retention.minutes", null, "As log.retention.ms, in minutes; log.retention.ms wins over it."),
        Int("log.roll.hours", 168, "As log.roll.ms, in hours; log.roll.ms wins over it.", 1),
        Int("log.roll.jitter.hours", 0, "As log.roll.jitter.ms, in hours; log.roll.jitter.ms wins over it.", 0),
        Long("log.flush.scheduler.interval.ms", long.MaxValue, "Stored and reported; RaftLog flushes before it acknowledges.", 0),
    ];

    private static ConfigDefinition[] Identity() =>
    [
        Int(NodeId, null, "The stable number of this broker.", 0),
        Int(BrokerId, null, "The stable number of this broker; the older name of node.id.", 0),
        Text(BrokerRack, null, "The rack or zone of this broker. The replicas of a new partition are spread across racks."),
        Text("process.roles", "broker,controller", "What this process does; every RaftLog broker can do both."),
        List(Listeners, "PLAINTEXT://127.0.0.1:9092", "The addresses this broker listens on for Kafka clients."),
        List(AdvertisedListeners, null, "The addresses clients are told to connect to."),
        Text(ListenerSecurityProtocolMap,
            "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL", "The security protocol of each listener."),
        Text("inter.broker.listener.name", null, "Brokers speak RaftLog's own peer protocol to each other; no Kafka listener is used."),
        Text("inter.broker.protocol.version", ClusterFeatures.MetadataVersionName,
            "The Kafka release whose behaviour this broker shows, for tools that derive a version from it."),
        List(LogDir, "data", "The data directory; log.dirs wins over it."),
        List(LogDirs, null, "The data directories of this broker."),
        Text(AuthorizerClassName, "", "The class that decides in Kafka as security.authorizer in broker.yaml has it decided here; empty when everybody may do everything."),
        List(SaslEnabledMechanisms, "", "The SASL mechanisms clients may authenticate with."),
        Text(SslClientAuth, "none", "Whether clients must present a certificate.", "required", "requested", "none"),
    ];

    private static ConfigDefinition[] Topics() =>
    [
        Boolean(AutoCreateTopicsEnable, true, "Whether asking for an unknown topic's metadata creates it."),
        Boolean(DeleteTopicEnable, true, "Whether topics can be deleted."),
        Int(NumPartitions, 1, "How many partitions a new topic gets when the request leaves it to the broker.", 1),
        Int(DefaultReplicationFactor, 1, "How many replicas a new topic gets when the request leaves it to the broker.", 1, short.MaxValue),
        Boolean("auto.leader.rebalance.enable", true, "Whether leadership moves back to preferred replicas by itself."),
        Long(LogRetentionCheckIntervalMs, 300_000, "How often segments that may go by age or size are looked for, in ms; at most once a second.", 1),
    ];

    private static ConfigDefinition[] Cleaner() =>
    [
        Long(LogCleanerBackoffMs, 15_000, "How often leaders look for something to compact, in ms; at most once a second.", 0).Dynamic(),
        Long(LogCleanerDedupeBufferSize, 134_217_728, "The most memory that compaction takes for keys, in bytes; it counts as 1 MiB at least and 2 GiB at most.").Dynamic(),
        Double(LogCleanerIoMaxBytesPerSecond, "1.7976931348623157E308", "Bytes per second that compaction reads and writes at most, together; 0 or less for no limit.").Dynamic(),
        Int(LogCleanerThreads, 1, "0 pauses compaction on a broker. With any other number, it compacts one log at a time.", 0).Dynamic(),
    ];

    private static ConfigDefinition[] Limits() =>
    [
        Int(SocketRequestMaxBytes, 104_857_600, "The largest request taken from a client, in bytes.", 1),
        Int(FetchMaxBytes, 57_671_680, "The most bytes one fetch response carries, whatever the consumer asks for.", 1024),
        Long(ConnectionsMaxIdleMs, 600_000, "How long a connection may be idle before the broker closes it, in ms."),
        Long("connections.max.reauth.ms", 0, "How long a SASL session lives before it must authenticate again, in ms; 0 for ever."),
        Int(MaxConnections, int.MaxValue, "How many connections the broker takes at once. Those that are open stay when it is lowered.", 0).Dynamic(ConnectionsMin),
        Int(MaxConnectionsPerIp, int.MaxValue, "How many connections the broker takes at once from one address. Those that are open stay when it is lowered.", 0).Dynamic(ConnectionsMin),
        Int(MaxIncrementalFetchSessionCacheSlots, 1000, "How many incremental fetch sessions are kept.", 0),
        Int("request.timeout.ms", 30_000, "How long the broker waits for another one, in ms."),
    ];

    private static ConfigDefinition[] Coordinators() =>
    [
        Int(OffsetsRetentionMinutes, 10_080, "How long committed offsets of an empty group are kept, in minutes.", 1),
        Long(OffsetsRetentionCheckIntervalMs, 600_000, "How often expired offsets are looked for, in ms.", 1),
        Int(OffsetMetadataMaxBytes, 4096, "The most metadata a committed offset may carry, in bytes."),
        Int(OffsetsTopicNumPartitions, 50, "How many partitions __consumer_offsets is created with.", 1),
        Short(OffsetsTopicReplicationFactor, 3, "How many replicas __consumer_offsets gets, at most one per seed broker.", 1),
        Int(OffsetsTopicSegmentBytes, 104_857_600, "The segment size of __consumer_offsets. More than 4 MiB counts as 4 MiB.", 1024),
        Int(GroupMinSessionTimeoutMs, 6000, "The shortest session timeout a consumer may ask for, in ms."),
        Int(GroupMaxSessionTimeoutMs, 1_800_000, "The longest session timeout a consumer may ask for, in ms."),
        Int(GroupInitialRebalanceDelayMs, 3000, "How long a new group waits for further members, in ms; by default 3000 in a cluster and 0 on a broker that is alone."),
        Int(GroupMaxSize, int.MaxValue, "How many members a group may have.", 1),
        Int(TransactionStateLogNumPartitions, 50, "How many partitions __transaction_state is created with.", 1),
        Short(TransactionStateLogReplicationFactor, 3, "How many replicas __transaction_state gets, at most one per seed broker.", 1),
        Int("transaction.state.log.min.isr", 2, "Kafka's min.insync.replicas of __transaction_state; here a majority always counts.", 1),
        Int(TransactionStateLogSegmentBytes, 104_857_600, "The segment size of __transaction_state. More than 4 MiB counts as 4 MiB.", 1024),
        Int(TransactionMaxTimeoutMs, 900_000, "The longest transaction timeout a producer may ask for, in ms.", 1),
        Int(TransactionalIdExpirationMs, 604_800_000, "How long an unused transactional id is remembered, in ms.", 1),
        Int(TransactionalIdExpiryCheckMs, 3_600_000, "How often unused transactional ids are looked for, in ms.", 1),
        Int("transaction.abort.timed.out.transaction.cleanup.interval.ms", 10_000, "How often Kafka looks for timed-out transactions; here each has its own timer.", 1),
        Int(ProducerIdExpirationMs, 86_400_000, "How long a partition remembers an idle idempotent producer, in ms.", 1).Dynamic(),
    ];

    private static ConfigDefinition[] ConsumerGroups() =>
    [
        List(GroupConsumerAssignors, "uniform,range", "The assignors consumers may ask for; the first is for those who ask for none.", "uniform", "range"),
        Int(GroupConsumerHeartbeatIntervalMs, 5000, "How often members of the consumer protocol come, in ms.", 1),
        Int(GroupConsumerMaxHeartbeatIntervalMs, 15_000, "The most group.consumer.heartbeat.interval.ms counts for, in ms.", 1),
        Int(GroupConsumerMaxSessionTimeoutMs, 60_000, "The most group.consumer.session.timeout.ms counts for, in ms.", 1),
        Int(GroupConsumerMaxSize, int.MaxValue, "How many members a group of the consumer protocol may have.", 1),
        Text(GroupConsumerMigrationPolicy, "bidirectional",
            "Whether groups change between the classic and the consumer protocol as their members do.",
            "disabled", "upgrade", "downgrade", "bidirectional"),
        Int(GroupConsumerMinHeartbeatIntervalMs, 5000, "The least group.consumer.heartbeat.interval.ms counts for, in ms.", 1),
        Int(GroupConsumerMinSessionTimeoutMs, 45_000, "The least group.consumer.session.timeout.ms counts for, in ms.", 1),
        Int(GroupConsumerSessionTimeoutMs, 45_000, "How long a member of the consumer protocol may be silent, in ms.", 1),
    ];

    private static ConfigDefinition[] Replication() =>
    [
        Long(LeaderReplicationThrottledRate, long.MaxValue,
            "Bytes per second that the leaders on a broker send, all together, to new replicas that are behind; by default 100 MB.", 0).Dynamic(),
        Long("follower.replication.throttled.rate", long.MaxValue,
            "Bytes per second throttled replicas take. Stored and reported, for kafka-reassign-partitions.", 0).Dynamic(),
        Long("replica.alter.log.dirs.io.max.bytes.per.second", long.MaxValue,
            "Bytes per second a replica moves between directories. Stored and reported, for kafka-reassign-partitions.", 0).Dynamic(),
        Boolean(ControllerQuorumAutoJoinEnable, true,
            "Whether this broker, when it is one of cluster.seeds, gets a vote on the metadata by itself. kafka-metadata-quorum remove-controller sets it to false.").Dynamic(),
        Long("replica.lag.time.max.ms", 30_000, "How far behind, in ms, a replica may be and still be listed as in sync."),
    ];
}
