using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;

namespace RaftLog.Cli.Groups;

/// <summary>
/// Reports the consumer groups that an unclean election or a restore moves back. The coordinators move the offsets
/// themselves, so a failure of these queries changes nothing but the report.
/// </summary>
internal sealed class GroupRewinds
{
    private const string Reason = "The later records are lost.";

    private readonly Invocation _run;
    private readonly AdminClient _admin;
    private readonly List<GroupPosition>? _before;

    private GroupRewinds(Invocation run, AdminClient admin, List<GroupPosition>? before) =>
        (_run, _admin, _before) = (run, admin, before);

    /// <summary>True if the listing has silently omitted the groups of a coordinator without a leader.</summary>
    internal bool MayLackGroups { get; set; }

    /// <summary>Reads the offsets before the operation.</summary>
    internal static async Task<GroupRewinds> WatchAsync(Invocation run, Func<TopicPartition, bool> isSelected)
    {
        var admin = await run.ConnectAdminAsync();
        var before = await BestEffortQuery.RunAsync(run, "the groups' offsets", async ct =>
        {
            var groups = await admin.ListGroupsAsync(ct).Where(static each => each.Type != "share").ToListAsync(ct);
            var positions = await ReadAsync(admin, groups.Select(static each => each.GroupId), ct);
            return positions.FindAll(each => isSelected(each.Partition));
        });
        return new(run, admin, before) { MayLackGroups = await HasOfflineCoordinatorAsync(run, admin) };
    }

    /// <summary>Adds the rewinds to a result, and warns of them.</summary>
    internal static void Describe(Invocation run, Row row, IReadOnlyList<RestoreRewind> rewinds, string operation)
    {
        if (rewinds.Count == 0)
            return;
        row.Add("rewinds", Cell.Table(RowsOf(rewinds)));
        foreach (var moves in rewinds.GroupBy(static each => each.To.Value > each.From.Value))
        {
            var groups = DisplayFormat.Count(moves.DistinctBy(static each => each.Group).Count(), "group");
            run.Terminal.WriteLines(
                moves.Key
                    ? $"Warning: the {operation} moves {groups} forward, because the records in between are not restored."
                    : $"Warning: the {operation} rewinds {groups}, so some records may be processed twice."
            );
        }
    }

    internal static void WarnOfUnlisted(Invocation run, string operation) =>
        run.Terminal.WriteLines(
            $"Warning: some groups that the {operation} rewinds cannot be listed. Their coordinators log them."
        );

    internal static List<Row> RowsOf(IEnumerable<RestoreRewind> rewinds) =>
        [
            .. rewinds.Select(static each => new Row
            {
                { "group", each.Group },
                { "topic", each.Topic },
                { "partition", each.Partition },
                { "from", each.From.Value },
                { "to", each.To.Value },
                { "reason", each.Reason },
            }),
        ];

    /// <summary>Compares the offsets after the operation, and returns the rewinds.</summary>
    internal async Task<List<RestoreRewind>> ReportAsync(Row row, string operation)
    {
        var after = _before is null
            ? null
            : await BestEffortQuery.RunAsync(_run, "the groups' offsets", ct =>
                ReadAsync(_admin, _before.Select(static each => each.Group).Distinct(), ct)
            );
        if (after is null || MayLackGroups)
            WarnOfUnlisted(_run, operation);
        var rewinds =
            from old in _before ?? []
            join current in after ?? [] on (old.Group, old.Partition) equals (current.Group, current.Partition)
            where current.Offset < old.Offset
            select new RestoreRewind(
                old.Group,
                old.Partition.Topic,
                old.Partition.Partition,
                old.Offset,
                current.Offset,
                Reason
            );
        var all = rewinds.ToList();
        Describe(_run, row, all, operation);
        return all;
    }

    private static async Task<bool> HasOfflineCoordinatorAsync(Invocation run, AdminClient admin) =>
        await BestEffortQuery.RunAsync(run, "the coordinators", ct =>
            admin.DescribeTopicAsync(TopicNames.ConsumerOffsets, ct)
        )
            is { } topic
        && topic.Partitions.Any(static each => each.Leader < 0);

    private static async Task<List<GroupPosition>> ReadAsync(
        AdminClient admin,
        IEnumerable<string> groups,
        CancellationToken ct
    )
    {
        var offsets = await Task.WhenAll(
            groups.Select(async group =>
                (await admin.ListGroupOffsetsAsync(group, ct)).Select(each => new GroupPosition(
                    group,
                    each.Key,
                    each.Value
                ))
            )
        );
        return [.. offsets.SelectMany(static each => each)];
    }

    private sealed record GroupPosition(string Group, TopicPartition Partition, long Offset);
}
