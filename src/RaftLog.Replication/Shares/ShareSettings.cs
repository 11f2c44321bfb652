using System.Collections.Immutable;
using RaftLog.Configs;

namespace RaftLog.Replication.Shares;

/// <summary>The group and topic configs that govern one share group's deliveries from one partition.</summary>
public sealed record ShareSettings
{
    /// <summary>The longest delay in a topic without time-based retention: ten years.</summary>
    public const long DelayMsLimit = 3650L * 24 * 3600 * 1000;

    /// <summary>Uses the defaults of the configs.</summary>
    public ShareSettings()
        : this(GroupSettings.Default, topic: null) { }

    /// <summary>Reads the effective configs.</summary>
    public ShareSettings(GroupSettings group, TopicSettings? topic)
    {
        LockDurationMs = group.LockDurationMs;
        DeliveryCountLimit = group.DeliveryCountLimit;
        InFlightMax = group.InFlightMax;
        WaitingMax = group.WaitingMax;
        RetryBackoffMs = group.RetryBackoffMs;
        OnlyStable = group.IsReadCommitted;
        AllowsRenewal = group.AllowsRenewal;
        RecordAgeMsMax = topic?.RecordAgeMsMax ?? long.MaxValue;
        SchedulesByHeader = topic?.Get(TopicConfigs.ShareSchedulingEnable) == true;
    }

    /// <summary>The time after which an unacknowledged record is released.</summary>
    public int LockDurationMs { get; init; }

    /// <summary>The maximum number of attempts of a record.</summary>
    public int DeliveryCountLimit { get; init; }

    /// <summary>The maximum number of records that are locked or await their dead letter.</summary>
    public int InFlightMax { get; init; }

    /// <summary>The number of waiting records at which the group's cursor stops.</summary>
    public int WaitingMax { get; init; }

    /// <summary>The delay after each failed delivery. The last delay repeats.</summary>
    public ImmutableArray<long> RetryBackoffMs { get; init; }

    /// <summary>The age at which retention may take a record from the group.</summary>
    public long RecordAgeMsMax { get; init; }

    /// <summary>The longest delay that a member may request for a new record.</summary>
    public long DelayMsMax => Math.Min(RecordAgeMsMax, DelayMsLimit);

    /// <summary>True for read_committed.</summary>
    public bool OnlyStable { get; init; }

    /// <summary>True if members may renew locks (KIP-1222).</summary>
    public bool AllowsRenewal { get; init; }

    /// <summary>True if failed records get a dead letter. Otherwise they are discarded.</summary>
    public bool HasDeadLetters { get; init; }

    /// <summary>True if the topic has opted in to <see cref="Records.DeliverAtHeader"/>.</summary>
    public bool SchedulesByHeader { get; init; }

    /// <summary>The sum of the delays of a record that fails every delivery.</summary>
    public long TotalBackoffMs => GroupConfigs.TotalBackoffMs(RetryBackoffMs.AsSpan(), DeliveryCountLimit);

    internal long BackoffMsAfter(int deliveryCount) =>
        RetryBackoffMs.IsEmpty ? 0 : RetryBackoffMs[Math.Min(deliveryCount, RetryBackoffMs.Length) - 1];
}
