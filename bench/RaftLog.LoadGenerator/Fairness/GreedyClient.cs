using System.Diagnostics;
using System.Globalization;
using RaftLog.LoadGenerator.Load;
using RaftLog.LoadGenerator.Wire;

namespace RaftLog.LoadGenerator.Fairness;

/// <summary>
/// A client that saturates the broker. It runs in a separate process at the lowest priority and gets only idle CPU
/// time, so any interference comes from the broker's work and not from this client's CPU use.
/// </summary>
internal sealed class GreedyClient : IDisposable
{
    internal const string Produces = "produce";
    internal const string Consumes = "consume";
    private const string Ready = "at work";
    private const double MegaByte = 1e6;

    private readonly ServerProcess _process;

    private GreedyClient(ServerProcess process) => _process = process;

    /// <summary>Starts the client and waits until it generates load.</summary>
    internal static async Task<GreedyClient> StartAsync(string kind, string bootstrap)
    {
        var client = new GreedyClient(new(new("chrt", "--idle", "0", Programs.Self, "greedy", kind, bootstrap), Ready));
        await client._process.WaitUntilReadyAsync();
        return client;
    }

    /// <summary>Throughput in the client's last active second.</summary>
    internal double MegaBytesPerSecond =>
        double.Parse(_process.Output.Tail[^1].Split(' ')[^1], CultureInfo.InvariantCulture);

    /// <summary>Suspends or resumes the process. Its connections stay open.</summary>
    internal void Freeze(bool isFrozen) => _ = isFrozen ? _process.Pause() : _process.Resume();

    public void Dispose() => _process.Dispose();

    /// <summary>The child process's entry point. Generates load until killed.</summary>
    internal static async Task<int> RunAsync(string kind, string bootstrap)
    {
        var workload = new Workload { Driver = kind == Produces ? Driver.Raw : Driver.CatchUp, Partitions = 4 };
        using var topic = await Topic.CreateAsync(bootstrap, new TopicOptions(workload.Partitions, workload.Configs));
        await using ILoad load = kind == Produces ? new RawProduce(workload, topic) : new CatchUp(workload, topic);
        await load.DriveAsync(TimeSpan.Zero);

        // Use one long call, because the broker would be idle between calls.
        var driving = load.DriveAsync(TimeSpan.FromDays(1));
        var (clock, before) = (Stopwatch.StartNew(), 0L);
        using var seconds = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (await seconds.WaitForNextTickAsync() && !driving.IsCompleted)
        {
            var records = load.Records;
            Console.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{Ready} {(records - before) * workload.RecordBytes / MegaByte / clock.Elapsed.TotalSeconds:F0}"
                )
            );
            clock.Restart();
            before = records;
        }

        await driving;
        return 1;
    }
}
