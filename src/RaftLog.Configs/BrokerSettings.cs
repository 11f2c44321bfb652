using System.Globalization;

namespace RaftLog.Configs;

/// <summary>The parsed effective broker configs that the controller and the handlers use.</summary>
public sealed record BrokerSettings
{
    /// <summary><c>num.partitions</c></summary>
    public required int NumPartitions { get; init; }

    /// <summary><c>default.replication.factor</c></summary>
    public required short DefaultReplicationFactor { get; init; }

    /// <summary><c>auto.create.topics.enable</c></summary>
    public required bool AutoCreateTopicsEnable { get; init; }

    /// <summary><c>delete.topic.enable</c></summary>
    public required bool DeleteTopicEnable { get; init; }

    /// <summary><c>offsets.topic.num.partitions</c></summary>
    public required int OffsetsTopicPartitions { get; init; }

    /// <summary><c>offsets.topic.replication.factor</c></summary>
    public required short OffsetsTopicReplicationFactor { get; init; }

    /// <summary><c>offsets.topic.segment.bytes</c></summary>
    public required int OffsetsTopicSegmentBytes { get; init; }

    /// <summary><c>group.consumer.assignors</c></summary>
    public required string GroupConsumerAssignors { get; init; }

    /// <summary><c>group.consumer.heartbeat.interval.ms</c></summary>
    public required int GroupConsumerHeartbeatIntervalMs { get; init; }

    /// <summary><c>group.consumer.max.heartbeat.interval.ms</c></summary>
    public required int GroupConsumerMaxHeartbeatIntervalMs { get; init; }

    /// <summary><c>group.consumer.max.session.timeout.ms</c></summary>
    public required int GroupConsumerMaxSessionTimeoutMs { get; init; }

    /// <summary><c>group.consumer.max.size</c></summary>
    public required int GroupConsumerMaxSize { get; init; }

    /// <summary><c>group.consumer.migration.policy</c></summary>
    public required string GroupConsumerMigrationPolicy { get; init; }

    /// <summary><c>group.consumer.min.heartbeat.interval.ms</c></summary>
    public required int GroupConsumerMinHeartbeatIntervalMs { get; init; }

    /// <summary><c>group.consumer.min.session.timeout.ms</c></summary>
    public required int GroupConsumerMinSessionTimeoutMs { get; init; }

    /// <summary><c>group.consumer.session.timeout.ms</c></summary>
    public required int GroupConsumerSessionTimeoutMs { get; init; }

    /// <summary><c>group.initial.rebalance.delay.ms</c></summary>
    public required int GroupInitialRebalanceDelayMs { get; init; }

    /// <summary><c>group.max.session.timeout.ms</c></summary>
    public required int GroupMaxSessionTimeoutMs { get; init; }

    /// <summary><c>group.max.size</c></summary>
    public required int GroupMaxSize { get; init; }

    /// <summary><c>group.min.session.timeout.ms</c></summary>
    public required int GroupMinSessionTimeoutMs { get; init; }

    /// <summary><c>leader.replication.throttled.rate</c>; null when it is not set.</summary>
    public required long? LeaderReplicationThrottledRate { get; init; }

    /// <summary><c>log.cleaner.backoff.ms</c></summary>
    public required long LogCleanerBackoffMs { get; init; }

    /// <summary><c>log.cleaner.dedupe.buffer.size</c></summary>
    public required long LogCleanerDedupeBufferSize { get; init; }

    /// <summary><c>log.cleaner.io.max.bytes.per.second</c></summary>
    public required double LogCleanerIoMaxBytesPerSecond { get; init; }

    /// <summary><c>log.cleaner.threads</c></summary>
    public required int LogCleanerThreads { get; init; }

    /// <summary><c>log.retention.check.interval.ms</c></summary>
    public required long LogRetentionCheckIntervalMs { get; init; }

    /// <summary><c>max.connections</c></summary>
    public required int MaxConnections { get; init; }

    /// <summary><c>max.connections.per.ip</c></summary>
    public required int MaxConnectionsPerIp { get; init; }

    /// <summary><c>offset.metadata.max.bytes</c></summary>
    public required int OffsetMetadataMaxBytes { get; init; }

    /// <summary><c>offsets.retention.check.interval.ms</c></summary>
    public required long OffsetsRetentionCheckIntervalMs { get; init; }

    /// <summary><c>offsets.retention.minutes</c></summary>
    public required int OffsetsRetentionMinutes { get; init; }

    /// <summary><c>producer.id.expiration.ms</c></summary>
    public required int ProducerIdExpirationMs { get; init; }

    /// <summary><c>transaction.state.log.num.partitions</c></summary>
    public required int TransactionTopicPartitions { get; init; }

    /// <summary><c>transaction.state.log.replication.factor</c></summary>
    public required short TransactionTopicReplicationFactor { get; init; }

    /// <summary><c>transaction.state.log.segment.bytes</c></summary>
    public required int TransactionTopicSegmentBytes { get; init; }

    /// <summary>The transaction coordinator settings.</summary>
    public required TransactionSettings Transactions { get; init; }

    /// <summary>
    /// Parses the text that <paramref name="value"/> returns for each config name. Values were validated when they were
    /// set.
    /// </summary>
    internal static BrokerSettings Resolve(Func<string, string> value)
    {
        return new BrokerSettings
        {
            NumPartitions = Int(BrokerConfigs.NumPartitions),
            DefaultReplicationFactor = (short)Int(BrokerConfigs.DefaultReplicationFactor),
            AutoCreateTopicsEnable = bool.Parse(value(BrokerConfigs.AutoCreateTopicsEnable)),
            DeleteTopicEnable = bool.Parse(value(BrokerConfigs.DeleteTopicEnable)),
            OffsetsTopicPartitions = Int(BrokerConfigs.OffsetsTopicNumPartitions),
            OffsetsTopicReplicationFactor = (short)Int(BrokerConfigs.OffsetsTopicReplicationFactor),
            OffsetsTopicSegmentBytes = Int(BrokerConfigs.OffsetsTopicSegmentBytes),
            GroupConsumerAssignors = value(BrokerConfigs.GroupConsumerAssignors),
            GroupConsumerHeartbeatIntervalMs = Int(BrokerConfigs.GroupConsumerHeartbeatIntervalMs),
            GroupConsumerMaxHeartbeatIntervalMs = Int(BrokerConfigs.GroupConsumerMaxHeartbeatIntervalMs),
            GroupConsumerMaxSessionTimeoutMs = Int(BrokerConfigs.GroupConsumerMaxSessionTimeoutMs),
            GroupConsumerMaxSize = Int(BrokerConfigs.GroupConsumerMaxSize),
            GroupConsumerMigrationPolicy = value(BrokerConfigs.GroupConsumerMigrationPolicy),
            GroupConsumerMinHeartbeatIntervalMs = Int(BrokerConfigs.GroupConsumerMinHeartbeatIntervalMs),
            GroupConsumerMinSessionTimeoutMs = Int(BrokerConfigs.GroupConsumerMinSessionTimeoutMs),
            GroupConsumerSessionTimeoutMs = Int(BrokerConfigs.GroupConsumerSessionTimeoutMs),
            GroupInitialRebalanceDelayMs = Int(BrokerConfigs.GroupInitialRebalanceDelayMs),
            GroupMaxSessionTimeoutMs = Int(BrokerConfigs.GroupMaxSessionTimeoutMs),
            GroupMaxSize = Int(BrokerConfigs.GroupMaxSize),
            GroupMinSessionTimeoutMs = Int(BrokerConfigs.GroupMinSessionTimeoutMs),
            LeaderReplicationThrottledRate = Long(BrokerConfigs.LeaderReplicationThrottledRate)
                is < long.MaxValue
                    and var rate
                ? rate
                : null,
            LogCleanerBackoffMs = Long(BrokerConfigs.LogCleanerBackoffMs),
            LogCleanerDedupeBufferSize = Long(BrokerConfigs.LogCleanerDedupeBufferSize),
            LogCleanerIoMaxBytesPerSecond = double.Parse(
                value(BrokerConfigs.LogCleanerIoMaxBytesPerSecond),
                CultureInfo.InvariantCulture
            ),
            LogCleanerThreads = Int(BrokerConfigs.LogCleanerThreads),
            LogRetentionCheckIntervalMs = Long(BrokerConfigs.LogRetentionCheckIntervalMs),
            MaxConnections = Int(BrokerConfigs.MaxConnections),
            MaxConnectionsPerIp = Int(BrokerConfigs.MaxConnectionsPerIp),
            OffsetMetadataMaxBytes = Int(BrokerConfigs.OffsetMetadataMaxBytes),
            OffsetsRetentionCheckIntervalMs = Long(BrokerConfigs.OffsetsRetentionCheckIntervalMs),
            OffsetsRetentionMinutes = Int(BrokerConfigs.OffsetsRetentionMinutes),
            ProducerIdExpirationMs = Int(BrokerConfigs.ProducerIdExpirationMs),
            TransactionTopicPartitions = Int(BrokerConfigs.TransactionStateLogNumPartitions),
            TransactionTopicReplicationFactor = (short)Int(BrokerConfigs.TransactionStateLogReplicationFactor),
            TransactionTopicSegmentBytes = Int(BrokerConfigs.TransactionStateLogSegmentBytes),
            Transactions = new TransactionSettings
            {
                TimeoutMsMax = Int(BrokerConfigs.TransactionMaxTimeoutMs),
                IdExpirationMs = Int(BrokerConfigs.TransactionalIdExpirationMs),
                ExpiryCheckMs = Int(BrokerConfigs.TransactionalIdExpiryCheckMs),
            },
        };

        long Long(string name) => long.Parse(value(name), CultureInfo.InvariantCulture);
        int Int(string name) => int.Parse(value(name), CultureInfo.InvariantCulture);
    }
}
