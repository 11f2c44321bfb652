using RaftLog.Server.AdminApi.Health;
using RaftLog.Server.AdminApi.Shapes;
using static RaftLog.Server.AdminApi.Explaining.Phrases;
using static RaftLog.Server.DisplayFormat;

namespace RaftLog.Server.AdminApi.Explaining;

/// <summary>Finds the causes of a consumer group's lag. Causes within its members are left to <c>MemberCauses</c>.</summary>
internal static class GroupCauses
{
    /// <param name="group">The observations of the group.</param>
    /// <param name="coordinator">The partition that stores the group's offsets.</param>
    internal static List<Cause> Of(GroupAnalysis group, PartitionAnalysis? coordinator)
    {
        var by = group.Positions.ToLookup(static each => each.Progress);
        List<int> leaders = [.. group.Positions.Select(static each => each.Partition?.Leader).Append(coordinator?.Leader).OfType<int>().Distinct().Order()];
        return
        [
            // A full disk does not block offset commits, which use the disk reserve.
            .. (coordinator is null ? [] : PartitionCauses.Of(coordinator)).Where(static cause => cause is { Severity: Severity.Error, Code: not ProblemCodes.DiskFull }),
            .. Some(by[Progress.Leaderless]).Concat(Some(by[Progress.Unreadable])).SelectMany(static each => PartitionCauses.Of(each.Partition!)), // set in these states
            .. Some(by[Progress.Unreadable]).Select(each => Unreadable(group, each)),
            .. Some(by[Progress.Blocked]).Select(static each => TransactionCause.Of(each.Partition!)).OfType<Cause>(), // set in this state
            .. MemberCauses.Of(group),
            .. Unread(group),
            .. Overtaken([.. by[Progress.Overtaken]]),
            .. BrokerCauses.Of(group.Snapshot, leaders),
        ];
    }

    /// <summary>Explains a group that could not be described in one or both samples.</summary>
    internal static Explanation<PositionTrend> WithoutCoordinator(DiagnosticSnapshot snapshot, string group, PartitionAnalysis? coordinator, ApiException problem, bool isBack)
    {
        var causes = coordinator is null ? [] : PartitionCauses.Of(coordinator);
        if (!causes.Exists(static cause => cause.Severity == Severity.Error))
        {
            causes.Insert(0, new Cause(
                isBack ? Severity.Info : Severity.Error, "noCoordinator", "Its coordinator did not answer.", [Ended(problem.Message)], "A new coordinator takes a moment to load its groups: ask again."));
        }

        var answer = isBack
            ? $"Group '{group}' had no coordinator when the watch began, and has one again."
            : $"Group '{group}' has no coordinator, so it can neither commit nor rebalance. It is kept in {coordinator?.Name ?? "a partition that is gone"}.";
        return snapshot.Conclude<PositionTrend>(_ => answer, causes, []);
    }

    /// <summary>Returns the latest membership changes recorded by any coordinator.</summary>
    internal static IEnumerable<string> Lately(GroupAnalysis group) =>
        group.Snapshot.Watches.Values.SelectMany(static watch => watch.MemberChanges ?? []).OrderBy(static each => each.At).TakeLast(NamedMax)
            .Select(static each => Ended($"{Time(each.At)} {each.Line}"));

    private static IEnumerable<GroupPartitionProgress> Some(IEnumerable<GroupPartitionProgress> positions) => positions.OrderByDescending(static each => each.Lag).Take(NamedMax);

    private static Cause Unreadable(GroupAnalysis group, GroupPartitionProgress position) => new(
        Severity.Error, "damaged", $"The record at offset {position.Next} of {position.Name} cannot be read from the disk.", [$"The lag there is {RecordCount(position.Lag)}."],
        "Where another replica has it, that one takes over. Otherwise move the group past the offsets that the broker's log names; see docs/operating/corruption.md.",
        $"raftlog group describe {Word(group.Group.Id)}", position.Partition?.Leader);

    /// <summary>Reports partitions that are stalled because they are unassigned or the group keeps rebalancing.</summary>
    private static IEnumerable<Cause> Unread(GroupAnalysis group)
    {
        var waiting = group.Positions.FindAll(each => each.Progress is Progress.Stands or Progress.Overtaken && (each.Member is null || group.IsUnsettled));
        if (waiting.Count == 0) yield break;
        List<string> evidence = [$"It is {RecordCount(waiting.Sum(static each => each.Lag))} behind in {List(waiting.Select(static each => each.Name))}."];
        if (waiting.Max(static each => each.Age) is { } age) evidence.Add($"The oldest is {Duration(age)} old.");
        if (group.IsUnsettled)
        {
            yield return new Cause(
                Severity.Warning, "rebalancing", "Its members come and go, or hand partitions round, and meanwhile do not read.",
                [.. evidence, $"It is in the state {group.Group.State}, with {Count(group.Group.Members.Count, "member")}.", .. Lately(group)],
                "One rebalance is usual. If it goes on, look for members that crash, or take longer than max.poll.interval.ms over their records.", $"raftlog group describe {Word(group.Group.Id)}");
        }
        else if (group.Group.Members.Count == 0)
        {
            yield return new Cause(
                Severity.Warning, "noMembers", "It has no members, and nobody has committed.", [.. evidence, .. Lately(group)],
                "Start its consumers, or look at their logs. Those that choose their partitions themselves, as Flink does, are no members: watch for longer than they take between two commits.");
        }
        else
        {
            yield return new Cause(
                Severity.Warning, "unassigned", "It has offsets in partitions that none of its members reads.", evidence,
                "The members may have stopped subscribing to that topic. If that is meant, the offsets expire by themselves.", $"raftlog group describe {Word(group.Group.Id)}");
        }
    }

    private static IEnumerable<Cause> Overtaken(List<GroupPartitionProgress> positions)
    {
        if (positions.Count == 0) yield break;
        yield return new Cause(
            Severity.Warning, "recordsGone", "Records were deleted before it had read them.",
            [.. Some(positions).Select(static each => $"It stands at offset {each.After.CommittedOffset?.Value} of {each.Name}, which begins at {each.Partition?.Leading?.Figures.Start}.")],
            "Its consumers go on where auto.offset.reset says. Keep records for longer than the group may be away.", $"raftlog topic config get {Word(positions[0].After.Topic)}");
    }
}
