using System.Globalization;
using RaftLog.Admin.Planning;

namespace RaftLog.Cli.Clusters;

/// <summary><c>raftlog partition reassign</c></summary>
internal sealed class PartitionReassign : PartitionVerb
{
    private readonly Option<int[]> _to = Values.Of(
        "--to",
        "BROKERS",
        "The new replicas as comma-separated broker ids, with the preferred leader first.",
        ParseBrokers
    );

    public PartitionReassign()
        : base(
            "reassign",
            "Reassign one partition to the given brokers, and wait for completion.",
            "raftlog partition reassign orders-0 --to 2,3,1"
        )
    {
        _to.Required = true;
        Add(_to);
    }

    protected override Task RunAsync(
        Invocation run,
        AdminClient admin,
        ClusterStateSnapshot snapshot,
        TopicPartition name,
        PartitionDescription state
    )
    {
        var (from, to) = (snapshot.TargetReplicasOf(name, state), run.Get(_to));
        if (to.Select(snapshot.BrokerOf).FirstOrDefault(static broker => broker.IsFenced) is { } down)
            throw CliException.Unchanged(
                $"Broker {down.Id} is down.",
                "Start the broker, or choose running brokers: raftlog cluster nodes"
            );
        var runner = new ReassignmentRunner(snapshot, [new PlannedReassignment(name, from, to)]);
        run.Terminal.WriteLines(runner.Warnings);
        var factor =
            to.Length == from.Count ? "" : $", and change its replication factor from {from.Count} to {to.Length}";
        return run.ConfirmAndApplyAsync(
            "PartitionReassign",
            new PlannedChange(
                $"reassign {runner.Summary}{factor}",
                $"Reassigned partition {name}.",
                new Row { { "moves", runner.Table } },
                () => runner.RunAsync(run, admin, [])
            )
        );
    }

    private static int[] ParseBrokers(string text)
    {
        var ids = Array.ConvertAll(text.Split(',', StringSplitOptions.TrimEntries), static id =>
            int.TryParse(id, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : -1
        );
        return ids.Contains(-1) || ids.Distinct().Count() < ids.Length
            ? throw new FormatException("distinct broker ids, such as 2,3,1")
            : ids;
    }
}
