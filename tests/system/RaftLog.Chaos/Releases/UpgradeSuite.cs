using RaftLog.Chaos.Clusters;

namespace RaftLog.Chaos.Releases;

/// <summary>
/// Three brokers of the previous release store <see cref="SampleData"/>, and are replaced one at a time under load.
/// Clients see the same data after each step. If this release has a higher format level, the cluster's level rises by
/// itself, but only after the last step.
/// </summary>
/// <param name="broker">This release's broker.</param>
/// <param name="previous">The previous release's broker.</param>
/// <param name="previousLevel">The previous release's highest format level.</param>
/// <param name="verdict">Collects the check results.</param>
internal sealed class UpgradeSuite(string broker, string previous, int previousLevel, Verdict verdict)
{
    private const short Brokers = 3;
    private const string LoadTopic = "load";
    private static readonly TimeSpan StepMax = TimeSpan.FromSeconds(90);

    internal async Task RunAsync()
    {
        using var cluster = new ReleaseCluster(previous, previousLevel, Brokers);
        var processes = cluster.Processes;
        await cluster.StartWithSampleDataAsync();
        await using var access = cluster.Connect();
        await new SampleData(access, previousLevel, Brokers).OpenTransactionAsync();
        await access.Client.Admin.CreateTopicAsync(new(LoadTopic) { Partitions = 6, ReplicationFactor = Brokers });
        var inventory = new Inventory(access, previousLevel);
        var expected = await inventory.TakeAsync(exceptTopic: LoadTopic);

        using var load = new ClusterLoad(processes.Bootstrap, LoadTopic, 6, producers: 2, recordsPerSecond: 1000);
        for (var index = 0; index < Brokers; index++)
        {
            var level = (await FormatLevel.DescribeAsync(processes.Bootstrap)).Level;
            verdict.Check(
                $"the format level is {previousLevel} while broker {index + 1} runs the previous release",
                level == previousLevel,
                $"{level}"
            );
            await processes.StopAsync(index);
            processes.SetCommand(index, [broker]);
            await processes.StartAsync(index);
            verdict.Check(
                $"writes continue after broker {index + 1}",
                load.AcceptsWrites(StepMax),
                $"{load.Acknowledged}"
            );
            await CheckDataAsync($"after broker {index + 1}");
        }

        var highest = (await FormatLevel.DescribeAsync(processes.Bootstrap)).LevelMax;
        verdict.Check(
            $"the format level {(highest > previousLevel ? "rises by itself to" : "stays at")} {highest}",
            await Polling.UntilAsync(
                async () => (await FormatLevel.DescribeAsync(processes.Bootstrap)).Level == highest,
                StepMax
            ),
            "the highest level of this release"
        );
        await CheckDataAsync($"at format level {highest}");
        await load.FinishAsync(verdict);
        if (verdict.HasFailed)
            processes.KeepWork();

        Task CheckDataAsync(string step) => inventory.CheckAsync(verdict, expected, step, exceptTopic: LoadTopic);
    }
}
