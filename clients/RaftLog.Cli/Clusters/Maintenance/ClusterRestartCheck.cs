namespace RaftLog.Cli.Clusters.Maintenance;

/// <summary><c>raftlog cluster restart-check</c></summary>
internal sealed class ClusterRestartCheck : Verb
{
    private readonly Argument<int[]> _brokers = Values.ListArgument(
        "broker",
        "The broker ids, each checked on its own; all brokers by default.",
        static text => (int)Values.ParseNumber(text, 0, int.MaxValue),
        isOptional: true
    );

    private readonly Option<bool> _wait = new("--wait") { Description = "Wait until the check passes." };

    public ClusterRestartCheck()
        : base(
            "restart-check",
            "Check whether a broker can be stopped without losing a majority or min.insync.replicas (RaftLog only).\nExits with 1 if it cannot. Partitions that can never spare a replica get only a warning.",
            "raftlog cluster restart-check 2 --wait --timeout 10m",
            "raftlog cluster restart-check --wait"
        )
    {
        Add(_brokers);
        Add(_wait);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var admin = await run.ConnectAdminAsync();
        var results = Check(
            await RestartSafety.WaitAsync(run, admin, snapshot =>
                run.Get(_wait) && Check(snapshot).Find(static each => !each.IsSafe) is { } first
                    ? $"broker {first.Broker}: {first.Blockers[0]}"
                    : null
            )
        );
        run.Output.List("RestartCheck", results.Select(static each => each.ToRow()), "No broker has registered yet.");
        run.Terminal.WriteLines(results.SelectMany(static each => each.Warnings));
        if (results.Exists(static each => !each.IsSafe))
            run.ExitCode = ExitCode.Failed;

        List<RestartSafety> Check(ClusterStateSnapshot snapshot) =>
            [
                .. (
                    run.Get(_brokers) is [_, ..] named
                        ? named.Distinct()
                        : snapshot.Cluster.Brokers.Select(static broker => broker.Id)
                ).Select(id => RestartSafety.Of(snapshot, id)),
            ];
    }
}
