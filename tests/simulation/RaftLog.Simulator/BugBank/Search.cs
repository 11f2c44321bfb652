#if RAFTLOG_BUGBANK
using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using RaftLog.BugBank;

namespace RaftLog.Simulator.BugBank;

/// <summary>Searches for planted bugs with ordinary simulator runs, without tuning for any bug.</summary>
internal static class Search
{
    /// <summary>Runs are short, because most bugs appear within one or two leader terms.</summary>
    private const long EventsPerSeed = 10_000;

    /// <summary>The default event budget per bug.</summary>
    private const long EventsMax = 3_000_000;

    private static IEnumerable<PlantedBug> OwnBugs => Bank.Bugs.Where(static bug => bug.Model is null);

    internal static int Run(Arguments arguments)
    {
        var budget = arguments.Events == new Arguments().Events ? EventsMax : arguments.Events;
        var bugs =
            arguments.Bug is { } name ? [Named(name)]
            : arguments.All ? OwnBugs
            : Draw(arguments.Draw, arguments.Count);
        var (found, missed) = (0, 0);
        foreach (var bug in bugs)
        {
            if (Find(bug, budget, arguments))
                found++;
            else
                missed++;
        }

        Console.WriteLine($"{found} passed, {missed} failed, 0 skipped");
        return missed == 0 ? 0 : 1;
    }

    private static PlantedBug Named(string name) =>
        OwnBugs.FirstOrDefault(bug => bug.Name == name)
        ?? throw new UsageException(
            $"--bug {name}: there is no such bug; docs/internals/testing/bug-bank.md says where they are listed"
        );

    private static bool Find(PlantedBug bug, long budget, Arguments arguments)
    {
        if (typeof(Bugs).GetField(bug.Name) is not { } planted)
        {
            Console.WriteLine(
                $"MISSED {bug.Name}: it is not planted, because its code in tests/simulation/RaftLog.BugBank no longer fits that of src"
            );
            return false;
        }

        var watch = Stopwatch.StartNew();
        planted.SetValue(null, true);
        var (events, eventsToFirst, found) = (0L, 0L, 0);
        (ulong Seed, string Violation)? first = null;
        var firstSeed =
            bug.Seed >= Swarm.FirstWalSeed ? Math.Max(arguments.First, Swarm.FirstWalSeed)
            : bug.Seed >= Swarm.FirstWideSeed ? Math.Max(arguments.First, Swarm.FirstWideSeed)
            : arguments.First;
        for (var seed = firstSeed; found < arguments.Times && events < budget; seed += (ulong)arguments.Threads)
        {
            var (totals, failures) = SeedRun.Run(
                seed,
                seed + (ulong)arguments.Threads - 1,
                EventsPerSeed,
                arguments.Threads
            );
            events += totals.Events;
            found += failures.Count;
            if (first is null && failures.Count > 0)
                (first, eventsToFirst) = ((failures[0].Seed, failures[0].Outcome.Violation!), events);
        }

        planted.SetValue(null, false);
        Console.WriteLine(
            first is { } hit
                ? $"{bug.Name}: {bug.Mistake}\n- Found by: `{hit.Violation.Split(':')[0]}`, seed {hit.Seed}, {eventsToFirst:N0} events"
                : $"MISSED {bug.Name} in {events:N0} events, {watch.Elapsed.TotalSeconds:F0} s"
        );
        if (arguments.Times > 1 && found > 0)
            Console.WriteLine($"  {found} times in {events:N0} events: every {events / found:N0}");
        return first is not null;
    }

    /// <summary>Picks a deterministic sample: the bugs with the smallest hash of the text and the bug's name.</summary>
    private static IEnumerable<PlantedBug> Draw(string text, int count) =>
        OwnBugs
            .Where(bug => bug.FoundBy is null)
            .OrderBy(
                bug => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(text + bug.Name))),
                StringComparer.Ordinal
            )
            .Take(count);
}
#endif
