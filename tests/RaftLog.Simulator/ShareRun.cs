namespace RaftLog.Simulator;

/// <summary>
/// The <c>shares</c> command: <see cref="Cluster.RunShares(ulong, long, TextWriter)"/> for a range of seeds.
/// </summary>
internal static class ShareRun
{
    private static readonly string[] Points =
    [
        "delivered",
        "redelivered",
        "isolated",
        "accepted",
        "dead letters written",
        "outcome checked",
        "aborted record checked",
    ];

    internal static int Run(Arguments arguments)
    {
        var (totals, failed, count) = (new Statistics(), 0, (int)(arguments.Last - arguments.First + 1));
        var outcomes = ParallelEnumerable
            .Range(0, count)
            .WithDegreeOfParallelism(arguments.Threads)
            .Select(i => arguments.First + (ulong)i)
            .Select(seed => (seed, Cluster.RunShares(seed, arguments.Events, arguments.Trace ? Console.Out : null)));
        foreach (var (seed, outcome) in outcomes)
        {
            totals.Add(outcome.Statistics);
            if (outcome.Violation is null)
                continue;
            failed++;
            Console.WriteLine($"FAIL shares --seed {seed} --events {arguments.Events}: {outcome.Violation}");
        }

        Console.WriteLine(
            $"{totals.Faults} faults, {totals.Reached("leader elected")} elections; {string.Join(", ", Points.Select(point => $"{point} {totals.Reached($"share: {point}")}"))}"
        );
        Console.WriteLine($"{count - failed} passed, {failed} failed, 0 skipped");
        return failed == 0 ? 0 : 1;
    }
}
