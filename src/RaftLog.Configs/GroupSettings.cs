using System.Collections.Immutable;
using System.Globalization;

namespace RaftLog.Configs;

/// <summary>The effective configs of one group, parsed. <see cref="GroupConfigs"/> documents each of them.</summary>
public sealed class GroupSettings
{
    /// <param name="own">The configs that the group sets.</param>
    /// <param name="brokerValue">Returns the effective value of a broker config.</param>
    internal GroupSettings(IReadOnlyDictionary<string, string> own, Func<string, string?> brokerValue)
    {
        ConsumerHeartbeatIntervalMs = Override(GroupConfigs.ConsumerHeartbeatIntervalMs);
        ConsumerSessionTimeoutMs = Override(GroupConfigs.ConsumerSessionTimeoutMs);
        ShareHeartbeatIntervalMs = Inherited(GroupConfigs.ShareHeartbeatIntervalMs);
        ShareSessionTimeoutMs = Inherited(GroupConfigs.ShareSessionTimeoutMs);
        LockDurationMs = Inherited(GroupConfigs.ShareLockDurationMs);
        DeliveryCountLimit = Inherited(GroupConfigs.ShareDeliveryCountLimit);
        InFlightMax = Inherited(GroupConfigs.ShareRecordLocksMax);
        ShareMembersMax = ParseInt(brokerValue(ShareConfigs.MembersMax));
        ShareSessionsMax = ParseInt(brokerValue(ShareConfigs.SessionsMax));
        WaitingMax = ParseInt(brokerValue(ShareConfigs.WaitingMax));
        OffsetReset = ShareOffsetReset.Parse(Text(GroupConfigs.ShareAutoOffsetReset)).GetValueOrDefault();
        IsReadCommitted = Text(GroupConfigs.ShareIsolationLevel) == "read_committed";
        AllowsRenewal = bool.Parse(Text(GroupConfigs.ShareRenewEnable));
        RetryBackoffMs =
        [
            .. ConfigDefinition
                .Elements(Text(GroupConfigs.ShareRetryBackoffMs))
                .Select(static ms => long.Parse(ms, CultureInfo.InvariantCulture)),
        ];
        DeadLetterTopic = Text(GroupConfigs.DeadLetterTopic);
        CopiesDeadLetters = bool.Parse(Text(GroupConfigs.DeadLetterCopyEnable));
        ExpiryMs = long.Parse(OwnOrBrokers(GroupConfigs.ShareExpiryMs), CultureInfo.InvariantCulture);
        ExpiresUnfinished = OwnOrBrokers(GroupConfigs.ShareExpiryPolicy) == "always";

        string OwnOrBrokers(string name) => (own.GetValueOrDefault(name) ?? brokerValue(name) ?? "").Trim();
        int? Override(string name) => own.TryGetValue(name, out var value) ? ParseInt(value) : null;
        int Inherited(string name) => Override(name) ?? ParseInt(brokerValue($"group.{name}"));
        string Text(string name) =>
            own.GetValueOrDefault(name)?.Trim() ?? GroupConfigs.Registry.Find(name)?.Default ?? "";
    }

    /// <summary><c>share.record.lock.duration.ms</c></summary>
    public int LockDurationMs { get; }

    /// <summary><c>share.delivery.count.limit</c></summary>
    public int DeliveryCountLimit { get; }

    /// <summary><c>share.partition.max.record.locks</c></summary>
    public int InFlightMax { get; }

    /// <summary>The broker's <c>raftlog.share.partition.max.waiting.records</c>.</summary>
    public int WaitingMax { get; }

    /// <summary>The broker's <c>group.share.max.share.sessions</c>.</summary>
    public int ShareSessionsMax { get; }

    /// <summary><c>share.auto.offset.reset</c></summary>
    public ShareOffsetReset OffsetReset { get; }

    /// <summary><c>share.isolation.level</c></summary>
    public bool IsReadCommitted { get; }

    /// <summary><c>share.renew.acknowledge.enable</c></summary>
    public bool AllowsRenewal { get; }

    /// <summary><c>raftlog.share.retry.backoff.ms</c></summary>
    public ImmutableArray<long> RetryBackoffMs { get; }

    /// <summary><c>errors.deadletterqueue.topic.name</c>; empty for none.</summary>
    public string DeadLetterTopic { get; }

    /// <summary><c>errors.deadletterqueue.copy.record.enable</c></summary>
    public bool CopiesDeadLetters { get; }

    /// <summary><c>raftlog.share.expiry.ms</c>; negative for never.</summary>
    public long ExpiryMs { get; }

    /// <summary>True if <c>raftlog.share.expiry.policy</c> is <c>always</c>.</summary>
    public bool ExpiresUnfinished { get; }

    /// <summary>The settings if no config is set anywhere.</summary>
    public static GroupSettings Default { get; } =
        new(ImmutableDictionary<string, string>.Empty, static name => BrokerConfigs.Registry.Find(name)?.Default);

    /// <summary>Null unless the group sets it.</summary>
    internal int? ConsumerHeartbeatIntervalMs { get; }

    /// <summary>Null unless the group sets it.</summary>
    internal int? ConsumerSessionTimeoutMs { get; }

    internal int ShareHeartbeatIntervalMs { get; }

    internal int ShareSessionTimeoutMs { get; }

    internal int ShareMembersMax { get; }

    internal static int ParseInt(string? value) => int.Parse(value.AsSpan().Trim(), CultureInfo.InvariantCulture);
}
