using static RaftLog.Configs.Define;

namespace RaftLog.Configs;

/// <summary>The broker configs that concern share groups.</summary>
public static class ShareConfigs
{
    /// <summary>The broker config <c>errors.deadletterqueue.topic.name.prefix</c>.</summary>
    public const string DeadLetterPrefix = "errors.deadletterqueue.topic.name.prefix";

    /// <summary>The broker config <c>errors.deadletterqueue.auto.create.topics.enable</c>.</summary>
    public const string DeadLetterAutoCreate = "errors.deadletterqueue.auto.create.topics.enable";

    /// <summary>Ends the id of the consumer group that stores the progress of <c>raftlog queue redrive</c>.</summary>
    public const string RedriveGroupSuffix = ".redrive";

    internal const string MembersMax = "group.share.max.size";
    internal const string SessionsMax = "group.share.max.share.sessions";
    internal const string WaitingMax = "raftlog.share.partition.max.waiting.records";

    internal static ConfigDefinition[] OfBrokers() =>
        [
            .. DefaultAndBounds(GroupConfigs.ShareHeartbeatIntervalMs, 5000, 15_000),
            .. DefaultAndBounds(GroupConfigs.ShareSessionTimeoutMs, 45_000, 60_000),
            .. DefaultAndBounds(GroupConfigs.ShareLockDurationMs, 15_000, 60_000),
            .. DefaultAndBounds(GroupConfigs.ShareDeliveryCountLimit, 2, 10),
            .. DefaultAndBounds(GroupConfigs.ShareRecordLocksMax, 100, 4000),
            .. GroupConfigs.Expiry(),
            Int(MembersMax, 200, "The maximum number of members of a share group.", 1, 1000),
            Int(SessionsMax, 2000, "The maximum number of share sessions on a broker.", 1),
            Int(
                WaitingMax,
                100_000,
                "The number of delayed records in a partition at which a share group stops reading further. RaftLog only.",
                1,
                1_000_000
            ),
            Text(DeadLetterPrefix, "dlq.", "The prefix that the names of dead-letter topics must have. May be empty.")
                .Dynamic(),
            Boolean(DeadLetterAutoCreate, false, "Whether brokers create a missing dead-letter topic.").Dynamic(),
        ];

    private static ConfigDefinition[] DefaultAndBounds(string name, int lowest, int highest)
    {
        var config = GroupConfigs.Registry.Definitions.First(definition => definition.Name == name);
        return
        [
            WithSameRange(
                $"group.{name}",
                GroupSettings.ParseInt(config.Default),
                $"The default of the group config {name}. {config.Documentation}"
            ),
            WithSameRange(GroupConfigs.BoundOf(name, "min"), lowest, $"The lowest {name} that a group may set."),
            WithSameRange(GroupConfigs.BoundOf(name, "max"), highest, $"The highest {name} that a group may set."),
        ];

        ConfigDefinition WithSameRange(string brokerName, int value, string documentation) =>
            Int(brokerName, value, documentation, config.Minimum, config.Maximum);
    }

    /// <summary>True for a consumer group that stores the progress of a redrive.</summary>
    public static bool IsRedriveGroup(ReadOnlySpan<char> groupId) =>
        groupId.EndsWith(RedriveGroupSuffix, StringComparison.Ordinal);
}
