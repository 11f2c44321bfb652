using RaftLog.Admin.Models;
using RaftLog.Admin.Planning;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Primitives;

namespace RaftLog.Admin.Lag;

/// <summary>A group's lag in one partition. The CLI, the admin API and the metrics all show these figures.</summary>
/// <param name="Name">The partition.</param>
/// <param name="Position">Null if the partition is assigned, but the group has no offset in it.</param>
/// <param name="Log">Null if no leader has reported the offsets.</param>
internal sealed record ConsumerLag(TopicPartition Name, GroupOffset? Position, LogRange? Log)
{
    /// <summary>The leader's report on <see cref="FirstUnread"/>; null if there is none.</summary>
    internal UnreadRecord? Unread { get; init; }

    /// <summary>
    /// The offsets that the group can still read. Without a position, that depends on the member's
    /// <c>auto.offset.reset</c>, which no broker knows.
    /// </summary>
    internal CountRange Records =>
        (Position, Log) switch
        {
            ({ Unfinished: { } unfinished }, _) => CountRange.Of(Math.Max(0, unfinished)),
            (_, null) => CountRange.Unknown,
            (null, { } log) => new(0, log.End - log.Start),
            ({ } position, { } log) => CountRange.Of(log.End - log.Clamp(position.Offset)),
        };

    /// <summary>The position to ask the leader about; null if nothing is known to be unread.</summary>
    internal UnreadPosition? FirstUnread =>
        (Position, Log) is ({ } position, { } log) && Records.Min > 0
            ? new(Name.Topic, Name.Partition, log.Clamp(position.Offset))
            : null;

    /// <summary>The age of the oldest unread record.</summary>
    internal CountRange AgeMs => Records.Max == 0 ? CountRange.Of(0) : Unread?.AgeMs ?? CountRange.Unknown;

    /// <summary>See <see cref="UnreadRecord.RetentionUsed"/>. Null if it is unknown.</summary>
    internal double? RetentionUsed => Records.Max == 0 ? 0 : Unread?.RetentionUsed;

    internal ConsumerLag With(IReadOnlyDictionary<TopicPartition, LogRange> logs) =>
        this with
        {
            Log = logs.TryGetValue(Name, out var log) ? log : null,
        };

    internal ConsumerLag With(IReadOnlyDictionary<UnreadPosition, UnreadRecord> reports) =>
        this with
        {
            Unread = FirstUnread is { } position ? reports.GetValueOrDefault(position) : null,
        };
}

/// <summary>The figures of a group or a member. Each is null if there is no partition.</summary>
internal static class ConsumerLags
{
    /// <summary>Lists the partitions of a consumer group that have a lag: those with an offset or a member.</summary>
    internal static IEnumerable<ConsumerLag> Of(GroupSample group) =>
        group
            .Offsets.Where(static each => each.Position >= 0)
            .Select(static each => new ConsumerLag(new(each.Topic, each.Partition), new(each.Position), null))
            .Concat(group.Uncommitted.Select(static name => new ConsumerLag(name, null, null)));

    internal static CountRange? Total(this IEnumerable<ConsumerLag> lags) =>
        CountRange.Sum(lags.Select(static each => each.Records));

    internal static CountRange? OldestAgeMs(this IEnumerable<ConsumerLag> lags) =>
        CountRange.Largest(lags.Select(static each => each.AgeMs));

    /// <summary>Returns the largest known value, because one partition at risk needs a warning.</summary>
    internal static double? RetentionUsed(this IEnumerable<ConsumerLag> lags) =>
        lags.Max(static each => each.RetentionUsed) is > 0 and var used ? used
        : lags.Any(static each => each.RetentionUsed is null) || !lags.Any() ? null
        : 0;

    /// <summary>Returns a warning for the partition whose unread records are nearest to its retention limit.</summary>
    internal static string? RetentionWarning(this IEnumerable<ConsumerLag> lags, string group)
    {
        if (
            lags.MaxBy(static each => each.RetentionUsed)
            is not { RetentionUsed: > UnreadRecord.RetentionWarning } worst
        )
            return null;
        var usage =
            $"offset {worst.FirstUnread?.Offset} of {worst.Name} has used {(int)Math.Min(100, worst.RetentionUsed.Value * 100)} % of its retention";
        return worst.Position is { Unfinished: not null }
            ? $"Share group {group} has old unfinished records: {usage}. The topic's share.retention.policy decides whether they are then deleted, become dead letters, or wait and fill the disk. Start or add workers."
            : $"Retention will soon delete records that group {group} has not read: {usage}. Start or add consumers, or raise retention.ms and retention.bytes.";
    }

    /// <summary>Returns the summary with the topics and figures of these partitions.</summary>
    internal static GroupSummary With(this GroupSummary group, List<ConsumerLag> lags) =>
        group with
        {
            Topics = [.. lags.Select(static each => each.Name.Topic).Distinct().Order(StringComparer.Ordinal)],
            Lag = lags.Total()?.Exact,
            LagRange = lags.Total(),
            LagMs = lags.OldestAgeMs(),
            IsNearRetention = lags.RetentionWarning(group.Id) is not null,
        };

    internal static List<UnreadPosition> FirstUnread(this IEnumerable<ConsumerLag> lags) =>
        [.. lags.Select(static each => each.FirstUnread).OfType<UnreadPosition>().Distinct()];
}
