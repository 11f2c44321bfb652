using RaftLog.Admin.Models;
using RaftLog.Server.Cluster;
using static RaftLog.Admin.Text.DisplayFormat;
using static RaftLog.Admin.Text.Phrases;

namespace RaftLog.Server.AdminApi.Explain;

/// <summary>A consumer group's progress between two samples.</summary>
internal sealed class GroupAnalysis
{
    internal GroupAnalysis(DiagnosticSnapshot snapshot, GroupDetail before, GroupDetail after, TimeSpan between)
    {
        (Snapshot, Group) = (snapshot, after);
        var earlier = before.Positions.ToDictionary(static each => (each.Topic, each.Partition));
        var members = after.Members.ToDictionary(static member => member.Id);
        var sampled = snapshot.Partitions.ToHashSet();
        Positions =
        [
            .. after.Positions.Select(position => new GroupPartitionProgress(
                earlier.GetValueOrDefault((position.Topic, position.Partition), position),
                position,
                position.Member is { } id ? members[id] : null,
                AnalysisOf(position),
                between.TotalSeconds
            )),
        ];
        IsRebalancing =
            !before.Members.Select(static member => member.Id).ToHashSet().SetEquals(members.Keys)
            || !IsStable(before)
            || !IsStable(after);

        PartitionAnalysis? AnalysisOf(GroupPosition position) =>
            snapshot.Image.TryGetTopic(position.Topic, out var topic)
            && new PartitionId(topic.Id, position.Partition) is var id
            && sampled.Contains(id)
                ? PartitionAnalysis.Of(snapshot, id)
                : null;
    }

    internal DiagnosticSnapshot Snapshot { get; }

    /// <summary>The group at the second sample.</summary>
    internal GroupDetail Group { get; }

    internal List<GroupPartitionProgress> Positions { get; }

    /// <summary>True if the membership changed or the group was rebalancing.</summary>
    internal bool IsRebalancing { get; }

    internal string Summarize(List<Cause> causes)
    {
        // A stopped group has no position in a partition from which it has never received a record.
        var unlisted = Positions
            .CountBy(static each => each.After.Topic)
            .Sum(each =>
                Snapshot.Image.TryGetTopic(each.Key, out var topic) ? topic.Partitions.Length - each.Value : 0
            );
        return unlisted > 0
            ? $"{SummarizePositions(causes, " of its partitions")} It has neither an offset nor a member in {Count(unlisted, "other partition")} of its topics, so any records there may be unread."
            : SummarizePositions(causes, "");
    }

    private string SummarizePositions(List<Cause> causes, string scope)
    {
        var name = $"Group '{Group.Id}'";
        if (Positions.Count == 0)
            return $"{name} has {Count(Group.Members.Count, "member")}, and no committed offsets or assigned partitions that you are authorized to describe.";
        var (lag, read, written) = (
            Positions.Sum(static each => each.Lag),
            Positions.Sum(static each => each.ConsumeRate),
            Positions.Sum(static each => each.ProduceRate)
        );
        var rates =
            $"In {Duration(Snapshot.Duration)} it committed {Number(read)} records/s, while producers wrote {Number(written)} records/s.";
        var behind = Positions.Count(static each =>
            each.Progress
                is not (ConsumerProgress.CaughtUp or ConsumerProgress.Unknown or ConsumerProgress.NeverCommitted)
        );
        var unknown = Positions.Count(static each =>
            each.Progress is ConsumerProgress.Unknown or ConsumerProgress.NeverCommitted
        )
            is > 0
                and var count
            ? $" The lag is unknown in {Count(count, "partition")}."
            : "";
        if (behind > 0)
            return $"{name} is behind in {behind} of {Count(Positions.Count, "partition")}, with a lag of {RecordCount(lag)}. {rates}{unknown}";
        if (unknown.Length > 0)
            return Group.LagRange is { Exact: null, Max: { } most }
                ? $"{name} may be behind by up to {RecordCount(most)}.{unknown}"
                : $"{name} does not appear to be behind, with a lag of {RecordCount(lag)}.{unknown}";
        if (written > 0)
            return $"{name} is keeping up, with a lag of {RecordCount(lag)}. {rates}";
        return $"{name} has consumed all records{scope}.{(lag > 0 && causes.Count == 0 ? $" Its lag of {lag} counts offsets that consumers never receive, such as transaction markers." : "")}";
    }

    private static bool IsStable(GroupDetail group) => group.State is "Stable" or "Empty";
}
