using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using Confluent.Kafka;

namespace RaftLog.Chaos.Tiering;

/// <summary>
/// Measures a cluster's peak produce throughput without uploads, with uploads to a <see cref="DiscardingStore"/>, and
/// with uploads to an S3 server on the same machine. The order rotates, and a run ends when everything is uploaded.
/// </summary>
internal sealed class UploadCostSuite(
    IReadOnlyList<string> broker,
    string storeProgram,
    int mebibytes,
    int rounds,
    int brokers,
    Verdict verdict
)
{
    private const int Partitions = 6;
    private const int RecordBytes = 4096;
    private const string UploadedBytes = "raftlog_tiering_transferred_bytes_total{operation=\"put\"";

    private readonly byte[] _noise = RandomNumberGenerator.GetBytes(16 << 20);

    internal async Task RunAsync()
    {
        using var server = new StoreServer(storeProgram);
        using var discarding = new DiscardingStore();
        await server.StartAsync();
        using var alone = new TieredCluster(broker, discarding.Port, brokers);
        using var shared = new TieredCluster(broker, server.Port, brokers);
        await Task.WhenAll(alone.Brokers.StartAllAsync(), shared.Brokers.StartAllAsync());
        Mode[] modes =
        [
            new("no uploads", alone, false),
            new("discarding store", alone, true),
            new("S3 server", shared, true),
        ];

        // Round 0 is a warm-up.
        for (var round = 0; round <= rounds; round++)
        {
            for (var i = 0; i < modes.Length; i++)
            {
                var mode = modes[(round + i) % modes.Length];
                var run = await MeasureAsync(
                    mode,
                    $"cost-{round}-{i}",
                    (long)mebibytes << (round == 0 ? 18 : 20),
                    server
                );
                if (round > 0)
                    mode.Runs.Add(run);
            }
        }

        Array.ForEach(modes, Print);
        verdict.Check(
            "uploading costs at most 15 % of the throughput",
            Median(Costs(modes[1])) <= 15,
            $"{Spread(Costs(modes[1]), "F0")} %"
        );
        Console.WriteLine($"  with the S3 server on the same CPUs and disk: {Spread(Costs(modes[2]), "F0")} %");

        IEnumerable<double> Costs(Mode mode) =>
            mode.Runs.Zip(modes[0].Runs, static (run, plain) => 100 * (1 - (run.Rate / plain.Rate)));
    }

    private static double Median(IEnumerable<double> values) => values.Order().ElementAt(values.Count() / 2);

    private static string Spread(IEnumerable<double> values, string format)
    {
        return $"{Text(Median(values))} ({Text(values.Min())} to {Text(values.Max())})";

        string Text(double value) => value.ToString(format, CultureInfo.InvariantCulture);
    }

    private static void Print(Mode mode)
    {
        Console.WriteLine($"  {mode.Name}: median (range) of {mode.Runs.Count} rounds");
        Row("MB/s until acknowledged", "F0", static run => run.AcknowledgedRate);
        Row("MB/s until uploaded", "F0", static run => run.Rate);
        Row("broker CPU s/GB", "F2", static run => run.Broker.CpuSeconds);
        Row("broker disk reads GB/GB", "F2", static run => run.Broker.ReadGb);
        Row("broker disk writes GB/GB", "F2", static run => run.Broker.WrittenGb);
        Row("S3 server CPU s/GB", "F2", static run => run.Store.CpuSeconds);
        Row("S3 server disk writes GB/GB", "F2", static run => run.Store.WrittenGb);
        Row("test process CPU s/GB", "F2", static run => run.Test.CpuSeconds);

        void Row(string name, string format, Func<Run, double> value) =>
            Console.WriteLine($"    {name, -28} {Spread(mode.Runs.Select(value), format)}");
    }

    private async Task<Run> MeasureAsync(Mode mode, string topic, long bytes, StoreServer server)
    {
        var cluster = mode.Cluster;
        await cluster.CreateTopicAsync(
            topic,
            Partitions,
            brokers,
            $"remote.storage.enable={(mode.Uploads ? "true" : "false")}"
        );
        using var producer = cluster.NewProducer();
        await producer.ProduceAsync(topic, new());
        await cluster.BackUpAsync();

        // The S3 server's dirty pages of the previous run must not be written during this run.
        using (var sync = Process.Start("sync", ["--file-system", cluster.Brokers.Work]))
            await sync.WaitForExitAsync();

        int[][] processes =
        [
            [.. cluster.Brokers.Running.Select(i => cluster.Brokers.ProcessOf(i).Id)],
            [server.ProcessId],
            [Environment.ProcessId],
        ];
        var uploaded = await cluster.Brokers.SumAsync(UploadedBytes);
        var (before, clock, value) = (
            Array.ConvertAll(processes, Usage.Of),
            Stopwatch.StartNew(),
            new byte[RecordBytes]
        );
        TieredCluster.Produce(producer, topic, 0, (int)(bytes / RecordBytes), key =>
        {
            _noise.AsSpan(key % (_noise.Length / RecordBytes) * RecordBytes, RecordBytes).CopyTo(value);
            return value;
        });
        var acknowledgedRate = bytes / 1e6 / clock.Elapsed.TotalSeconds;
        if (mode.Uploads)
            await cluster.BackUpAsync();
        var rate = bytes / 1e6 / clock.Elapsed.TotalSeconds;
        var used = processes.Zip(before, (ids, start) => Usage.Of(ids).PerGbSince(start, bytes / 1e9)).ToList();

        uploaded = await cluster.Brokers.SumAsync(UploadedBytes) - uploaded;
        if (mode.Uploads != uploaded >= bytes)
            throw new InvalidOperationException($"{mode.Name}: {uploaded} of {bytes} bytes were uploaded.");
        using var admin = new DependentAdminClientBuilder(producer.Handle).Build();
        await admin.DeleteTopicsAsync([topic]);
        Polling.Until(
            () => Directory.GetDirectories(cluster.Brokers.DataDir(0), $"{topic}-*").Length == 0,
            TimeSpan.FromSeconds(5)
        );
        return new Run(acknowledgedRate, rate, used[0], used[1], used[2]);
    }

    private sealed record Mode(string Name, TieredCluster Cluster, bool Uploads)
    {
        internal List<Run> Runs { get; } = [];
    }

    private sealed record Run(double AcknowledgedRate, double Rate, Usage Broker, Usage Store, Usage Test);

    private sealed record Usage(double CpuSeconds, double ReadGb, double WrittenGb)
    {
        internal static Usage Of(int[] processIds) =>
            processIds
                .Select(OfProcess)
                .Aggregate(
                    static (a, b) => new(a.CpuSeconds + b.CpuSeconds, a.ReadGb + b.ReadGb, a.WrittenGb + b.WrittenGb)
                );

        private static Usage OfProcess(int processId)
        {
            using var process = Process.GetProcessById(processId);
            var io = File.ReadLines($"/proc/{processId}/io")
                .Select(static line => line.Split(':'))
                .ToDictionary(
                    static pair => pair[0],
                    static pair => double.Parse(pair[1], CultureInfo.InvariantCulture) / 1e9
                );
            return new(process.TotalProcessorTime.TotalSeconds, io["read_bytes"], io["write_bytes"]);
        }

        internal Usage PerGbSince(Usage start, double gb) =>
            new((CpuSeconds - start.CpuSeconds) / gb, (ReadGb - start.ReadGb) / gb, (WrittenGb - start.WrittenGb) / gb);
    }
}
