using RaftLog.Chaos.Clusters;

namespace RaftLog.Chaos.Releases;

/// <summary>
/// Three brokers of the previous release store <see cref="SampleData"/>, and are replaced one at a time under load.
/// Clients see the same data after each step, and after the format level has risen by itself.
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
        await processes.StartAllAsync();
        await using var access = cluster.Connect();
        var data = new SampleData(access, previousLevel, Brokers);
        await data.WriteAsync();
        await data.OpenTransactionAsync();
        await access.Client.Admin.CreateTopicAsync(new(LoadTopic) { Partitions = 6, ReplicationFactor = Brokers });
        var inventory = new Inventory(access, previousLevel);
        var expected = await inventory.TakeAsync(exceptTopic: LoadTopic);

        using var load = new ClusterLoad(processes.Bootstrap, LoadTopic, 6, producers: 2, recordsPerSecond: 1000);
        for (var index = 0; index < Brokers; index++)
        {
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

        verdict.Check("the format level rises", await Polling.UntilAsync(HasHighestLevelAsync, StepMax), "by itself");
        await CheckDataAsync("at the new format level");
        await load.FinishAsync(verdict);
        if (verdict.HasFailed)
            processes.KeepWork();

        async Task CheckDataAsync(string step)
        {
            var difference = Inventory.Difference(expected, await inventory.TakeAsync(exceptTopic: LoadTopic));
            var detail = difference.Count == 0 ? $"{expected.Count} facts" : string.Join("; ", difference);
            verdict.Check($"the data is unchanged {step}", difference.Count == 0, detail);
        }

        async Task<bool> HasHighestLevelAsync()
        {
            var feature = (await access.Client.Admin.DescribeFeaturesAsync())["raftlog.format.level"];
            return feature.Level == feature.LevelMax;
        }
    }
}
