using RaftLog.Simulator.Backups;

namespace RaftLog.Simulator;

/// <summary>The <c>backups</c> command: <see cref="BackupModel"/> for a range of seeds.</summary>
internal static class BackupModelRun
{
    private static readonly string[] Points =
    [
        "backup checked",
        "restore checked",
        "topic restore",
        "roll back",
        "start copy",
        "take over",
        "detached",
        "delete folder",
        "skip lost",
        "collect garbage",
    ];

    internal static int Run(Arguments arguments)
    {
        var before = Environment.CpuUsage.TotalTime;
        var seeds = ReplayRun.Range(arguments.First, (int)(arguments.Last - arguments.First + 1)).ToList();
        var (totals, failures) = Run(seeds, arguments.Threads, arguments.Trace ? Console.Out : null);
        PrintFailures(failures);
        Console.WriteLine(
            $"{totals.Events} events, {(Environment.CpuUsage.TotalTime - before).TotalSeconds:F1} s of CPU time; {string.Join(", ", Points.Select(point => $"{point} {totals.Reached(point)}"))}"
        );
        Console.WriteLine($"{seeds.Count - failures.Count} passed, {failures.Count} failed, 0 skipped");
        return failures.Count == 0 ? 0 : 1;
    }

    internal static (Statistics Totals, IReadOnlyList<(ulong Seed, Outcome Outcome)> Failures) Run(
        IEnumerable<ulong> seeds,
        int threads,
        TextWriter? trace = null
    )
    {
        var (totals, failures) = (new Statistics(), new List<(ulong Seed, Outcome Outcome)>());
        var outcomes = seeds
            .AsParallel()
            .AsOrdered()
            .WithDegreeOfParallelism(threads)
            .Select(seed => (seed, BackupModel.Run(seed, trace)));
        foreach (var (seed, outcome) in outcomes)
        {
            totals.Add(outcome.Statistics);
            if (outcome.Violation is not null)
                failures.Add((seed, outcome));
        }

        return (totals, failures);
    }

    internal static void PrintFailures(IEnumerable<(ulong Seed, Outcome Outcome)> failures)
    {
        foreach (var (seed, outcome) in failures)
            Console.WriteLine($"FAIL backups --seed {seed}: {outcome.Violation}");
    }
}
