using System.Collections.Concurrent;
using System.Diagnostics;
using RaftLog.Client;

namespace RaftLog.HandlerLoads;

/// <summary>Each load works off a backlog, and returns its figure.</summary>
internal static class Loads
{
    private static readonly TimeSpan DatabaseCall = TimeSpan.FromMilliseconds(15);

    /// <summary>Measures the second half of the records, after the JIT has warmed up on the first.</summary>
    internal static async Task<string> TrivialAsync(Backlog backlog)
    {
        const int Half = 1_500_000;
        await backlog.FillAsync(2 * Half, keys: 10_000, partitions: 6);
        var (handled, watch) = (0, new Stopwatch());
        var done = new TaskCompletionSource<TimeSpan>(TaskCreationOptions.RunContinuationsAsynchronously);
        var elapsed = await backlog.HandleAsync(
            _ =>
            {
                var count = Interlocked.Increment(ref handled);
                if (count == Half)
                    watch.Start();
                else if (count == 2 * Half)
                    done.SetResult(watch.Elapsed);
                return default;
            },
            () => done.Task
        );
        return $"{Half / elapsed.TotalSeconds:N0} records/s";
    }

    /// <summary>The warm-up covers the 15 s for which the default retries block a poison record's key.</summary>
    internal static async Task<string> PoisonAsync(Backlog backlog, int poisonEvery)
    {
        await backlog.FillAsync(100_000, keys: 300, partitions: 6);
        return await MeasureRateAsync(backlog, Ordering.PerKey, poisonEvery, TimeSpan.FromSeconds(16));
    }

    internal static async Task<string> FewKeysAsync(Backlog backlog, int keys, Ordering ordering)
    {
        await backlog.FillAsync(100_000, keys, partitions: 16);
        return await MeasureRateAsync(backlog, ordering, poisonEvery: int.MaxValue, TimeSpan.FromSeconds(3));
    }

    internal static async Task<string> StopsAsync(Backlog backlog)
    {
        const int Stops = 20;
        await backlog.FillAsync(100_000, keys: 300, partitions: 3);
        var (seen, calls) = (new ConcurrentDictionary<int, bool>(), 0);

        // The last run shows what the last stop has left to repeat.
        for (var run = 0; run <= Stops; run++)
        {
            var (enough, target) = (
                new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously),
                calls + 500
            );
            await backlog.HandleAsync(
                async value =>
                {
                    await Task.Delay(DatabaseCall);
                    seen[value] = true;
                    if (Interlocked.Increment(ref calls) == target)
                        enough.SetResult(true);
                },
                () => enough.Task
            );
        }

        return $"{calls - seen.Count:N0} of {seen.Count:N0} records repeated in {Stops} stops";
    }

    /// <summary>Warms up for a period, and counts the successes of the next.</summary>
    private static Task<string> MeasureRateAsync(Backlog backlog, Ordering ordering, int poisonEvery, TimeSpan period)
    {
        var handled = 0;
        return backlog.HandleAsync(
            async value =>
            {
                await Task.Delay(DatabaseCall);
                if (value % poisonEvery == 0)
                    throw new InvalidOperationException("A poison record.");
                Interlocked.Increment(ref handled);
            },
            async () =>
            {
                await Task.Delay(period);
                var (before, watch) = (Volatile.Read(ref handled), Stopwatch.StartNew());
                await Task.Delay(period);
                return $"{(Volatile.Read(ref handled) - before) / watch.Elapsed.TotalSeconds:N0} records/s";
            },
            ordering
        );
    }
}
