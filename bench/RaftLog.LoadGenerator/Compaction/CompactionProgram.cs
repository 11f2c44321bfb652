using System.Globalization;
using RaftLog.LoadGenerator.Measuring;
using RaftLog.LoadGenerator.Reporting;
using RaftLog.LoadGenerator.Systems;
using RaftLog.Records;

namespace RaftLog.LoadGenerator.Compaction;

/// <summary>
/// Compares RaftLog's log cleaner with Kafka's on one broker each, with the same records: wall time and CPU time from
/// the policy change to a compacted log.
/// </summary>
internal static class CompactionProgram
{
    /// <summary>A warm-up run has this fraction of the records and keys.</summary>
    private const int WarmUpParts = 5;

    /// <returns>The exit code: 1 if RaftLog is slower or uses more CPU time.</returns>
    internal static async Task<int> RunAsync(
        string executable,
        string kafka,
        int records,
        int keys,
        int rounds,
        string codecName
    )
    {
        if (
            !Enum.TryParse<CompressionCodec>(codecName, ignoreCase: true, out var codec)
            || Math.Min(records, keys) < WarmUpParts
            || rounds < 1
        )
        {
            Console.Error.WriteLine(
                $"usage: compaction BROKER KAFKA RECORDS KEYS ROUNDS none|gzip|snappy|lz4|zstd, with at least {WarmUpParts} records and keys, and a round"
            );
            return 2;
        }

        var paths = new SystemPaths(executable, kafka, null, null, Path.GetTempPath());
        if (!paths.Has(SystemKind.RaftLog, out var help) || !paths.Has(SystemKind.Kafka, out help))
        {
            Console.Error.WriteLine(help);
            return 2;
        }

        Console.WriteLine(
            $"{records} records of {CompactionRun.RecordBytes} bytes over {keys} keys, compression {codecName}; MB and GB are of keys and values"
        );
        var rows = new List<string> { "| System | MB/s | CPU s/GB | peak MiB |", "|---|---|---|---|" };
        var ours = await MeasureAsync(SystemKind.RaftLog);
        var theirs = await MeasureAsync(SystemKind.Kafka);
        rows.ForEach(Console.WriteLine);
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"RaftLog has {ours.Rate / theirs.Rate:F2} times Kafka's throughput (at least 1) and {ours.Cpu / theirs.Cpu:F2} times its CPU per GB (at most 1)"
            )
        );
        return ours.Rate >= theirs.Rate && ours.Cpu <= theirs.Cpu ? 0 : 1;

        async Task<(double Rate, double Cpu)> MeasureAsync(SystemKind kind)
        {
            await using var system = await paths.StartAsync(new SystemSpec(kind, 1));
            Console.WriteLine($"Warming up {system.Name}");
            await new WarmUpCurve(system.Name).RunUntilStableAsync(samplesCompared: 2, async () =>
                (
                    await new CompactionRun(system, records / WarmUpParts, keys / WarmUpParts, codec).MeasureAsync()
                ).Sample
            );
            var runs = new List<(CpuSample Sample, long PeakBytes)>();
            for (var i = 0; i < rounds; i++)
                runs.Add(await new CompactionRun(system, records, keys, codec).MeasureAsync());
            var (rate, cpu) = (
                Spread.Of(runs.Select(static run => run.Sample.MegabytesPerSecond)),
                Spread.Of(runs.Select(static run => run.Sample.CpuSecondsPerGigabyte))
            );
            rows.Add($"| {system.Name} | {rate} | {cpu} | {runs.Max(static run => run.PeakBytes) >> 20} |");
            return (rate.Median, cpu.Median);
        }
    }
}
