using System.Collections.Concurrent;
using System.Diagnostics;

namespace RaftLog.Simulator;

/// <summary>Runs seeds in parallel, and sums their statistics.</summary>
internal static class SeedRun
{
    internal static int Run(Arguments arguments)
    {
        var watch = Stopwatch.StartNew();
        var before = Environment.CpuUsage.TotalTime;
        var (totals, failures) = Run(
            arguments.First,
            arguments.Last,
            arguments.Events,
            arguments.Threads,
            arguments.Trace ? Console.Out : null
        );
        foreach (var (seed, outcome) in failures)
            PrintFailure(seed, arguments.Events, outcome);
        totals.Print(Console.Out, watch.Elapsed, Environment.CpuUsage.TotalTime - before);
        var runs = arguments.Last - arguments.First + 1;
        if (runs == 1)
            Console.WriteLine($"trace {Hash(arguments.First, arguments.Events):x16}");
        Console.WriteLine($"{runs - (ulong)failures.Count} passed, {failures.Count} failed, 0 skipped");
        return failures.Count == 0 ? 0 : 1;
    }

    /// <summary>
    /// Runs seeds from <paramref name="first"/> to <paramref name="last"/> (inclusive); failures by seed.
    /// </summary>
    internal static (Statistics Totals, IReadOnlyList<(ulong Seed, Outcome Outcome)> Failures) Run(
        ulong first,
        ulong last,
        long events,
        int threads,
        TextWriter? trace = null
    )
    {
        var totals = new Statistics();
        var failures = new ConcurrentBag<(ulong, Outcome)>();
        var next = (long)first - 1;
        OnThreads(threads, () =>
        {
            var own = new Statistics();
            while (true)
            {
                var seed = (ulong)Interlocked.Increment(ref next);
                if (seed > last)
                    break;
                var outcome = Cluster.Run(seed, events, trace);
                own.Add(outcome.Statistics);
                if (outcome.Violation is not null)
                    failures.Add((seed, outcome));
            }

            lock (totals)
                totals.Add(own);
        });
        return (totals, [.. failures.OrderBy(failure => failure.Item1)]);
    }

    internal static ulong Hash(ulong seed, long events) => Cluster.Run(seed, events).TraceHash;

    internal static void PrintFailure(ulong seed, long events, Outcome outcome)
    {
        Console.WriteLine($"FAIL seed {seed}: {outcome.Violation}");
        Console.WriteLine(
            $"     dotnet run -c Release --project tests/simulation/RaftLog.Simulator -- --seed {seed} --events {events} --trace"
        );
    }

    internal static void OnThreads(int count, Action work)
    {
        var threads = Enumerable.Range(0, count).Select(_ => new Thread(() => work())).ToList();
        foreach (var thread in threads)
            thread.Start();
        foreach (var thread in threads)
            thread.Join();
    }
}
