using RaftLog.Admin.Health;
using RaftLog.Admin.Models;
using static RaftLog.Admin.Text.DisplayFormat;
using static RaftLog.Admin.Text.Phrases;

namespace RaftLog.Server.AdminApi.Explain;

/// <summary>
/// Finds the causes of a consumer group's lag. <c>MemberCauses</c> finds the causes that lie in individual consumers.
/// </summary>
internal static class GroupCauses
{
    /// <param name="group">The observations of the group.</param>
    /// <param name="coordinator">The partition that stores the group's offsets.</param>
    internal static List<Cause> Of(GroupAnalysis group, PartitionAnalysis? coordinator)
    {
        var by = group.Positions.ToLookup(static each => each.Progress);
        List<int> leaders =
        [
            .. group
                .Positions.Select(static each => each.Partition?.Leader)
                .Append(coordinator?.Leader)
                .OfType<int>()
                .Distinct()
                .Order(),
        ];
        return
        [
            // A full disk does not block offset commits, which use the disk reserve.
            .. (coordinator is null ? [] : PartitionCauses.Of(coordinator)).Where(static cause =>
                cause is { Severity: Severity.Error, Code: not ProblemCodes.DiskFull }
            ),
            // Partition is not null when the progress is Leaderless or Unreadable.
            .. MostLagging(by[ConsumerProgress.Leaderless])
                .Concat(MostLagging(by[ConsumerProgress.Unreadable]))
                .SelectMany(static each => PartitionCauses.Of(each.Partition!)),
            .. MostLagging(by[ConsumerProgress.Unreadable]).Select(each => Unreadable(group, each)),
            // Partition is not null when the progress is Blocked.
            .. MostLagging(by[ConsumerProgress.Blocked])
                .Select(static each => TransactionCause.Of(each.Partition!))
                .OfType<Cause>(),
            .. MemberCauses.Of(group),
            .. Unconsumed(group),
            .. OffsetsOutOfRange([.. by[ConsumerProgress.OffsetOutOfRange]]),
            .. BrokerCauses.Of(group.Snapshot, leaders),
        ];
    }

    /// <summary>Explains a group that could not be described in one or both samples.</summary>
    internal static Explanation<PositionTrend> WithoutCoordinator(
        DiagnosticSnapshot snapshot,
        string group,
        PartitionAnalysis? coordinator,
        ApiException problem,
        bool hasRecovered
    )
    {
        var causes = coordinator is null ? [] : PartitionCauses.Of(coordinator);
        if (!causes.Exists(static cause => cause.Severity == Severity.Error))
        {
            causes.Insert(
                0,
                new Cause(
                    hasRecovered ? Severity.Info : Severity.Error,
                    "noCoordinator",
                    "The group coordinator did not respond.",
                    [WithPeriod(problem.Message)],
                    "A new coordinator may still be loading its groups. Retry shortly."
                )
            );
        }

        var summary = hasRecovered
            ? $"Group '{group}' had no coordinator when sampling began, but has one now."
            : $"Group '{group}' has no coordinator, so it can neither commit nor rebalance. Its state is stored in {coordinator?.Name ?? "a partition that no longer exists"}.";
        return snapshot.ToExplanation<PositionTrend>(_ => summary, causes, []);
    }

    /// <summary>Returns the latest membership changes recorded by any coordinator.</summary>
    internal static IEnumerable<string> RecentMemberChanges(GroupAnalysis group) =>
        group
            .Snapshot.Observations.Values.SelectMany(static observation => observation.MemberChanges ?? [])
            .OrderBy(static each => each.At)
            .TakeLast(ListedMax)
            .Select(static each => WithPeriod($"{Time(each.At)} {each.Line}"));

    private static IEnumerable<GroupPartitionProgress> MostLagging(IEnumerable<GroupPartitionProgress> positions) =>
        positions.OrderByDescending(static each => each.Lag).Take(ListedMax);

    private static Cause Unreadable(GroupAnalysis group, GroupPartitionProgress position) =>
        new(
            Severity.Error,
            "damaged",
            $"The record at offset {position.NextOffset} of {position.Name} is corrupt or cannot be read from disk.",
            [$"The partition's lag is {RecordCount(position.Lag)}."],
            "If another replica has an intact copy, the partition recovers from it. Otherwise reset the group's offset past the corrupt range named in the broker's log; see docs/operating/corruption.md.",
            $"raftlog group describe {ShellArgument(group.Group.Id)}",
            position.Partition?.Leader
        );

    /// <summary>
    /// Reports partitions that are stalled because they are unassigned or the group keeps rebalancing.
    /// </summary>
    private static IEnumerable<Cause> Unconsumed(GroupAnalysis group)
    {
        var waiting = group.Positions.FindAll(each =>
            each.Progress is ConsumerProgress.Stalled or ConsumerProgress.OffsetOutOfRange
            && (each.Member is null || group.IsRebalancing)
        );
        if (waiting.Count == 0)
            yield break;
        List<string> evidence =
        [
            $"The group is {RecordCount(waiting.Sum(static each => each.Lag))} behind in {List(waiting.Select(static each => each.Name))}.",
        ];
        if (waiting.Max(static each => each.Age) is { } age)
            evidence.Add($"The oldest unconsumed record is {Duration(age)} old.");
        if (group.IsRebalancing)
        {
            yield return new Cause(
                Severity.Warning,
                "rebalancing",
                "The group is rebalancing or its membership is changing, which interrupts consumption.",
                [
                    .. evidence,
                    $"The group's state is {group.Group.State}, with {Count(group.Group.Members.Count, "member")}.",
                    .. RecentMemberChanges(group),
                ],
                "A single rebalance is normal. If rebalances continue, look for members that crash or exceed max.poll.interval.ms.",
                $"raftlog group describe {ShellArgument(group.Group.Id)}"
            );
        }
        else if (group.Group.Members.Count == 0)
        {
            yield return new Cause(
                Severity.Warning,
                "noMembers",
                "The group has no members, and is not committing offsets.",
                [.. evidence, .. RecentMemberChanges(group)],
                "Start the consumers, or check their logs. Consumers with manually assigned partitions, such as Flink's, are not members: sample for longer than their commit interval."
            );
        }
        else
        {
            yield return new Cause(
                Severity.Warning,
                "unassigned",
                "The group has committed offsets in partitions that are not assigned to any member.",
                evidence,
                "The members may have unsubscribed from the topic. If that is intended, the offsets expire automatically.",
                $"raftlog group describe {ShellArgument(group.Group.Id)}"
            );
        }
    }

    private static IEnumerable<Cause> OffsetsOutOfRange(List<GroupPartitionProgress> positions)
    {
        if (positions.Count == 0)
            yield break;
        yield return new Cause(
            Severity.Warning,
            "recordsGone",
            "Records were deleted before the group consumed them.",
            [
                .. MostLagging(positions)
                    .Select(static each =>
                        $"The committed offset of {each.Name} is {each.After.CommittedOffset?.Value}, but the log start offset is {each.Partition?.LeaderReplica?.Figures.Start}."
                    ),
            ],
            "The consumers resume according to auto.offset.reset. Set the retention longer than the group's longest downtime.",
            $"raftlog topic config get {ShellArgument(positions[0].After.Topic)}"
        );
    }
}
