using RaftLog.Simulator.Backups;
using RaftLog.Simulator.Branches;

namespace RaftLog.Simulator;

/// <summary>A command that runs a model of whole clusters for a range of seeds.</summary>
/// <param name="Command">The command's name.</param>
/// <param name="RunSeed">Runs one seed, and writes its trace if a writer is given.</param>
/// <param name="Points">The steps whose counts are printed.</param>
internal sealed record ModelRun(string Command, Func<ulong, TextWriter?, Outcome> RunSeed, string[] Points)
{
    internal static ModelRun Backups { get; } =
        new(
            "backups",
            BackupModel.Run,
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
            ]
        );

    internal static ModelRun Branches { get; } =
        new(
            "branches",
            BranchModel.Run,
            [
                "unclean election",
                "topic restore",
                "cluster restore",
                "roll back",
                "stale coordinator",
                "offset moved",
                "member removed",
                "transaction fenced",
                "queue without state",
                "redrive reset",
                "promotion",
            ]
        );

    internal int Run(Arguments arguments)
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

    internal (Statistics Totals, IReadOnlyList<(ulong Seed, Outcome Outcome)> Failures) Run(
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
            .Select(seed => (seed, RunSeed(seed, trace)));
        foreach (var (seed, outcome) in outcomes)
        {
            totals.Add(outcome.Statistics);
            if (outcome.Violation is not null)
                failures.Add((seed, outcome));
        }

        return (totals, failures);
    }

    internal void PrintFailures(IEnumerable<(ulong Seed, Outcome Outcome)> failures)
    {
        foreach (var (seed, outcome) in failures)
            Console.WriteLine($"FAIL {Command} --seed {seed}: {outcome.Violation}");
    }
}
