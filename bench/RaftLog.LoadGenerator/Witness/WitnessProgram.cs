using System.Diagnostics;
using System.Globalization;
using RaftLog.LoadGenerator.Load;
using RaftLog.LoadGenerator.Measuring;
using RaftLog.LoadGenerator.Systems;
using RaftLog.LoadGenerator.Wire;

namespace RaftLog.LoadGenerator.Witness;

/// <summary>
/// Compares the cost of a partition's third broker as a witness and as a full replica. Measures both with all brokers
/// up, and with another broker down, when the witness must acknowledge every entry.
/// </summary>
internal static class WitnessProgram
{
    private const int Third = 2;
    private const int Killed = 1;
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan LeadMax = TimeSpan.FromSeconds(30);
    private static readonly Workload Load = new()
    {
        Driver = Driver.FanOut,
        RatePerSecond = 20_000,
        BatchBytes = 16 << 10,
        Configs = new Dictionary<string, string> { ["min.insync.replicas"] = "1" },
    };

    internal static async Task<int> RunAsync(string executable, TimeSpan duration)
    {
        Console.WriteLine($"{Load.Family}, fsynced");
        Console.WriteLine(
            "| The third broker holds | the others | CPU us/record | written B/record | syncs/s | network B/record, all | control ms |"
        );
        Console.WriteLine("|---|---|---|---|---|---|---|");
        foreach (var isAlone in (bool[])[false, true])
        {
            foreach (
                var copies in (int[][])
                    [
                        [1, 2, 3],
                        [1, 2],
                    ]
            )
                await MeasureAsync(executable, copies, isAlone, duration);
        }

        return 0;
    }

    private static async Task MeasureAsync(string executable, int[] copies, bool isAlone, TimeSpan duration)
    {
        var work = Directory.CreateTempSubdirectory("raftlog-witness-").FullName;
        try
        {
            await using var cluster = await RaftLogCluster.StartAsync(executable, 3, work);
            using var topic = await Topic.CreateAsync(
                cluster.Bootstrap,
                new TopicOptions(Load.Partitions, Load.Configs) { Replicas = copies }
            );
            if (isAlone)
                await LoseAsync(cluster, topic);
            await using var load = new FanOut(Load, topic);
            await load.DriveAsync(WarmUp);
            var before = await ReadAsync(cluster);
            var clock = Stopwatch.StartNew();
            await load.DriveAsync(duration);
            var seconds = clock.Elapsed.TotalSeconds;
            var cost = (await ReadAsync(cluster)).Since(before);
            await load.VerifyAsync();
            Console.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"| {(copies.Length == 3 ? "a copy" : "a witness")} | {(isAlone ? "one is gone" : "are there")} | {cost.CpuSeconds * 1e6 / load.Records:F2} | {(double)cost.BytesWritten / load.Records:F0} | {cost.Syncs / seconds:F0} | {(double)cost.NetworkBytes / load.Records:F0} | {DiskControl.MedianMs(work):F2} |"
                )
            );
        }
        finally
        {
            Directory.Delete(work, recursive: true);
        }
    }

    private static async Task<ThirdBrokerCost> ReadAsync(RaftLogCluster cluster) =>
        ThirdBrokerCost.Read(cluster.ProcessIds[Third], await cluster.ReadSyncsAsync(Third));

    private static async Task LoseAsync(RaftLogCluster cluster, Topic topic)
    {
        var gone = BrokerAddress.FirstOf(cluster.Bootstrap.Split(',')[Killed]);
        await cluster.KillAsync(Killed);
        var clock = Stopwatch.StartNew();
        while (topic.Leaders.Contains(gone))
        {
            if (clock.Elapsed > LeadMax)
                throw new TimeoutException("The partitions have no leaders.");
            await topic.RefreshAsync();
        }
    }
}
