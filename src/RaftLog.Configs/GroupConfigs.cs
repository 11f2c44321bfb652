using System.Globalization;
using static RaftLog.Configs.Define;

namespace RaftLog.Configs;

/// <summary>The configs of single groups, with Kafka's names and defaults.</summary>
public static class GroupConfigs
{
    /// <summary><c>share.auto.offset.reset</c></summary>
    public const string ShareAutoOffsetReset = "share.auto.offset.reset";

    /// <summary><c>share.delivery.count.limit</c></summary>
    public const string ShareDeliveryCountLimit = "share.delivery.count.limit";

    /// <summary><c>share.record.lock.duration.ms</c></summary>
    public const string ShareLockDurationMs = "share.record.lock.duration.ms";

    /// <summary><c>raftlog.share.retry.backoff.ms</c></summary>
    public const string ShareRetryBackoffMs = "raftlog.share.retry.backoff.ms";

    /// <summary><c>errors.deadletterqueue.topic.name</c></summary>
    public const string DeadLetterTopic = "errors.deadletterqueue.topic.name";

    /// <summary><c>errors.deadletterqueue.copy.record.enable</c></summary>
    public const string DeadLetterCopyEnable = "errors.deadletterqueue.copy.record.enable";

    /// <summary>Decides whether a share group gets the records of aborted transactions.</summary>
    public const string ShareIsolationLevel = "share.isolation.level";

    /// <summary><c>raftlog.share.expiry.ms</c></summary>
    public const string ShareExpiryMs = "raftlog.share.expiry.ms";

    /// <summary><c>raftlog.share.expiry.policy</c></summary>
    public const string ShareExpiryPolicy = "raftlog.share.expiry.policy";

    internal const string ConsumerHeartbeatIntervalMs = "consumer.heartbeat.interval.ms";
    internal const string ConsumerSessionTimeoutMs = "consumer.session.timeout.ms";
    internal const string ShareHeartbeatIntervalMs = "share.heartbeat.interval.ms";
    internal const string ShareSessionTimeoutMs = "share.session.timeout.ms";
    internal const string ShareRecordLocksMax = "share.partition.max.record.locks";
    internal const string ShareRenewEnable = "share.renew.acknowledge.enable";

    private const int DeliveriesMax = 25;
    private const long BackoffMsMax = 365L * 24 * 3600 * 1000;
    private const string StoredOnly = "Stored and reported; RaftLog computes assignments without a delay.";

    /// <summary>All group configs.</summary>
    public static ConfigRegistry Registry { get; } =
        new([
            .. Inherited().Select(static definition => definition.From($"group.{definition.Name}")),
            .. Expiry().Select(static definition => definition.From(definition.Name)),
            Text(
                    ShareAutoOffsetReset,
                    "latest",
                    "Where a share group starts in a topic: latest, earliest or by_duration:PnDTnHnMnS."
                )
                .With(static value =>
                    ShareOffsetReset.Parse(value) is null
                        ? "Use earliest, latest or a duration such as by_duration:PT1H"
                        : null
                ),
            Text(
                ShareIsolationLevel,
                "read_uncommitted",
                "Whether a share group receives records of open and aborted transactions.",
                "read_committed",
                "read_uncommitted"
            ),
            Boolean(ShareRenewEnable, true, "Whether share group members may renew their locks."),
            List(ShareRetryBackoffMs, "", "The delay after each failed delivery. The last delay repeats. RaftLog only.")
                .With(CheckBackoff),
            Text(
                DeadLetterTopic,
                "",
                "The topic for records that were rejected or reached the delivery limit. If empty, they are discarded."
            ),
            Boolean(DeadLetterCopyEnable, false, "Whether a dead letter includes the record's key, value and headers."),
        ]);

    /// <summary>Sums the delays of a record that fails every delivery. The last delay repeats.</summary>
    public static long TotalBackoffMs(ReadOnlySpan<long> backoffMs, int deliveryCountLimit)
    {
        var totalMs = 0L;
        for (var i = 0; i < deliveryCountLimit - 1 && !backoffMs.IsEmpty; i++)
            totalMs += backoffMs[Math.Min(i, backoffMs.Length - 1)];
        return totalMs;
    }

    /// <summary>
    /// The name of the broker config that bounds a group config, such as <c>group.share.min.session.timeout.ms</c>.
    /// </summary>
    internal static string BoundOf(string name, string minOrMax) =>
        $"group.{name.Insert(name.IndexOf('.'), $".{minOrMax}")}";

    /// <summary>The configs whose default is the broker config with the same name.</summary>
    internal static ConfigDefinition[] Expiry() =>
        [
            Long(
                ShareExpiryMs,
                -1,
                "The time without members after which a share group is deleted; -1 for never. RaftLog only.",
                -1
            ),
            Text(
                ShareExpiryPolicy,
                "finished",
                "Whether a share group expires only when it has finished all records, or always. RaftLog only.",
                "finished",
                "always"
            ),
        ];

    /// <summary>The configs whose default is the broker config with the prefix <c>group.</c>.</summary>
    private static ConfigDefinition[] Inherited() =>
        [
            Int(
                ConsumerHeartbeatIntervalMs,
                5000,
                "The heartbeat interval of a consumer group's members (KIP-848).",
                1
            ),
            Int(
                ConsumerSessionTimeoutMs,
                45_000,
                "The time without a heartbeat after which a consumer group's member is removed.",
                1
            ),
            Int("consumer.assignment.interval.ms", 1000, StoredOnly, 0),
            Int("share.assignment.interval.ms", 1000, StoredOnly, 0),
            Int(ShareHeartbeatIntervalMs, 5000, "The heartbeat interval of a share group's members.", 1),
            Int(
                ShareSessionTimeoutMs,
                45_000,
                "The time without a heartbeat after which a share group's member is removed.",
                1
            ),
            Int(
                ShareLockDurationMs,
                30_000,
                "The time that a member has to acknowledge a record or renew its lock.",
                1000,
                3_600_000
            ),
            Int(ShareDeliveryCountLimit, 5, "The maximum number of deliveries of a record.", 2, DeliveriesMax),
            Int(ShareRecordLocksMax, 2000, "The maximum number of records in flight per partition.", 100, 10_000),
        ];

    private static string? CheckBackoff(string list) =>
        ConfigDefinition.Elements(list) is { Length: <= DeliveriesMax } delays
        && delays.All(static delay =>
            long.TryParse(delay, NumberStyles.None, CultureInfo.InvariantCulture, out var ms) && ms <= BackoffMsMax
        )
            ? null
            : $"Use at most {DeliveriesMax} whole numbers of milliseconds from 0 to {BackoffMsMax}, such as 1000,10000,60000";
}
