using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using RaftLog.Simulator.Scope;

namespace RaftLog.Simulator;

/// <summary>
/// What every change has to pass, in about three minutes: many seeds, replays, the small scope, a sample of the bank. One line per check, and what
/// was asked for beside what was done: a machine that is too slow for the events runs fewer and says so.
/// </summary>
internal sealed class ContinuousIntegration
{
    private const long EventsPerSeed = 20_000;
    private const long EventsWanted = 30_000_000;
    private const int LivenessSeeds = 100;
    private const int Replays = 20;

    /// <summary>Seeds differ a lot, and each commit has its own: a share wavers by a third.</summary>
    private const int RarestFaultPercentMin = 1;

    /// <summary>Processor time per thread, so that a busy machine takes longer and does not do less; but not for ever.</summary>
    private static readonly TimeSpan SeedsProcessorTime = TimeSpan.FromSeconds(80);
    private static readonly TimeSpan SeedsTimeMax = TimeSpan.FromSeconds(480);
    private static readonly TimeSpan ScopeTime = TimeSpan.FromSeconds(40);
    private int _passed;
    private int _failed;

    internal static int Run(Arguments arguments)
    {
        var run = new ContinuousIntegration();
        var first = Seed(arguments.Draw);
        run.Seeds(arguments, first);
        run.ReplaySeeds(arguments, first);
        run.SearchScope(arguments);
        run.FindBugs(arguments);
        Console.WriteLine($"{run._passed} passed, {run._failed} failed, 0 skipped");
        return run._failed == 0 ? 0 : 1;
    }

    /// <summary>Each commit looks at seeds of its own; without a commit, always at the same.</summary>
    private static ulong Seed(string commit) =>
        commit.Length == 0 ? Swarm.FirstWideSeed : BitConverter.ToUInt32(SHA256.HashData(Encoding.UTF8.GetBytes(commit))) * 1_000_000UL;

    private void Seeds(Arguments arguments, ulong first)
    {
        var wanted = arguments.Events == new Arguments().Events ? EventsWanted : arguments.Events;
        var watch = Stopwatch.StartNew();
        var before = Environment.CpuUsage.TotalTime;
        var budget = SeedsProcessorTime * Math.Min(arguments.Threads, Environment.ProcessorCount);
        var totals = new Statistics();
        var failures = new List<(ulong Seed, Outcome Outcome)>();
        var next = first;
        bool HasTime(int budgets) => Environment.CpuUsage.TotalTime - before < budget * budgets;

        // What a sample covers must not depend on how slow or busy the machine is.
        bool IsThin() => next - first < LivenessSeeds || !HasEveryFault(totals) || !HasMostPoints(totals);
        while (totals.Events < wanted && ((watch.Elapsed < SeedsTimeMax && HasTime(1)) || (IsThin() && HasTime(3))))
        {
            var last = next + (ulong)(arguments.Threads * 8) - 1;
            var (some, failed) = SeedRun.Run(next, last, EventsPerSeed, arguments.Threads);
            totals.Add(some);
            failures.AddRange(failed);
            next = last + 1;
        }

        foreach (var (seed, outcome) in failures) SeedRun.PrintFailure(seed, EventsPerSeed, outcome);
        var used = Environment.CpuUsage.TotalTime - before;
        totals.Print(Console.Out, watch.Elapsed, used);
        var scaled = totals.Events < wanted ? $" (of {wanted} wanted: as many as {used.TotalSeconds:F0} s of processor time and {watch.Elapsed.TotalSeconds:F0} s allowed)" : "";
        Check("safety", failures.Count == 0, $"{totals.Events} events{scaled}, {totals.Faults} faults, {next - first} seeds, {failures.Count} violations");
        var converged = (long)(next - first) - failures.Count;
        Check("liveness", converged >= LivenessSeeds, $"{converged} seeds converged within 20 election timeouts of their healing, at least {LivenessSeeds}");
        Check("faults", totals.Faults * 200 >= totals.Events, $"{totals.Faults * 100.0 / totals.Events:F2} per 100 events, at least 0.5");
        var (percent, kind) = totals.RarestFault;
        Check("fault classes", HasEveryFault(totals), $"the rarest is {kind} with {percent:F1} % of all, at least {RarestFaultPercentMin}");
        var reached = Statistics.PointCount - totals.NeverReached.Count;
        Check("sometimes", HasMostPoints(totals), $"{reached} of {Statistics.PointCount} points, at least 90 %; never: {string.Join(", ", totals.NeverReached)}");
    }

    private static bool HasEveryFault(Statistics totals) => totals.RarestFault.Percent >= RarestFaultPercentMin;

    private static bool HasMostPoints(Statistics totals) => totals.NeverReached.Count * 10 <= Statistics.PointCount;

    private void ReplaySeeds(Arguments arguments, ulong first)
    {
        var equal = 0;
        var next = -1;
        SeedRun.OnThreads(arguments.Threads, () =>
        {
            while (Interlocked.Increment(ref next) is var at && at < Replays)
            {
                var seed = first + (ulong)at;
                if (SeedRun.Hash(seed, 2000) == SeedRun.Hash(seed, 2000)) Interlocked.Increment(ref equal);
            }
        });
        Check("replays", equal == Replays, $"{equal} of {Replays} seeds have equal traces");
    }

    private void SearchScope(Arguments arguments)
    {
        var watch = Stopwatch.StartNew();
        var outcome = SmallScope.Search(arguments.States, ScopeTime);
        var extent = outcome.IsComplete ? "all there are" : outcome.States < arguments.States
            ? $"as many as {ScopeTime.TotalSeconds} s of processor time allow, {arguments.States} wanted, complete to depth {outcome.Depth}"
            : $"complete to depth {outcome.Depth}";
        Check("small scope", outcome.Violation is null && outcome.Commits > 0 && outcome.TwoLeaders > 0,
            $"{outcome.States} states in {watch.Elapsed.TotalSeconds:F0} s, {extent}, {outcome.Commits} with commits; {outcome.Violation ?? "no violation"}");
    }

    private void FindBugs(Arguments arguments)
    {
        var draw = arguments.Draw.Length == 0 ? "nothing" : arguments.Draw;
        var exitCode = BugBankRun.Run(["--draw", draw, "--count", "10", "--threads", $"{arguments.Threads}"]);
        Check("bug bank", exitCode == 0, $"10 bugs, drawn by {draw}");
    }

    private void Check(string name, bool holds, string what)
    {
        if (holds) _passed++;
        else _failed++;
        Console.WriteLine($"{(holds ? "ok  " : "FAIL")} {name}: {what}");
    }
}
