using System.Collections.Concurrent;
using RaftLog.Replication.Time;

namespace RaftLog.Replication.Tests;

public sealed class TickThreadTests
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    [Fact]
    public void Ticks_run_on_one_dedicated_thread_and_no_faster_than_configured()
    {
        var ticks = new BlockingCollection<(int Thread, long At)>();
        var interval = TimeSpan.FromMilliseconds(5);
        var begin = TimeProvider.System.GetTimestamp();
        using var thread = TickThread.Start(
            TimeProvider.System,
            () => ticks.Add((Environment.CurrentManagedThreadId, TimeProvider.System.GetTimestamp())),
            interval
        );

        var seen = Enumerable
            .Range(0, 10)
            .Select(_ =>
                ticks.TryTake(out var tick, (int)WaitTimeout.TotalMilliseconds, TestContext.Current.CancellationToken)
                    ? tick
                    : throw new TimeoutException()
            )
            .ToList();

        Assert.Single(seen.Select(t => t.Thread).Distinct());
        Assert.NotEqual(Environment.CurrentManagedThreadId, seen[0].Thread);
        Assert.True(TimeProvider.System.GetElapsedTime(begin, seen[^1].At) >= 10 * interval);
    }

    [Fact]
    public void The_thread_stops_when_disposed_from_within_a_tick()
    {
        using var ended = new ManualResetEventSlim();
        IDisposable? thread = null;
        var count = 0;
        using var isSet = new ManualResetEventSlim();
        thread = TickThread.Start(
            TimeProvider.System,
            () =>
            {
                if (!isSet.IsSet)
                    return;
                count++;
                thread!.Dispose();
                ended.Set();
            },
            TimeSpan.FromMilliseconds(1)
        );
        isSet.Set();

        Assert.True(ended.Wait(WaitTimeout, TestContext.Current.CancellationToken));
        Assert.Equal(1, count);
    }
}
