using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using RaftLog.Simulator.Scope;

namespace RaftLog.Simulator;

/// <summary>
/// The simulator's checks for CI: regression seeds, many other seeds, replays, the exhaustive searches and a sample of
/// the bug bank. The arguments alone decide what runs, so a slow machine takes longer and reaches the same verdict.
/// </summary>
internal sealed class ContinuousIntegration
{
    private const long EventsPerSeed = 20_000;
    private const int LivenessSeeds = 100;
    private const int Replays = 20;
    private const long EventsPerReplay = 2000;

    /// <summary>Coverage is checked after each batch of this many seeds.</summary>
    private const int SeedsPerBatch = 32;

    /// <summary>Seeds differ a lot: the share of one fault varies by a third between samples.</summary>
    private const int RarestFaultPercentMin = 1;

    /// <summary>A run with too few seeds, faults or coverage points is extended up to this many events.</summary>
    private const long CoverageEventsMax = 40_000_000;

    private int _passed;
    private int _failed;

    internal static int Run(Arguments arguments)
    {
        var run = new ContinuousIntegration();
        var first = Seed(arguments.Draw);
        run.RepeatRegressionSeeds();
        run.Seeds(arguments, first);
        run.ReplaySeeds(arguments, first);
        run.SearchScope(arguments);
        var (isGood, summary) = ScopeRun.SearchElections(arguments);
        run.Check("elections", isGood, summary);
        run.FindBugs(arguments);
        Console.WriteLine($"{run._passed} passed, {run._failed} failed, 0 skipped");
        return run._failed == 0 ? 0 : 1;
    }

    /// <summary>The first seed, derived from the text of <c>--draw</c>.</summary>
    private static ulong Seed(string draw) =>
        Swarm.FirstFlakyDiskSeed
        + (draw.Length == 0 ? 0 : BitConverter.ToUInt32(SHA256.HashData(Encoding.UTF8.GetBytes(draw))) * 1_000_000UL);

    private void RepeatRegressionSeeds()
    {
        var failures = RegressionSeeds
            .All.Select(static run => (run.Seed, run.Events, Outcome: Cluster.Run(run.Seed, run.Events)))
            .Where(static run => run.Outcome.Violation is not null)
            .ToList();
        foreach (var (seed, events, outcome) in failures)
            SeedRun.PrintFailure(seed, events, outcome);
        Check(
            "regression seeds",
            failures.Count == 0,
            $"{RegressionSeeds.All.Count} seeds, {failures.Count} violations"
        );
    }

    private void Seeds(Arguments arguments, ulong first)
    {
        var watch = Stopwatch.StartNew();
        var before = Environment.CpuUsage.TotalTime;
        var totals = new Statistics();
        var failures = new List<(ulong Seed, Outcome Outcome)>();
        var next = first;
        bool IsThin() => next - first < LivenessSeeds || !HasEveryFault(totals) || !HasMostPoints(totals);
        while (totals.Events < arguments.Events || (IsThin() && totals.Events < CoverageEventsMax))
        {
            var last = next + SeedsPerBatch - 1;
            var (some, failed) = SeedRun.Run(next, last, EventsPerSeed, arguments.Threads);
            totals.Add(some);
            failures.AddRange(failed);
            next = last + 1;
        }

        foreach (var (seed, outcome) in failures)
            SeedRun.PrintFailure(seed, EventsPerSeed, outcome);
        totals.Print(Console.Out, watch.Elapsed, Environment.CpuUsage.TotalTime - before);
        Check(
            "safety",
            failures.Count == 0,
            $"{totals.Events} events, {totals.Faults} faults, seeds {first}..{next - 1}, {failures.Count} violations"
        );
        var converged = (long)(next - first) - failures.Count;
        Check(
            "liveness",
            converged >= LivenessSeeds,
            $"{converged} seeds converged within 20 election timeouts of their healing, at least {LivenessSeeds}"
        );
        Check(
            "faults",
            totals.Faults * 200 >= totals.Events,
            $"{totals.Faults * 100.0 / totals.Events:F2} per 100 events, at least 0.5"
        );
        var (percent, kind) = totals.RarestFault;
        Check(
            "fault classes",
            HasEveryFault(totals),
            $"the rarest is {kind} with {percent:F1} % of all, at least {RarestFaultPercentMin}"
        );
        var reached = Statistics.PointCount - totals.NeverReached.Count;
        Check(
            "sometimes",
            HasMostPoints(totals),
            $"{reached} of {Statistics.PointCount} points, at least 90 %; never: {string.Join(", ", totals.NeverReached)}"
        );
    }

    private static bool HasEveryFault(Statistics totals) => totals.RarestFault.Percent >= RarestFaultPercentMin;

    private static bool HasMostPoints(Statistics totals) => totals.NeverReached.Count * 10 <= Statistics.PointCount;

    private void ReplaySeeds(Arguments arguments, ulong first)
    {
        List<ulong> seeds = [.. RegressionSeeds.Replays, .. ReplayRun.Range(first, Replays)];
        var failed = ReplayRun.Run(seeds, EventsPerReplay, arguments.Threads);
        Check("replays", failed == 0, $"{seeds.Count - failed} of {seeds.Count} seeds have equal traces");
    }

    private void SearchScope(Arguments arguments)
    {
        var watch = Stopwatch.StartNew();
        var outcome = SmallScope.Search(arguments.States);
        var extent = outcome.IsComplete ? "all there are" : $"complete to depth {outcome.Depth}";
        Check(
            "small scope",
            outcome.Violation is null && outcome.Commits > 0 && outcome.TwoLeaders > 0,
            $"{outcome.States} states in {watch.Elapsed.TotalSeconds:F0} s, {extent}, {outcome.Commits} with commits; {outcome.Violation ?? "no violation"}"
        );
    }

    private void FindBugs(Arguments arguments)
    {
        var draw = arguments.Draw.Length == 0 ? "nothing" : arguments.Draw;
        var exitCode = BugBankRun.Run([
            "--draw",
            draw,
            "--count",
            $"{arguments.Count}",
            "--threads",
            $"{arguments.Threads}",
        ]);
        Check("bug bank", exitCode == 0, $"{arguments.Count} bugs, drawn by {draw}");
    }

    private void Check(string name, bool holds, string what)
    {
        if (holds)
            _passed++;
        else
            _failed++;
        Console.WriteLine($"{(holds ? "ok  " : "FAIL")} {name}: {what}");
    }
}
