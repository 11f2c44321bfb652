using System.Globalization;
using System.Text.RegularExpressions;
using RaftLog.LoadGenerator.Load;
using RaftLog.LoadGenerator.Measuring;

namespace RaftLog.LoadGenerator.Systems;

/// <summary>
/// Three nats-servers with JetStream, measured by NATS's own command-line client: synchronous publishes to a stream of
/// three replicas. Only the rate and the latencies are taken; CPU cannot be told apart from the client's other phases.
/// </summary>
internal static partial class NatsBench
{
    /// <summary>The message count of the asynchronous warm-up phase.</summary>
    private const string WarmUpMessages = "20000";

    internal static async Task<Measurement> RunAsync(SystemSpec spec, SystemPaths paths, Workload workload, int round)
    {
        var load = RunProbe.LoadAverage();
        var control = DiskControl.MedianMs(paths.Work);
        var directory = Directory.CreateDirectory(Path.Combine(paths.Work, $"nats-{Guid.NewGuid():N}")).FullName;
        string output;
        try
        {
            await RunScriptAsync(paths.Nats!, ["up", directory, "always"]);
            output = await RunScriptAsync(
                paths.Nats!,
                ["bench", workload.RecordBytes.ToString(CultureInfo.InvariantCulture), WarmUpMessages]
            );
        }
        finally
        {
            await RunScriptAsync(paths.Nats!, ["down", directory]);
        }

        await DeleteAsync(directory);
        var match = Synchronous().Match(output);
        if (!match.Success)
            throw new IOException($"{spec} said: {output}");
        Native.SyncAll();
        return new Measurement
        {
            Round = round,
            System = spec,
            Family = workload.Family,
            Promise = workload.Promise,
            Records = (long)Number("rate"),
            Seconds = 1,
            RecordBytes = workload.RecordBytes,
            CpuSeconds = double.NaN,
            Latency = new LatencySummary(Number("p50") / 1000, Number("p99") / 1000, Number("p999") / 1000, 0, []),
            ControlMs = Math.Max(control, DiskControl.MedianMs(paths.Work)),
            LoadAverage = load,
        };

        double Number(string group) =>
            double.Parse(
                match.Groups[group].Value,
                NumberStyles.Float | NumberStyles.AllowThousands,
                CultureInfo.InvariantCulture
            );
    }

    /// <summary>The servers may still be shutting down.</summary>
    private static async Task DeleteAsync(string directory)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                Directory.Delete(directory, recursive: true);
                return;
            }
            catch (IOException) when (attempt < 50)
            {
                await Task.Delay(100);
            }
        }
    }

    private static async Task<string> RunScriptAsync(string script, IEnumerable<string> arguments)
    {
        // The servers started by "up" inherit its stdout, so reading a pipe to EOF would block until they exit.
        var output = Path.GetTempFileName();
        try
        {
            await new ProcessCommand(["bash", "-c", "exec \"$@\" > \"$OUTPUT\"", "nats", script, .. arguments])
            {
                Environment = { ["OUTPUT"] = output },
                InheritsErrors = true,
            }.RunAsync(Timeout.InfiniteTimeSpan);
            return await File.ReadAllTextAsync(output);
        }
        finally
        {
            File.Delete(output);
        }
    }

    [GeneratedRegex(
        @"\bsynchronous publisher stats: (?<rate>[\d,.]+) msgs/sec.*P50: (?<p50>[\d,.]+)us.*P99: (?<p99>[\d,.]+)us.*P99\.9: (?<p999>[\d,.]+)us"
    )]
    private static partial Regex Synchronous();
}
