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
    }

    internal override async Task RunAsync(Invocation run)
    {
        var (named, isAll, isUnclean) = (run.Get(_partitions) ?? [], run.Get(_all), run.Get(_unclean));
        if (isAll == (named.Length > 0))
            throw run.UsageError("Specify either partitions or --all.");
        var admin = await run.ConnectAdminAsync();
        foreach (var name in named)
            await Partitions.DescribeAsync(admin, name, run.Token);

        var what = isAll
            ? $"every partition that has lost its {(isUnclean ? "majority" : "preferred leader")}"
            : string.Join(", ", named.Distinct());
        var row = new Row { { "type", isUnclean ? "unclean" : "preferred" } };
        var wasNeeded = true;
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
            var rewinds = isUnclean ? await GroupRewinds.WatchAsync(run, each => isAll || named.Contains(each)) : null;
            var results = await admin.ElectLeadersAsync(isAll ? null : named, isUnclean, run.Token);
            Row[] rows = [.. results.Select(RowOf)];
            row.Add("partitions", Cell.Table(rows));
            foreach (var elected in results.Where(static result => result is { Problem: null, Loss: not null }))
                run.Terminal.WriteLines($"Warning: {elected.Partition}: {elected.Loss}");
            if (rewinds is not null && results.Exists(static result => result.Problem is null))
            {
                rewinds.MayLackGroups |= results.Exists(static each =>
                    each.Partition.Topic == TopicNames.ConsumerOffsets
                );
                await rewinds.ReportAsync(row, "election");
            }

            wasNeeded = results.Exists(static result => result.Problem?.Code != ErrorCode.ElectionNotNeeded);
            var failed = results.FindAll(static result => result.Problem is { Code: not ErrorCode.ElectionNotNeeded });
            if (failed is not [(var first, { } problem, _), ..])
                return;
            if (rows.Length > 1 && run.Output.IsHumanReadable)
                run.Terminal.WriteLines(Table.Format(rows, isWide: true));
            throw new CliException(
                ExitCode.Conflict,
                $"The election failed for {failed.Count} of {DisplayFormat.Count(rows.Length, "partition")}.",
                $"{first}: {problem.Description}",
                $"Retry in a few seconds, or check the replicas: raftlog topic describe {first.Topic}"
            )
            {
                Code = problem.Code.ProtocolName(),
            };
        }
    }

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
        };
}
