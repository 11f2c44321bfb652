namespace RaftLog.Cli.Clusters;

/// <summary><c>raftlog cluster health</c></summary>
internal sealed class ClusterHealth : Verb
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private readonly Option<bool> _wait = new("--wait")
    {
        Description = "Wait until the health check passes, for example during a rolling restart.",
    };

    public ClusterHealth()
        : base(
            "health",
            "Report cluster problems and how to fix them.\nExits with 1 if there is any problem other than the warnings for low disk space, clocks, racks, mirrors and differing defaults.",
            "raftlog cluster health",
            "raftlog cluster health --wait --timeout 10m"
        ) => Add(_wait);

    internal override async Task RunAsync(Invocation run)
    {
        var admin = await run.ConnectAdminAsync();
        var diagnosis = new Diagnosis(await ClusterStateSnapshot.TakeAsync(admin, run.Token));
        try
        {
            while (run.Get(_wait) && diagnosis.Failure is { } worst)
            {
                run.Terminal.Progress(() => $"Waiting: {worst.Code}");
                await Task.Delay(PollInterval, run.Token);
                diagnosis = new Diagnosis(await ClusterStateSnapshot.TakeAsync(admin, run.Token));
            }
        }
        finally
        {
            // Also print the remaining problems if the wait is interrupted or times out.
            diagnosis = diagnosis.For(run);
            run.Output.ItemWithMessage(
                "ClusterHealth",
                diagnosis.ToRow(),
                diagnosis.Lines.Prepend(
                    $"The cluster is {(diagnosis.Health == "critical" ? "in a critical state" : diagnosis.Health)}."
                )
            );
        }

        if (diagnosis.Failure is not null)
            run.ExitCode = ExitCode.Failed;
    }
}
