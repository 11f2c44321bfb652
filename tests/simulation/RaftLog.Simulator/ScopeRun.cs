using System.Diagnostics;
using RaftLog.Simulator.Scope;

namespace RaftLog.Simulator;

/// <summary>The exhaustive searches on the command line.</summary>
internal static class ScopeRun
{
    internal static int Run(Arguments arguments)
    {
        var watch = Stopwatch.StartNew();
        var outcome = SmallScope.Search(arguments.States);
        var extent = outcome.IsComplete ? "complete" : $"complete to depth {outcome.Depth}";
        Console.WriteLine(
            $"small scope: {outcome.States} states in {watch.Elapsed.TotalSeconds:F1} s, {extent}, {outcome.LocalStates} states and {outcome.Steps} steps of single replicas, {outcome.Messages} messages, "
                + $"{outcome.Commits} with commits, {outcome.TwoLeaders} with two leaders"
        );
        if (outcome.Violation is not null)
            Console.WriteLine($"FAIL {outcome.Violation}");
        var isGood =
            outcome.Violation is null && outcome.Commits > 0 && (outcome.TwoLeaders > 0 || !outcome.IsComplete);
        Console.WriteLine(isGood ? "1 passed, 0 failed, 0 skipped" : "0 passed, 1 failed, 0 skipped");
        return isGood ? 0 : 1;
    }

    internal static int RunElections(Arguments arguments)
    {
        var (isGood, summary) = SearchElections(arguments);
        Console.WriteLine($"{(isGood ? "" : "FAIL ")}elections: {summary}");
        Console.WriteLine(isGood ? "1 passed, 0 failed, 0 skipped" : "0 passed, 1 failed, 0 skipped");
        return isGood ? 0 : 1;
    }

    internal static (bool IsGood, string Summary) SearchElections(Arguments arguments)
    {
        var before = Environment.CpuUsage.TotalTime;
        var outcome = ElectionScope.Search(arguments.States);
        return (
            outcome is { Violation: null, MustElect: > 0, BestRemaining: > 0 },
            $"{outcome.States} states of {(outcome.IsComplete ? "all " : "")}{outcome.Histories} histories in {(Environment.CpuUsage.TotalTime - before).TotalSeconds:F1} s of CPU time, "
                + $"{outcome.MustElect} must elect, {outcome.BestRemaining} report a possible loss; {outcome.Violation ?? "no violation"}"
        );
    }
}
