using RaftLog.Admin.Models;
using RaftLog.Server.Cluster;
using static RaftLog.Admin.Text.DisplayFormat;
using static RaftLog.Admin.Text.Phrases;

namespace RaftLog.Server.AdminApi.Explain;

/// <summary>Explains a share group's backlog from two descriptions of the group.</summary>
internal sealed class QueueAnalysis(
    DiagnosticSnapshot snapshot,
    GroupDetail before,
    GroupDetail after,
    TimeSpan between
)
{
    private readonly Dictionary<(string, int), GroupPosition> _earlier = before.Positions.ToDictionary(static each =>
        (each.Topic, each.Partition)
    );

    private bool? _hasDeliveries;

    private bool HasDeliveries => _hasDeliveries ??= !after.Positions.All(IsIdle);

    internal Explanation<PositionTrend> Explain() =>
        snapshot.ToExplanation(
            _ => Summarize(),
            [.. OfPartitions(), .. OfStalls().Concat(OfFailures()).OfType<Cause>()],
            after.Positions.Select(each => new PositionTrend(
                each.Topic,
                each.Partition,
                each.CommittedOffset,
                each.Lag,
                Rate(Growth(each, static q => q.Accepted)),
                Rate(Written(each)),
                null,
                null
            ))
        );

    private string Summarize() =>
        $"Share group '{after.Id}' has {Count(after.Members.Count, "member")} and a backlog of {RecordCount(Total(static q => q.Backlog))}, "
        + $"with {Number(Total(static q => q.InFlight))} in flight and {Number(Total(static q => q.Waiting))} delayed. "
        + (
            after.Positions.Max(static each => each.Queue?.OldestAgeMs) is > 0 and var ageMs
                ? $"Its oldest unfinished record is {Duration(TimeSpan.FromMilliseconds(ageMs))} old. "
                : ""
        )
        + $"In {Duration(snapshot.Duration)} it accepted {Number(Rate(after.Positions.Sum(each => Growth(each, static q => q.Accepted))))} records/s, "
        + $"while producers wrote {Number(Rate(after.Positions.Sum(Written)))} records/s.";

    private IEnumerable<Cause> OfPartitions()
    {
        foreach (
            var position in after
                .Positions.Where(each => each.EndOffset is null || each.Queue?.Unstable > 0 || IsStalled(each))
                .Take(ListedMax)
        )
        {
            if (PartitionOf(position) is not { } partition)
                continue;
            if (position.EndOffset is null || IsStalled(position))
            {
                foreach (var cause in PartitionCauses.Of(partition))
                    yield return cause;
            }
            else if (TransactionCause.Of(partition) is { } blocked)
            {
                yield return blocked;
            }
        }
    }

    private IEnumerable<Cause?> OfStalls()
    {
        var failure = after
            .Positions.Select(static each => each.Queue?.DeadLetterFailure)
            .FirstOrDefault(static reason => reason is not null);
        yield return Find(
            Severity.Error,
            "deadLettersBlocked",
            WithPeriod($"Dead letters cannot be written: {failure}"),
            static each => each.Queue is { DeadLetterFailure: not null } q ? q.PendingDeadLetters : 0,
            "Awaiting a dead letter",
            "Fix the dead-letter topic. The records are kept, but count as in flight, so delivery stops at share.partition.max.record.locks."
        );
        yield return Find(
            Severity.Error,
            "damaged",
            "Delivery is stalled at a record that is corrupt or cannot be read from disk.",
            each => IsStalled(each) && IsUnreadable(each) ? UnexplainedBacklog(each) : 0,
            "Undelivered",
            "If another replica has an intact copy, the partition recovers from it. Otherwise discard the corrupt range; see docs/operating/corruption.md."
        );
        yield return Find(
            Severity.Warning,
            "memberStuck",
            "The members receive no records from partitions that have a backlog.",
            each => IsStalled(each) && !IsUnreadable(each) ? UnexplainedBacklog(each) : 0,
            "Undelivered",
            "Check the workers' logs, ACLs and quotas."
        );
        yield return Find(
            Severity.Warning,
            "waitingLimit",
            "The group has too many delayed records in a partition, so it does not read further.",
            static each => each.Queue is { IsWaitingFull: true } q ? q.Waiting : 0,
            "Delayed",
            "Delivery continues as records become due. Add partitions, move long delays to a separate topic, or raise raftlog.share.partition.max.waiting.records."
        );
        yield return Find(
            Severity.Warning,
            "noMembers",
            "No member is assigned to partitions that have a backlog.",
            static each => each.Member is null ? each.Queue?.Backlog ?? 0 : 0,
            "Undelivered",
            "Start the workers, or check their logs and subscriptions."
        );
        yield return Find(
            Severity.Warning,
            "inFlightLimit",
            "The group has reached its limit of records in flight.",
            static each => each.Queue is { IsInFlightFull: true, Backlog: > 0 } q ? q.InFlight : 0,
            "In flight",
            "Check that the workers acknowledge their records. If they do, raise share.partition.max.record.locks."
        );
    }

    private IEnumerable<Cause?> OfFailures()
    {
        yield return Find(
            Severity.Warning,
            "locksExpiring",
            "Locks expire before the workers acknowledge their records.",
            each => Growth(each, static q => q.ExpiredLocks),
            "Expired while sampling",
            "Acquire fewer records at once, renew the locks, or raise share.record.lock.duration.ms."
        );
        yield return Find(
            Severity.Warning,
            "recordsDiscarded",
            "Failed records are discarded, because the group has no dead-letter topic.",
            each => Growth(each, static q => q.Discarded),
            "Discarded while sampling",
            "Give the group a dead-letter topic with raftlog queue create, and check the workers' logs."
        );
        yield return Find(
            Severity.Warning,
            "recordsTrimmed",
            "Retention or DeleteRecords has deleted unfinished records.",
            static each => each.Queue?.Trimmed ?? 0,
            "Deleted since the partition's leader changed",
            "No action is needed after an intended trim, which never waits. Otherwise set the topic's share.retention.policy to wait or dead-letter."
        );
        yield return Find(
            Severity.Warning,
            "recordsIsolated",
            "Records are delivered one at a time, because their workers disconnected or let the locks expire.",
            each => Growth(each, static q => q.Isolated),
            "Isolated while sampling",
            "Check why the workers crash or hang. The normal rate returns once these records are acknowledged or dead-lettered."
        );
        yield return Find(
            Severity.Info,
            "recordsFailing",
            "Deliveries are failing.",
            each => Growth(each, static q => q.Redelivered + q.DeadLettered),
            "Redelivered or dead-lettered while sampling",
            "Check the workers' logs and the dead-letter topic."
        );
        yield return Find(
            Severity.Warning,
            "workersBehind",
            "The backlog is not shrinking.",
            each => IsStalled(each) ? 0 : UnexplainedBacklog(each),
            "Undelivered",
            "Add workers or raise their concurrency. A share group can have more members than partitions."
        );
    }

    /// <summary>Returns the backlog that no other cause explains, if it exceeds one second of production.</summary>
    private long UnexplainedBacklog(GroupPosition position) =>
        position is { Member: not null, Queue: { IsWaitingFull: false, IsInFlightFull: false, Unstable: 0 } queue }
        && Earlier(position).Queue?.Backlog is > 0 and var earlier
        && queue.Backlog >= earlier
        && queue.Backlog > Rate(Written(position))
            ? queue.Backlog
            : 0;

    /// <summary>True if a backlog stays for another reason than busy workers.</summary>
    private bool IsStalled(GroupPosition position) =>
        UnexplainedBacklog(position) > 0
        && IsIdle(position)
        && (IsUnreadable(position) || HasStoreProblem(position) || !HasDeliveries);

    private bool IsIdle(GroupPosition position) =>
        !(position.Queue?.InFlight > 0 || Earlier(position).Queue?.InFlight > 0)
        && Growth(position, static q => q.Accepted + q.Redelivered + q.DeadLettered + q.Discarded) == 0;

    /// <summary>The sample reads only at the start offset, which a delayed record keeps below the corruption.</summary>
    private bool IsUnreadable(GroupPosition position) =>
        PartitionOf(position)?.LeaderReplica
            is { Trouble: ReplicaCondition.Damaged }
                or { Led.Unread.IsUnreadable: true };

    private bool HasStoreProblem(GroupPosition position) =>
        PartitionOf(position)?.LeaderReplica?.Figures.Tiering?.Problem is not null;

    private PartitionAnalysis? PartitionOf(GroupPosition position) =>
        snapshot.Image.TryGetTopic(position.Topic, out var topic)
            ? PartitionAnalysis.Of(snapshot, new PartitionId(topic.Id, position.Partition))
            : null;

    /// <summary>Returns the cause if it affects any records.</summary>
    private Cause? Find(
        Severity severity,
        string code,
        string message,
        Func<GroupPosition, long> affected,
        string state,
        string advice
    )
    {
        var positions = after.Positions.Where(each => affected(each) > 0).ToList();
        var evidence =
            $"{state}: {RecordCount(positions.Sum(affected))} in {List(positions.Select(static each => $"{each.Topic}-{each.Partition}"))}.";
        return positions.Count == 0
            ? null
            : new Cause(
                severity,
                code,
                message,
                [evidence],
                advice,
                $"raftlog queue describe {ShellArgument(after.Id)}"
            );
    }

    private GroupPosition Earlier(GroupPosition position) =>
        _earlier.GetValueOrDefault((position.Topic, position.Partition), position);

    private long Total(Func<QueuePartition, long> count) =>
        after.Positions.Select(static each => each.Queue).OfType<QueuePartition>().Sum(count);

    private long Growth(GroupPosition position, Func<QueuePartition, long> total) =>
        (position.Queue, Earlier(position).Queue) is ({ } now, { } earlier)
            ? Math.Max(0, total(now) - total(earlier))
            : 0;

    private long Written(GroupPosition position) =>
        Math.Max(0, (position.EndOffset?.Value - Earlier(position).EndOffset?.Value) ?? 0);

    private double Rate(long count) => Math.Round(count / between.TotalSeconds, 1);
}
