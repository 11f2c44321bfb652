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

    private readonly Option<bool> _lease = new("--lease")
    {
        Description =
            "Also acquire the restart lease for one broker. No other broker passes until that broker has restarted, or for 60 s.",
    };

    public ClusterRestartCheck()
        : base(
            "restart-check",
            "Check whether a broker can be stopped without losing a majority or min.insync.replicas (RaftLog only).\nExits with 1 if it cannot. Partitions that can never spare a replica get only a warning.",
            "raftlog cluster restart-check 2 --lease --wait --timeout 10m",
            "raftlog cluster restart-check --wait"
        )
    {
        Add(_brokers);
        Add(_wait);
        Add(_lease);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var leaseFor = LeaseFor(run);
        var last = await RestartSafety.WaitAsync(
            run,
            await run.ConnectAdminAsync(),
            snapshot =>
                run.Get(_wait) && Check(snapshot).Find(static each => !each.IsSafe) is { } first
                    ? $"broker {first.Broker}: {first.Blockers[0]}"
                    : null,
            leaseFor
        );
        var results = Check(last);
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
                ).Select(id =>
                    // The cluster already runs without a fenced broker, so stopping that broker needs no lease.
                    id == leaseFor
                    && snapshot.BrokerOf(id).IsFenced
                        ? new RestartSafety(id, [], [], [])
                        : RestartSafety.Of(snapshot, id)
                ),
            ];
    }

    private int? LeaseFor(Invocation run) =>
        !run.Get(_lease) ? null
        : run.Get(_brokers) is [var broker] ? broker
        : throw new CliException(
            ExitCode.UsageError,
            "--lease needs exactly one broker id.",
            "Only one broker at a time can hold the restart lease.",
            "raftlog cluster restart-check 2 --lease"
        );
}
