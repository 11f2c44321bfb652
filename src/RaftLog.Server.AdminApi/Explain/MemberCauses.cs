using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;
using static RaftLog.Admin.Text.DisplayFormat;
using static RaftLog.Admin.Text.Phrases;

namespace RaftLog.Server.AdminApi.Explain;

/// <summary>
/// Finds the lagging members of a consumer group and the reasons. A broker sees only fetches and commits, not record
/// processing, so some findings are worded as likely rather than certain.
/// </summary>
internal static class MemberCauses
{
    /// <summary>
    /// A consumer that fetches the same offset this many times counts as retrying. A rebalance alone can cause two such
    /// fetches.
    /// </summary>
    private const int RetriesMin = 3;

    /// <summary>A broker cannot tell a member that waits on purpose from one that is stuck.</summary>
    private const string UnlessWaiting =
        "This is normal while the member pauses a partition, as in a retry topic until its next record is due.";

    /// <summary>Healthy consumers commit more often than this.</summary>
    private static readonly TimeSpan CommitIntervalMax = TimeSpan.FromSeconds(90);

    internal static List<Cause> Of(GroupAnalysis group)
    {
        List<Cause> causes = [];
        List<List<GroupPartitionProgress>> slow = [],
            caughtUp = [];
        var throttled = QuotaCause.Find(group.Snapshot, QuotaKeys.ConsumerByteRate).ToList();

        // Consumers with manually assigned partitions are not group members, and are treated as a single member.
        foreach (
            var own in group
                .Positions.GroupBy(static each => each.Member?.Id)
                .Select(static same => same.ToList())
                .OrderByDescending(static own => own.Sum(static each => each.Lag))
        )
        {
            var behind = own.FindAll(static each =>
                each.Progress is ConsumerProgress.Lagging or ConsumerProgress.Stalled or ConsumerProgress.NeverCommitted
            );
            var poisoned = behind.Select(each => Retried(group, each)).OfType<Cause>().ToList();
            if (behind.Count == 0)
                caughtUp.Add(own);
            else if (behind.FindAll(static each => each.Fetches?.IsDenied == true) is [_, ..] denied)
                causes.Add(Denied(denied));
            else if (behind.FindAll(IsReaderTooOld) is [_, ..] unreadable)
                causes.Add(TooOld(unreadable));
            else if (throttled.Find(each => each.Throttle.Client == own[0].Client) is { } quota)
                causes.Add(quota.ToCause(group.Snapshot, isClientKnown: true));
            else if (poisoned.Count > 0)
                causes.AddRange(poisoned);
            else if (behind.Exists(static each => each.Progress == ConsumerProgress.Lagging))
                slow.Add(own);
            else if (own[0].Member is not null && !group.IsRebalancing)
                causes.Add(NotCommitting(group, own, behind));
        }

        caughtUp.RemoveAll(static own =>
            own[0].Member is null || !own.Exists(static each => each.Progress == ConsumerProgress.CaughtUp)
        );
        if (caughtUp.Count > 0)
            causes.AddRange(slow.Select(own => Lagging(group, own, caughtUp)));
        else if (slow.Count > 0)
            causes.Add(AllSlow(group, [.. slow.SelectMany(static own => own)]));
        return [.. causes.GroupBy(static cause => cause.Code).SelectMany(static same => same.Take(ListedMax))];
    }

    private static string ConsumerName(GroupPartitionProgress position) =>
        position.Client is { } client ? $"member {client}" : "a consumer with manually assigned partitions";

    private static string Names(IEnumerable<GroupPartitionProgress> positions) =>
        List(positions.Select(static each => each.Name));

    private static Cause Denied(List<GroupPartitionProgress> denied) =>
        new(
            Severity.Error,
            "fetchDenied",
            $"{Capitalize(ConsumerName(denied[0]))} is not authorized to read {Names(denied)}.",
            ["Its fetches fail with TOPIC_AUTHORIZATION_FAILED.", .. denied.Take(ListedMax).Select(DescribeLag)],
            denied[0].Fetches?.DeniedGroup is { } group
                ? $"The member's user belongs to {group}, which an ACL denies Read. Remove that ACL, or the user from the group."
                : "Allow the member's principal Read on the topic, or remove the deny ACL. The audit log names the principal.",
            $"raftlog acl list --topic {ShellArgument(denied[0].After.Topic)}"
        );

    private static bool IsReaderTooOld(GroupPartitionProgress position) =>
        position.Readers.Any(each => each.IsTooOld && (position.Client is null || each.Client == position.Client));

    private static Cause TooOld(List<GroupPartitionProgress> unreadable) =>
        new(
            Severity.Error,
            "fetchVersionTooOld",
            $"{Capitalize(ConsumerName(unreadable[0]))} uses a Fetch version that cannot carry the next records of {Names(unreadable)}.",
            [
                "The records use zstd, or the topic has message.downconversion.enable=false.",
                .. unreadable.Take(ListedMax).Select(DescribeLag),
            ],
            "Upgrade the consumer, or let it negotiate its versions. Until then, set the topic's compression.type to another codec for new records.",
            $"raftlog topic describe {ShellArgument(unreadable[0].After.Topic)}"
        );

    /// <summary>
    /// Detects a poison record: the group's next record is fetched repeatedly but never committed. The record predates
    /// the observation window, so other consumers that tail the partition have already passed it.
    /// </summary>
    private static Cause? Retried(GroupAnalysis group, GroupPartitionProgress position)
    {
        var reader = position
            .Readers.Where(each => position.Client is null || group.IsRebalancing || each.Client == position.Client)
            .Where(each =>
                each.Times >= RetriesMin
                && each.RepeatedOffset >= position.After.CommittedOffset?.Value
                && each.RepeatedOffset <= position.NextOffset
            )
            .MaxBy(static each => each.Times);
        if (position.Progress != ConsumerProgress.Stalled || reader is null)
            return null;
        var consumer = reader.Client == position.Client ? Capitalize(ConsumerName(position)) : "A consumer";
        return Poison(
            group,
            position,
            $"The group keeps retrying a record of {position.Name}, at or shortly after offset {position.NextOffset}.",
            [
                $"{consumer} fetched that offset {reader.Times} times in {Duration(group.Snapshot.Duration)}, and nothing was committed.",
                .. group.IsRebalancing ? GroupCauses.RecentMemberChanges(group) : [],
            ]
        );
    }

    private static Cause Poison(
        GroupAnalysis group,
        GroupPartitionProgress position,
        string message,
        IEnumerable<string> evidence
    ) =>
        new(
            Severity.Error,
            "poisonRecord",
            message,
            [.. evidence, DescribeLag(position)],
            "Inspect the record and the consumer's log. If this record causes the failure and can be skipped, stop the consumers and run: "
                + $"raftlog group seek {ShellArgument(group.Group.Id)} -t {ShellArgument(position.After.Topic)} -p {position.After.Partition} --to @{position.NextOffset + 1}",
            ConsumeCommand(position)
        );

    private static string ConsumeCommand(GroupPartitionProgress position) =>
        $"raftlog consume {ShellArgument(position.After.Topic)} -p {position.After.Partition} --from @{position.NextOffset} -n 1 -o wide";

    /// <summary>Explains a member that has not committed in any partition where it lags.</summary>
    private static Cause NotCommitting(
        GroupAnalysis group,
        List<GroupPartitionProgress> own,
        List<GroupPartitionProgress> behind
    )
    {
        var (consumer, during) = (Capitalize(ConsumerName(own[0])), Duration(group.Snapshot.Duration));
        var stalled = behind.FindAll(static each => each.Progress == ConsumerProgress.Stalled);
        if (stalled.Count == 0)
        {
            var isRetrying = behind.Exists(static each => each.Fetches?.Times >= RetriesMin);
            return new Cause(
                isRetrying ? Severity.Warning : Severity.Info,
                "neverCommitted",
                $"{consumer} has never committed in {Names(behind)}.",
                [.. behind.Take(ListedMax).Select(DescribeFetches)],
                isRetrying
                    ? "The consumer may be failing on its first record. Check its log."
                    : "This is normal for a consumer that started at the latest offset or stores its offsets externally. Otherwise check its log."
            );
        }

        var others = own.FindAll(static each => each is { Progress: ConsumerProgress.CaughtUp, ConsumeRate: > 0 });
        if (stalled is [var only] && others.Count > 0)
        {
            var cause = Poison(
                group,
                only,
                $"The group is waiting or stuck at the record at offset {only.NextOffset} of {only.Name}.",
                [
                    $"{consumer} has not committed in this partition for {during}, but has committed in {Names(others)}.",
                    DescribeFetches(only),
                ]
            );
            return cause with
            {
                Severity = Severity.Warning,
                Advice = $"{UnlessWaiting} Do not skip a record that waits for its retry. {cause.Advice}",
            };
        }

        var message = $"{consumer} has not committed in {Names(stalled)} for {during}, although records are available.";
        List<string> evidence =
        [
            .. stalled.Take(ListedMax).Select(static each => $"{DescribeLag(each)} {DescribeFetches(each)}"),
        ];
        return stalled.TrueForAll(static each =>
            each.Age < CommitIntervalMax && each.Fetches?.Offset >= each.Before.EndOffset?.Value
        )
            ? new Cause(
                Severity.Info,
                "notCommittedYet",
                message,
                evidence,
                "The records are recent, and the member has fetched them. Kafka Streams commits every 30 s, and Kafka Connect every minute: sample for longer.",
                $"raftlog explain group {ShellArgument(group.Group.Id)} --for 2m"
            )
            : new Cause(
                Severity.Warning,
                "memberStuck",
                message,
                evidence,
                $"{UnlessWaiting} Otherwise the member is stuck on one of these records, or has crashed and its session has not timed out yet. Check its log and the record. If its commit interval is long, sample for longer.",
                ConsumeCommand(stalled.MaxBy(static each => each.Age) ?? stalled[0])
            );
    }

    private static string DescribeLag(GroupPartitionProgress position) =>
        $"The lag in {position.Name} is {RecordCount(position.Lag)}, starting at offset {position.NextOffset}{(position.Age is { } age ? $", which is {Duration(age)} old" : "")}.";

    private static string DescribeFetches(GroupPartitionProgress position) =>
        position.Fetches switch
        {
            null => $"No fetch of {position.Name} by the member was observed.",
            { Times: >= RetriesMin } own =>
                $"The member fetched offset {own.RepeatedOffset} of {position.Name} {own.Times} times.",
            var own => $"The member has fetched {position.Name} up to offset {own.Offset}.",
        };

    private static Cause Lagging(
        GroupAnalysis group,
        List<GroupPartitionProgress> own,
        List<List<GroupPartitionProgress>> caughtUp
    )
    {
        var (read, written, lag) = Sums(own);
        var usual = caughtUp.Average(static other => Sums(other).Written);
        var isSkewed = written > 2 * usual && read > usual && usual > 0;
        return new Cause(
            Severity.Warning,
            "laggingMember",
            $"{Capitalize(ConsumerName(own[0]))} is behind in {Names(own.Where(static each => each.Progress != ConsumerProgress.CaughtUp))}, while {Count(caughtUp.Count, "other keeps", "others keep")} up.",
            [
                $"The member's lag is {RecordCount(lag)}.",
                DescribeCatchUp(read, written, lag),
                $"Each other member's partitions receive {Number(usual)} records/s on average.",
            ],
            isSkewed
                ? $"The load is skewed: this member is no slower than the others, but receives more records. Check its partitions for hot keys{(own.Count > 1 ? ", or add members" : "")}."
                : "Check the consumer's host and the services that it calls. If you stop it, the other members take over its partitions.",
            $"raftlog group lag {ShellArgument(group.Group.Id)}"
        );
    }

    private static Cause AllSlow(GroupAnalysis group, List<GroupPartitionProgress> positions)
    {
        var (read, written, lag) = Sums(positions);
        if (read > written)
            return new Cause(
                Severity.Info,
                "catchingUp",
                "The group is catching up on a backlog.",
                [DescribeCatchUp(read, written, lag)],
                CanUseMoreMembers(group)
                    ? "Wait, or add members to catch up sooner."
                    : "Wait, or speed up the members' processing. More members would be idle."
            );
        return new Cause(
            Severity.Warning,
            "tooSlow",
            "The group's consumers read more slowly than producers write.",
            [
                DescribeCatchUp(read, written, lag),
                $"The group has {Count(group.Group.Members.Count, "member")} for {Count(group.Positions.Count, "partition")}.",
            ],
            CanUseMoreMembers(group)
                ? "Add members, or speed up their processing."
                : "More members would be idle: add partitions first, or speed up the members' processing."
        );
    }

    private static bool CanUseMoreMembers(GroupAnalysis group) => group.Group.Members.Count < group.Positions.Count;

    private static (double Read, double Written, long Lag) Sums(List<GroupPartitionProgress> positions) =>
        (
            positions.Sum(static each => each.ConsumeRate),
            positions.Sum(static each => each.ProduceRate),
            positions.Sum(static each => each.Lag)
        );

    private static string DescribeCatchUp(double read, double written, long lag) =>
        $"Consumption is {Number(read)} records/s and production is {Number(written)} records/s, so the lag {(read > written ? $"clears in {EstimatedTime(lag, read - written)}" : "is not shrinking")}.";
}
