using System.Globalization;
using RaftLog.LoadGenerator.Measuring;
using RaftLog.LoadGenerator.Reporting;
using RaftLog.LoadGenerator.Systems;
using RaftLog.LoadGenerator.Wire;

namespace RaftLog.LoadGenerator.Clients;

/// <summary>
/// Compares RaftLog.Client with Confluent.Kafka: alternating runs with the same loads and settings against one RaftLog
/// broker.
/// </summary>
internal static class ClientProgram
{
    private const int Partitions = 4;
    private static readonly string[] Clients = ["raftlog", "confluent"];
    private static readonly Load[] Loads =
    [
        new("produce 100 B", "produce", 100, LingerMs: 5),
        new("produce 1 KiB", "produce", 1024, LingerMs: 5),
        new("consume 100 B", "consume", 100, LingerMs: 5),
        new("consume 1 KiB", "consume", 1024, LingerMs: 5),
        new("one in flight, 1 KiB", "one", 1024, LingerMs: 0),
        new("10,000 a second, 100 B", "latency", 100, LingerMs: 0),
    ];

    private sealed record Load(string Name, string Kind, int RecordBytes, int LingerMs);

    /// <summary>Runs the loads whose names have <paramref name="only"/> in them.</summary>
    internal static async Task<int> RunAsync(string executable, string loads, int rounds, int seconds, string only)
    {
        var chosen = Array.FindAll(Loads, load => load.Name.Contains(only, StringComparison.Ordinal));
        if (chosen.Length == 0)
        {
            Console.Error.WriteLine(
                $"No load has '{only}' in its name. There are: {string.Join("; ", Loads.Select(static load => load.Name))}."
            );
            return 2;
        }

        FreeMemory.KeepMapped();
        var work = Directory.CreateTempSubdirectory("raftlog-clients-").FullName;
        try
        {
            await using var cluster = await RaftLogCluster.StartAsync(executable, 1, work);
            Console.WriteLine(
                "| | records/s | client CPU us/record | allocated B/record | p50, p99 us | of Confluent.Kafka's: throughput | CPU |"
            );
            Console.WriteLine("|---|---|---|---|---|---|---|");
            foreach (var load in chosen)
                await CompareAsync(load);
            return 0;

            async Task CompareAsync(Load load)
            {
                var runs = Clients.ToDictionary(static client => client, static _ => new List<ClientRun>());
                for (var round = 0; round < rounds; round++)
                {
                    // Alternate which client runs first.
                    foreach (var client in round % 2 == 0 ? Clients : Clients.Reverse())
                        runs[client].Add(await RunAsync(load, client));
                }

                foreach (var client in Clients)
                    Console.WriteLine(Row($"{load.Name}, {client}", runs[client], runs[Clients[1]]));
            }

            async Task<ClientRun> RunAsync(Load load, string client)
            {
                using var topic = await Topic.CreateAsync(
                    cluster.Bootstrap,
                    new TopicOptions(Partitions, new Dictionary<string, string>())
                );
                int[] numbers = [Partitions, load.RecordBytes, seconds, load.LingerMs];
                string[] words =
                [
                    client,
                    load.Kind,
                    cluster.Bootstrap,
                    topic.Name,
                    .. numbers.Select(static n => n.ToString(CultureInfo.InvariantCulture)),
                ];
                return await ClientRun.StartAsync(loads, words);
            }
        }
        finally
        {
            Directory.Delete(work, recursive: true);
        }
    }

    private static string Row(string name, List<ClientRun> runs, List<ClientRun> others)
    {
        var throughput =
            Median(runs, static run => run.RecordsPerSecond) / Median(others, static run => run.RecordsPerSecond);
        var cpu =
            Median(runs, static run => run.CpuMicrosecondsPerRecord)
            / Median(others, static run => run.CpuMicrosecondsPerRecord);
        var latency = double.IsNaN(runs[0].P50)
            ? ""
            : $"{Of(runs, static run => run.P50)}, {Of(runs, static run => run.P99)}";
        return string.Create(
            CultureInfo.InvariantCulture,
            $"| {name} | {Of(runs, static run => run.RecordsPerSecond)} | {Of(runs, static run => run.CpuMicrosecondsPerRecord)} | {Of(runs, static run => run.BytesPerRecord)} | {latency} | {throughput:F2} | {cpu:F2} |"
        );
    }

    private static Spread Of(List<ClientRun> runs, Func<ClientRun, double> figure) => Spread.Of(runs.Select(figure));

    private static double Median(List<ClientRun> runs, Func<ClientRun, double> figure) => Of(runs, figure).Median;
}
