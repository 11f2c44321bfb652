using RaftLog.Server.AdminApi.Shapes;
using RaftLog.Server.Connections;
using RaftLog.Server.Taps;

namespace RaftLog.Server.AdminApi.Explaining;

/// <summary>How a consumer group has got on in one partition between two looks.</summary>
/// <param name="Before">The first look.</param>
/// <param name="After">The second.</param>
/// <param name="Member">Who has it at the second.</param>
/// <param name="Partition">The partition; null when it was not watched.</param>
/// <param name="Seconds">Between the two.</param>
internal sealed record Position(GroupPosition Before, GroupPosition After, GroupMember? Member, PartitionCase? Partition, double Seconds)
{
    internal string Name => $"{After.Topic}/{After.Partition}";

    internal long Lag => After.Lag ?? 0;

    internal double Read => RateOf(Before.CommittedOffset, After.CommittedOffset) ?? 0;

    internal double Written => RateOf(Before.EndOffset, After.EndOffset) ?? 0;

    internal ClientName? Client => Member is null ? null : ClientName.OfMember(Member.ClientId, Member.Host);

    /// <summary>The record that it stands before.</summary>
    internal long Next => Partition?.Led?.Unread?.Offset ?? After.CommittedOffset?.Value ?? 0;

    /// <summary>That record's.</summary>
    internal TimeSpan? Age => Partition?.Led?.Unread?.Age;

    /// <summary>How its member has fetched it.</summary>
    internal ReaderTally? Fetches => Readers.FirstOrDefault(reader => reader.Client == Client);

    /// <summary>Who has fetched it, other than the admin API.</summary>
    internal IEnumerable<ReaderTally> Readers => (Partition?.Led?.Readers ?? []).Where(static reader => reader.Client.Id != Caller.ClientId);

    internal PositionTrend Trend => new(
        After.Topic, After.Partition, After.CommittedOffset, After.Lag, RateOf(Before.CommittedOffset, After.CommittedOffset), RateOf(Before.EndOffset, After.EndOffset),
        Member?.ClientId, Client?.Host);

    /// <summary>
    /// Commits come in steps, so a rate says little of a group that keeps up. It does when it has committed by the second look what there was at the first.
    /// </summary>
    internal Progress Progress
    {
        get
        {
            if (Partition is { Leader: null }) return Progress.Leaderless;
            if (Partition?.Leading is not { Led: { } led, Figures: var figures } || Before.EndOffset?.Value is not { } end) return Progress.Unknown;
            if (After.CommittedOffset?.Value is not { } committed) return end > figures.Start ? Progress.NeverCommitted : Progress.KeepsUp;
            if (committed < figures.Start) return Progress.Overtaken;
            var hasMoved = committed != Before.CommittedOffset?.Value;

            // Who is past the stable offset reads what is not committed, too. The last offset may be a marker, which is handed to nobody.
            if (committed > figures.Stable) return committed + 1 >= end ? Progress.KeepsUp : hasMoved ? Progress.Moves : Progress.Stands;
            var hasNothing = hasMoved ? committed + 1 >= Math.Min(end, figures.Stable) : committed >= figures.Stable || led.Unread is { Offset: null } || Next >= end;
            if (hasNothing) return led.Transaction is not null && committed < figures.HighWatermark ? Progress.Blocked : Progress.KeepsUp;
            if (hasMoved) return Progress.Moves;
            return led.Unread is { IsUnreadable: true } ? Progress.Unreadable : Progress.Stands;
        }
    }

    private double? RateOf(Int64Text? from, Int64Text? to) => to?.Value - from?.Value is { } moved ? Math.Round(Math.Max(0, moved) / Seconds, 1) : null;
}

/// <summary>How a group gets on in a partition.</summary>
internal enum Progress
{
    Unknown,
    KeepsUp,

    /// <summary>It is behind, and commits.</summary>
    Moves,

    /// <summary>It is behind, and does not.</summary>
    Stands,
    NeverCommitted,

    /// <summary>It has read all that an open transaction lets it.</summary>
    Blocked,

    /// <summary>The log's start has passed it.</summary>
    Overtaken,

    /// <summary>The disk does not give back its next record.</summary>
    Unreadable,
    Leaderless,
}
