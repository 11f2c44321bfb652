using RaftLog.Chaos.Clusters;

namespace RaftLog.Chaos.Releases;

/// <summary>
/// Three brokers of a release that is too old for a rolling upgrade store <see cref="SampleData"/>. Under load, one
/// broker of this release is rejected, first by that release, and then by the previous release at the held level. The
/// cluster is then stopped and upgraded as a whole, while one broker is down.
/// </summary>
/// <param name="broker">This release's broker.</param>
/// <param name="previous">The previous release's broker.</param>
/// <param name="older">The broker of the release before the previous one.</param>
/// <param name="olderLevel">The highest format level of <paramref name="older"/>.</param>
/// <param name="verdict">Collects the check results.</param>
internal sealed class OfflineUpgradeSuite(string broker, string previous, string older, int olderLevel, Verdict verdict)
{
    private const short Brokers = 3;
    private const string LoadTopic = "load";
    private static readonly TimeSpan StepMax = TimeSpan.FromSeconds(90);

    internal async Task RunAsync()
    {
        using var cluster = new ReleaseCluster(older, olderLevel, Brokers);
        var processes = cluster.Processes;
        await cluster.StartWithSampleDataAsync();
        await using var access = cluster.Connect();
        await access.Client.Admin.CreateTopicAsync(new(LoadTopic) { Partitions = 6, ReplicationFactor = Brokers });
        var inventory = new Inventory(access, olderLevel);
        var expected = await inventory.TakeAsync(exceptTopic: LoadTopic);
        using var load = new ClusterLoad(processes.Bootstrap, LoadTopic, 6, producers: 2, recordsPerSecond: 1000);
        string[] hold = ["--set", "cluster.holdFormatLevel=true"];

        await TryNewBrokerAsync("the older release", cluster.CommandOf(older));
        for (var index = 0; index < Brokers; index++)
            await RestartAsync(index, cluster.CommandOf(previous, hold));
        await TryNewBrokerAsync("the previous release at a held level", cluster.CommandOf(previous, hold));

        load.SetPaused(true);
        processes.Kill(processes.Running);
        await CheckStartFailsAsync("a broker that holds the level", 0, "cluster.holdFormatLevel is set", hold);
        processes.SetCommand(0, cluster.CommandOf(broker));
        processes.SetCommand(1, cluster.CommandOf(broker));
        var (first, second) = (processes.Launch(0), processes.Launch(1));
        verdict.Check(
            "two brokers wait for the third",
            Polling.Until(() => HasLogged(1, "is waiting for broker 3"), StepMax) && second.ReadyLine is null,
            processes.LogOf(1)
        );
        processes.Kill(1);
        processes.SetCommand(1, cluster.CommandOf(broker, "--set", "cluster.upgradeWithout=3"));
        await processes.StartAsync(1);
        await first.WaitUntilReadyAsync();
        load.SetPaused(false);
        verdict.Check("writes continue without broker 3", load.AcceptsWrites(StepMax), $"{load.Acknowledged}");
        processes.SetCommand(2, cluster.CommandOf(broker));
        await processes.StartAsync(2);

        var level = await FormatLevel.DescribeAsync(processes.Bootstrap);
        verdict.Check("the format level has risen", level.Level > olderLevel, $"{level.Level}");
        await CheckDataAsync("after the upgrade");
        await load.FinishAsync(verdict);
        if (verdict.HasFailed)
            processes.KeepWork();

        async Task TryNewBrokerAsync(string running, string[] command)
        {
            await processes.StopAsync(2);
            await CheckStartFailsAsync($"a new broker beside {running}", 2, "stop all brokers");
            verdict.Check($"writes continue on {running}", load.AcceptsWrites(StepMax), $"{load.Acknowledged}");
            processes.SetCommand(2, command);
            await processes.StartAsync(2);
            await CheckDataAsync($"on {running}");
        }

        async Task RestartAsync(int index, string[] command)
        {
            await processes.StopAsync(index);
            processes.SetCommand(index, command);
            await processes.StartAsync(index);
        }

        async Task CheckStartFailsAsync(string subject, int index, string step, params string[] arguments)
        {
            processes.SetCommand(index, cluster.CommandOf(broker, arguments));
            var logged = File.ReadAllText(processes.LogOf(index)).Length;
            var process = processes.Launch(index);
            await process.WaitForExitAsync(StepMax);
            verdict.Check(
                $"{subject} exits, and names the step to take",
                process.ExitCode != 0 && Polling.Until(() => HasLogged(index, step, logged), StepMax),
                process.Outcome
            );
        }

        bool HasLogged(int index, string text, int from = 0) =>
            File.ReadAllText(processes.LogOf(index)).AsSpan(from).Contains(text, StringComparison.Ordinal);

        Task CheckDataAsync(string step) => inventory.CheckAsync(verdict, expected, step, exceptTopic: LoadTopic);
    }
}
