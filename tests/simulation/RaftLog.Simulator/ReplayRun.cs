using System.Collections.Concurrent;

namespace RaftLog.Simulator;

/// <summary>Checks determinism: runs each seed twice and reports where the two traces differ.</summary>
internal static class ReplayRun
{
    internal static int Run(Arguments arguments)
    {
        var seeds = Range(arguments.First, (int)(arguments.Last - arguments.First + 1));
        var failed = Run(seeds, arguments.Events, arguments.Threads);
        Console.WriteLine($"{seeds.Count - failed} passed, {failed} failed, 0 skipped");
        return failed == 0 ? 0 : 1;
    }

    internal static List<ulong> Range(ulong first, int count) =>
        [.. Enumerable.Range(0, count).Select(at => first + (ulong)at)];

    /// <summary>Prints each seed whose traces differ, and returns their number.</summary>
    internal static int Run(IEnumerable<ulong> seeds, long events, int threads)
    {
        var failures = new ConcurrentQueue<string>();
        var remaining = new ConcurrentQueue<ulong>(seeds);
        SeedRun.OnThreads(threads, () =>
        {
            while (remaining.TryDequeue(out var seed))
            {
                if (FirstDifference(Trace(seed, events), Trace(seed, events)) is { } difference)
                    failures.Enqueue($"FAIL seed {seed}: two runs of {events} events differ {difference}");
            }
        });
        foreach (var failure in failures)
            Console.WriteLine(failure);
        return failures.Count;
    }

    private static string[] Trace(ulong seed, long events)
    {
        using var trace = new StringWriter();
        trace.Write($"trace {Cluster.Run(seed, events, trace).TraceHash:x16}");
        return trace.ToString().Split(trace.NewLine);
    }

    // Only a trace's last line is its hash, so traces of different lengths differ within the shorter one.
    private static string? FirstDifference(string[] one, string[] other) =>
        one.AsSpan().CommonPrefixLength(other) is var at && at < one.Length
            ? $"in line {at + 1}: '{one[at].Trim()}' and '{other[at].Trim()}'"
            : null;
}
