using RaftLog.Configs;

namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>The broker configs that a group coordinator uses, with Kafka's names and defaults.</summary>
public sealed record CoordinatorSettings
{
    /// <summary><c>group.min.session.timeout.ms</c></summary>
    public int SessionTimeoutMsMin { get; init; } = 6000;

    /// <summary><c>group.max.session.timeout.ms</c></summary>
    public int SessionTimeoutMsMax { get; init; } = 1_800_000;

    /// <summary><c>group.initial.rebalance.delay.ms</c></summary>
    public int InitialRebalanceDelayMs { get; init; } = 3000;

    /// <summary><c>group.max.size</c></summary>
    public int MembersMax { get; init; } = int.MaxValue;

    /// <summary><c>offsets.retention.minutes</c>, in milliseconds.</summary>
    public long OffsetsRetentionMs { get; init; } = 10_080L * 60_000;

    /// <summary><c>offsets.retention.check.interval.ms</c></summary>
    public long RetentionCheckMs { get; init; } = 600_000;

    /// <summary>
    /// True if the coordinator's log was restored or elected. The member of an unknown share group then gets
    /// UNKNOWN_MEMBER_ID and rejoins, because Kafka's GROUP_ID_NOT_FOUND is fatal to Java clients.
    /// </summary>
    public bool MayHaveLostGroups { get; init; }

    /// <summary>The time for which a deleted topic can be restored; 0 if the cluster has no backup.</summary>
    public long DeletedTopicRetentionMs { get; init; }

    /// <summary><c>offset.metadata.max.bytes</c>, which Kafka counts in UTF-16 units.</summary>
    public int OffsetMetadataMax { get; init; } = BrokerConfigs.OffsetMetadataMaxBytesDefault;

    /// <summary>The settings for consumer groups (KIP-848).</summary>
    public ConsumerGroupSettings Consumer { get; init; } = new();

    /// <summary>
    /// The largest record that can be stored, key and value, in bytes: <c>max.message.bytes</c> of the topic.
    /// </summary>
    public int RecordBytesMax { get; init; } = 1_048_588;

    /// <summary>
    /// The time after which a new member with a pending JoinGroup is removed, assuming that its client has abandoned
    /// the request (KP-57).
    /// </summary>
    public int NewMemberJoinTimeoutMs { get; init; } = 300_000;

    /// <summary>Derives the settings from broker configs.</summary>
    public static CoordinatorSettings From(BrokerSettings broker)
    {
        ArgumentNullException.ThrowIfNull(broker);
        return new CoordinatorSettings
        {
            SessionTimeoutMsMin = broker.GroupMinSessionTimeoutMs,
            SessionTimeoutMsMax = broker.GroupMaxSessionTimeoutMs,
            InitialRebalanceDelayMs = broker.GroupInitialRebalanceDelayMs,
            MembersMax = broker.GroupMaxSize,
            OffsetsRetentionMs = broker.OffsetsRetentionMinutes * 60_000L,
            RetentionCheckMs = broker.OffsetsRetentionCheckIntervalMs,
            OffsetMetadataMax = broker.OffsetMetadataMaxBytes,
            Consumer = ConsumerGroupSettings.From(broker),
        };
    }
}
