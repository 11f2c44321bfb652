using RaftLog.Admin.Models;

namespace RaftLog.Cli.Backups;

/// <summary><c>raftlog cluster detach</c></summary>
internal sealed class DetachBackup()
    : Verb(
        "detach",
        $"Copy the records that this cluster reads from other backups to its own folder, so that it needs no other.\n{BackupApi.RaftLogOnly}",
        "raftlog cluster detach"
    )
{
    private const int PollsPerNote = 10;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    internal override async Task RunAsync(Invocation run)
    {
        var api = await BackupApi.OpenAsync(run);
        var sources = (await SendAsync(api, isDryRun: true)).Sources;
        var names = sources.Count == 0 ? "no other backup" : string.Join(", ", sources);
        await run.ApplyAsync(
            "Detach",
            new PlannedChange(
                $"copy the records that this cluster reads from {names}",
                sources.Count == 0 ? "This cluster needs no other backup." : $"This cluster no longer needs {names}.",
                new Row { { "sources", Cell.List(sources) } },
                () => WaitAsync(api)
            )
        );
    }

    private static async Task WaitAsync(BackupApi api)
    {
        for (var polls = 1; await SendAsync(api, isDryRun: false) is { Sources.Count: > 0 } state; polls++)
        {
            if (state.Incomplete.Where(static each => !each.IsRunning).ToList() is [var first, ..])
                throw new CliException(
                    ExitCode.Failed,
                    $"This cluster still needs {string.Join(", ", state.Sources)}.",
                    $"{first.Topic}-{first.Partition}: {first.Problem}",
                    "'raftlog cluster backup' lists all such partitions, and the next step. Then repeat this command."
                );
            if (polls % PollsPerNote == 0)
                api.Run.Terminal.WriteInfo(
                    $"Copying {DisplayFormat.Count(state.Copying, "partition")}. The brokers continue if you interrupt this command."
                );
            await Task.Delay(PollInterval, api.Run.Token);
        }
    }

    private static Task<DetachReceipt> SendAsync(BackupApi api, bool isDryRun) =>
        api.PostAsync(
            "backup/detach",
            new DetachRequest(isDryRun),
            ApiJson.Default.DetachRequest,
            ApiJson.Default.DetachReceipt
        );
}
