using RaftLog.Cli.Groups;
using RaftLog.Cli.Topics;
using RaftLog.Client.Admin;
using RaftLog.Coordination.Metadata;

namespace RaftLog.Cli.Clusters;

/// <summary><c>raftlog partition elect-leader</c></summary>
internal sealed class PartitionElectLeader : Verb
{
    private const string Kind = "LeaderElection";

    private readonly Argument<TopicPartition[]> _partitions = Values.ListArgument(
        "partition",
        "The partitions, such as orders-0 or orders/0.",
        Values.ParsePartition,
        isOptional: true
    );
    private readonly Option<bool> _all = new("--all")
    {
        Description = "Select every partition that needs the election, including those of internal topics.",
    };
    private readonly Option<bool> _unclean = new("--unclean")
    {
        Description =
            "Recover partitions that have permanently lost their majority from the best surviving replica. This may lose records.",
    };

    private readonly Option<bool> _force = new("--force")
    {
        Description =
            "With --unclean, also elect a partition whose backup has more records or is unreadable, or whose transaction coordinators are unavailable.",
    };

    public PartitionElectLeader()
        : base(
            "elect-leader",
            "Elect the preferred leaders, or run an unclean election.",
            "raftlog partition elect-leader orders-0 orders-1",
            "raftlog partition elect-leader --all --unclean --dry-run"
        )
    {
        Add(_partitions, NameKind.Topic);
        Add(_all);
        Add(_unclean);
        Add(_force);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var (named, isAll, isUnclean) = (run.Get(_partitions) ?? [], run.Get(_all), run.Get(_unclean));
        if (isAll == (named.Length > 0))
            throw run.UsageError("Specify either partitions or --all.");
        var options = new ElectionOptions(isUnclean, run.Get(_force));
        if (options is { IsForced: true, IsUnclean: false })
            throw run.UsageError("--force needs --unclean.");
        var admin = await run.ConnectAdminAsync();
        foreach (var name in named)
            await Partitions.DescribeAsync(admin, name, run.Token);

        var what = isAll
            ? $"every partition that has lost its {(isUnclean ? "majority" : "preferred leader")}"
            : string.Join(", ", named.Distinct());
        var row = new Row { { "type", isUnclean ? "unclean" : "preferred" } };
        var wasNeeded = true;
        if (isUnclean)
            run.Terminal.WriteLines(BranchWarning.StopConsumers);
        var change = new PlannedChange(
            isUnclean
                ? $"run an unclean election for {what}, which permanently loses the records that only the lost brokers have"
                : $"elect the preferred leader of {what}",
            "The election is complete.",
            row,
            ElectAsync
        )
        {
            OtherOutcome = () => wasNeeded ? null : "No partition needed an election.",
        };
        await (isUnclean ? run.ConfirmAndApplyAsync(Kind, change) : run.ApplyAsync(Kind, change));

        async Task ElectAsync()
        {
            var results = isUnclean
                ? await ElectUncleanlyAsync(run, isAll ? null : named, options, row)
                : await admin.ElectLeadersAsync(isAll ? null : named, options, run.Token);
            row.Add("partitions", Cell.Table(RowsOf(run, results)));
            wasNeeded = results.Exists(static result => result.Problem?.Code != ErrorCode.ElectionNotNeeded);
            ThrowIfFailed(run, results);
        }
    }

    /// <summary>Elects the coordinators first, so that the groups' offsets can be read before they are moved.</summary>
    private static async Task<List<ElectionOutcome>> ElectUncleanlyAsync(
        Invocation run,
        TopicPartition[]? named,
        ElectionOptions options,
        Row row
    )
    {
        var admin = await run.ConnectAdminAsync();
        var first = named is null ? await ElectAsync(options with { IsInternalOnly = true }) : [];
        var rewinds = await GroupRewinds.WatchAsync(run, each => named?.Contains(each) != false);
        var second = await ElectAsync(options);
        var results = first
            .Where(static each => each.Problem is null)
            .UnionBy(second, static each => each.Partition)
            .ToList();
        if (!results.Exists(static each => each.Problem is null))
            return results;

        rewinds.MayLackGroups |= second.Exists(static each => each.Partition.Topic == TopicNames.ConsumerOffsets);
        var moved = await rewinds.ReportAsync(row, "election");

        // The command will fail, and so print no result.
        if (moved.Count > 0 && results.Exists(IsFailed))
            run.Terminal.WriteLines(Table.Format(GroupRewinds.RowsOf(moved), isWide: true));
        return results;

        async Task<List<ElectionOutcome>> ElectAsync(ElectionOptions step)
        {
            var outcomes = await admin.ElectLeadersAsync(named, step, run.Token);
            WarnOfLosses(run, outcomes.FindAll(static each => each.Loss is not null));
            return outcomes;
        }
    }

    /// <summary>An internal topic's partitions share a line if their messages differ only in the offset.</summary>
    private static void WarnOfLosses(Invocation run, List<ElectionOutcome> elected)
    {
        foreach (
            var alike in elected.GroupBy(static each =>
                (Name: NameOf(each), Consequences: each.Loss?.Split(". ", 2)[^1])
            )
        )
            run.Terminal.WriteLines(
                alike.ToList() is [var only]
                    ? $"Warning: {only.Partition}: {only.Loss}"
                    : $"Warning: {alike.Count()} partitions of {alike.Key.Name}: Their latest records may be lost. {alike.Key.Consequences}"
            );
    }

    private static bool IsFailed(ElectionOutcome result) => result.Problem is { Code: not ErrorCode.ElectionNotNeeded };

    private static void ThrowIfFailed(Invocation run, List<ElectionOutcome> results)
    {
        var failed = results.FindAll(IsFailed);
        if (failed is not [(var first, { } problem, _), ..])
            return;
        if (results.Count > 1 && run.Output.IsHumanReadable)
            run.Terminal.WriteLines(Table.Format(RowsOf(run, results), isWide: true));
        throw new CliException(
            ExitCode.Conflict,
            $"The election failed for {failed.Count} of {DisplayFormat.Count(results.Count, "partition")}.",
            $"{first}: {problem.Description}",
            problem.Code == ErrorCode.PolicyViolation
                ? "That partition is unchanged. See docs/operating/lost-majority.md."
                : $"Retry in a few seconds, or check the replicas: raftlog topic describe {first.Topic}"
        )
        {
            Code = problem.Code.ProtocolName(),
        };
    }

    private static string NameOf(ElectionOutcome outcome) =>
        TopicNames.IsInternal(outcome.Partition.Topic) ? outcome.Partition.Topic : $"{outcome.Partition}";

    /// <summary>A table omits the internal partitions that a warning has summed up.</summary>
    private static Row[] RowsOf(Invocation run, List<ElectionOutcome> results) =>
        [
            .. results
                .Where(each =>
                    !run.Output.IsHumanReadable
                    || results.Count == 1
                    || each.Loss is null
                    || !TopicNames.IsInternal(each.Partition.Topic)
                )
                .Select(RowOf),
        ];

    private static Row RowOf(ElectionOutcome outcome) =>
        new()
        {
            { "topic", outcome.Partition.Topic },
            { "partition", outcome.Partition.Partition },
            {
                "result",
                outcome.Problem is null ? "elected"
                : outcome.Problem.Code == ErrorCode.ElectionNotNeeded ? "not-needed"
                : "failed"
            },
            { "reason", outcome.Problem?.Description, ColumnVisibility.Wide },
            { "loss", outcome.Loss, ColumnVisibility.Wide },
        };
}
