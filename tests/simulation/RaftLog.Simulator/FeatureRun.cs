namespace RaftLog.Simulator;

/// <summary>
/// The <c>shares</c> and <c>disks</c> commands, which run one feature's simulation for a range of seeds.
/// </summary>
internal static class FeatureRun
{
    internal static int Shares(Arguments arguments) =>
        Run(
            arguments,
            (seed, trace) => Cluster.RunShares(seed, arguments.Events, trace),
            seed => $"shares --seed {seed} --events {arguments.Events}",
            "share: "
        );

    internal static int FullDisks(Arguments arguments) =>
        Run(arguments, Cluster.RunFullDisks, static seed => $"disks --seed {seed}", "disks: ");

    /// <param name="arguments">The seeds.</param>
    /// <param name="simulate">Runs a seed, with an optional trace.</param>
    /// <param name="commandOf">Returns the command that repeats a seed.</param>
    /// <param name="pointPrefix">Selects the coverage points to print.</param>
    private static int Run(
        Arguments arguments,
        Func<ulong, TextWriter?, Outcome> simulate,
        Func<ulong, string> commandOf,
        string pointPrefix
    )
    {
        var (totals, failed, count) = (new Statistics(), 0, (int)(arguments.Last - arguments.First + 1));
        var outcomes = ParallelEnumerable
            .Range(0, count)
            .WithDegreeOfParallelism(arguments.Threads)
            .Select(i => arguments.First + (ulong)i)
            .Select(seed => (seed, simulate(seed, arguments.Trace ? Console.Out : null)));
        foreach (var (seed, outcome) in outcomes)
        {
            totals.Add(outcome.Statistics);
            if (outcome.Violation is null)
                continue;
            failed++;
            Console.WriteLine($"FAIL {commandOf(seed)}: {outcome.Violation}");
        }

        Console.WriteLine(
            $"{totals.Faults} faults, {totals.Reached("leader elected")} elections; {totals.Describe(pointPrefix)}"
        );
        Console.WriteLine($"{count - failed} passed, {failed} failed, 0 skipped");
        return failed == 0 ? 0 : 1;
    }
}
