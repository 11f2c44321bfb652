using System.Globalization;
using RaftLog.LoadGenerator.Load;
using RaftLog.LoadGenerator.Systems;
using RaftLog.LoadGenerator.Wire;

namespace RaftLog.LoadGenerator.Fairness;

/// <summary>
/// Noisy-neighbour benchmark: the end-to-end latency of a low-rate client, alternately alone and next to a client that
/// saturates the broker.
/// </summary>
internal static class FairnessProgram
{
    /// <summary>The maximum factor by which a greedy client may raise p99 latency.</summary>
    private const double RatioMax = 2;

    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(1);
    private static readonly Workload Modest = new()
    {
        Driver = Driver.OpenLoop,
        RatePerSecond = 200,
        Partitions = 4,
    };

    /// <summary>The producer runs last, because its writes may keep the disk busy long afterwards.</summary>
    private static readonly (string Name, string Kind)[] Neighbours =
    [
        ("a greedy consumer", GreedyClient.Consumes),
        ("a greedy producer", GreedyClient.Produces),
    ];

    internal static async Task<int> RunAsync(
        string executable,
        int rounds,
        TimeSpan duration,
        string durability,
        int lingerMs
    )
    {
        var modest = Modest with
        {
            Configs = new Dictionary<string, string> { ["raftlog.durability"] = durability },
            Level = durability,
        };
        var work = Directory.CreateTempSubdirectory("raftlog-fairness-").FullName;
        try
        {
            await using var cluster = await RaftLogCluster.StartAsync(executable, 1, work);
            using var topic = await Topic.CreateAsync(
                cluster.Bootstrap,
                new TopicOptions(modest.Partitions, modest.Configs)
            );
            await using var load = new OpenLoop(modest, cluster, topic, lingerMs);
            Console.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"1 KiB at {modest.RatePerSecond}/s, end to end, linger {lingerMs}, {durability}"
                )
            );
            await load.DriveAsync(WarmUp);
            var isFair = true;
            foreach (var (name, kind) in Neighbours)
            {
                using var neighbour = await GreedyClient.StartAsync(kind, cluster.Bootstrap);
                isFair &= await CompareAsync(load, neighbour, name, rounds, duration);
            }

            await load.VerifyAsync();
            return isFair ? 0 : 1;
        }
        finally
        {
            Directory.Delete(work, recursive: true);
        }
    }

    private static async Task<bool> CompareAsync(
        OpenLoop load,
        GreedyClient neighbour,
        string name,
        int rounds,
        TimeSpan duration
    )
    {
        Console.WriteLine(
            $"\n| alone: p50, p99 ms | beside {name}: p50, p99 ms | the neighbour's MB/s |\n|---|---|---|"
        );
        List<(Times Alone, Times Beside)> all = [];
        for (var round = 0; round < rounds; round++)
        {
            neighbour.Freeze(true);
            var alone = await MeasureAsync(load, duration);
            neighbour.Freeze(false);
            all.Add((alone, await MeasureAsync(load, duration)));
            Console.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"| {alone} | {all[^1].Beside} | {neighbour.MegaBytesPerSecond:F0} |"
                )
            );
        }

        var (without, with) = (
            Median(all.Select(static round => round.Alone.P99)),
            Median(all.Select(static round => round.Beside.P99))
        );
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"median p99 beside {name}: {with:F2} ms, {with / without:F2} times the {without:F2} ms alone; at most {RatioMax:F0} is wanted"
            )
        );
        return with <= RatioMax * without;
    }

    private static async Task<Times> MeasureAsync(OpenLoop load, TimeSpan duration)
    {
        await load.DriveAsync(Settling);
        await load.DriveAsync(duration);
        var times = load.Latencies.Histogram;
        return new Times(times.GetValueAtPercentile(50) / 1000.0, times.GetValueAtPercentile(99) / 1000.0);
    }

    private static double Median(IEnumerable<double> values)
    {
        var ordered = values.Order().ToList();
        return ordered[ordered.Count / 2];
    }

    /// <summary>In milliseconds.</summary>
    private readonly record struct Times(double P50, double P99)
    {
        public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{P50:F2}, {P99:F2}");
    }
}
