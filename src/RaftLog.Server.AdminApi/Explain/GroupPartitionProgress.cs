using RaftLog.Admin.Models;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.KafkaApi.Taps;

namespace RaftLog.Server.AdminApi.Explain;

/// <summary>A consumer group's progress in one partition between two samples.</summary>
/// <param name="Before">The first sample.</param>
/// <param name="After">The second sample.</param>
/// <param name="Member">The assigned member at the second sample.</param>
/// <param name="Partition">The partition, or null if it was not observed.</param>
/// <param name="Seconds">The time between the samples.</param>
internal sealed record GroupPartitionProgress(
    GroupPosition Before,
    GroupPosition After,
    GroupMember? Member,
    PartitionAnalysis? Partition,
    double Seconds
)
{
    internal string Name => $"{After.Topic}-{After.Partition}";

    internal long Lag => After.Lag ?? 0;

    internal double ConsumeRate => RateOf(Before.CommittedOffset, After.CommittedOffset) ?? 0;

    internal double ProduceRate => RateOf(Before.EndOffset, After.EndOffset) ?? 0;

    internal ClientName? Client => Member is null ? null : ClientName.OfMember(Member.ClientId, Member.Host);

    /// <summary>The offset of the group's next record.</summary>
    internal long NextOffset => Partition?.LeaderState?.Unread?.Offset ?? After.CommittedOffset?.Value ?? 0;

    /// <summary>The age of the group's next record.</summary>
    internal TimeSpan? Age => Partition?.LeaderState?.Unread?.Age;

    /// <summary>The assigned member's fetches from this partition.</summary>
    internal ReaderTally? Fetches => Readers.FirstOrDefault(reader => reader.Client == Client);

    /// <summary>The clients that fetched from a follower or from the leader, excluding the admin API.</summary>
    internal IEnumerable<ReaderTally> Readers =>
        (Partition?.Members ?? [])
            .SelectMany(broker => Partition?.ReplicaOn(broker)?.FollowerReaders ?? [])
            .Concat(Partition?.LeaderState?.Readers ?? [])
            .Where(static reader => reader.Client.Id != Caller.ClientId);

    internal PositionTrend Trend =>
        new(
            After.Topic,
            After.Partition,
            After.CommittedOffset,
            After.Lag,
            RateOf(Before.CommittedOffset, After.CommittedOffset),
            RateOf(Before.EndOffset, After.EndOffset),
            Member?.ClientId,
            Client?.Host
        );

    /// <summary>
    /// Classifies the progress. Commits are periodic, so rates are unreliable. Instead, a group keeps up if, by the
    /// second sample, it has committed past every record that existed at the first sample.
    /// </summary>
    internal ConsumerProgress Progress
    {
        get
        {
            if (Partition is { Leader: null })
                return ConsumerProgress.Leaderless;
            if (
                Partition?.LeaderReplica is not { Led: { } led, Figures: var figures }
                || Before.EndOffset?.Value is not { } end
            )
                return ConsumerProgress.Unknown;
            if (After.CommittedOffset?.Value is not { } committed)
                return end > figures.Start ? ConsumerProgress.NeverCommitted : ConsumerProgress.CaughtUp;
            if (committed < figures.Start)
                return ConsumerProgress.OffsetOutOfRange;
            var hasMoved = committed != Before.CommittedOffset?.Value;

            // A group that has committed past the last stable offset must be using read_uncommitted. The last offset
            // may be a transaction marker, which consumers never receive.
            if (committed > figures.Stable)
                return committed + 1 >= end ? ConsumerProgress.CaughtUp
                    : hasMoved ? ConsumerProgress.Lagging
                    : ConsumerProgress.Stalled;
            var hasNothing = hasMoved
                ? committed + 1 >= Math.Min(end, figures.Stable)
                : committed >= figures.Stable || led.Unread is { Offset: null } || NextOffset >= end;
            if (hasNothing)
                return led.Transaction is not null && committed < figures.HighWatermark
                    ? ConsumerProgress.Blocked
                    : ConsumerProgress.CaughtUp;
            if (hasMoved)
                return ConsumerProgress.Lagging;
            return led.Unread is { IsUnreadable: true } ? ConsumerProgress.Unreadable : ConsumerProgress.Stalled;
        }
    }

    private double? RateOf(Int64Text? from, Int64Text? to) =>
        to?.Value - from?.Value is { } moved ? Math.Round(Math.Max(0, moved) / Seconds, 1) : null;
}

/// <summary>A consumer group's progress state in a partition.</summary>
internal enum ConsumerProgress
{
    Unknown,
    CaughtUp,

    /// <summary>The group lags but is committing.</summary>
    Lagging,

    /// <summary>The group lags and is not committing.</summary>
    Stalled,
    NeverCommitted,

    /// <summary>The group is blocked by an open transaction.</summary>
    Blocked,

    /// <summary>The committed offset is below the log start offset.</summary>
    OffsetOutOfRange,

    /// <summary>The group's next record cannot be read from disk.</summary>
    Unreadable,
    Leaderless,
}
