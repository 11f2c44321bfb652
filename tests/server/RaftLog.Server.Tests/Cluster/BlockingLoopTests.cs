using System.Collections.Concurrent;
using RaftLog.Server.Cluster.Partitions;

namespace RaftLog.Server.Tests.Cluster;

public sealed class BlockingLoopTests
{
    [Fact]
    public void Blocking_items_run_on_more_threads_than_CPUs_and_outside_the_thread_pool()
    {
        var threadsMax = Environment.ProcessorCount + 3;
        List<int> items = [.. Enumerable.Range(0, 20 * threadsMax)];
        using var allBlocked = new CountdownEvent(threadsMax);
        var ran = new ConcurrentDictionary<int, (int Thread, bool IsPooled)>();
        var ct = TestContext.Current.CancellationToken;

        new BlockingLoop(threadsMax).ForEach(items, item =>
        {
            Assert.True(
                ran.TryAdd(item, (Environment.CurrentManagedThreadId, Thread.CurrentThread.IsThreadPoolThread))
            );
            if (item < threadsMax)
                allBlocked.Signal();
            Assert.True(allBlocked.Wait(TimeSpan.FromMinutes(1), ct));
        });

        Assert.Equal(items, ran.Keys.Order());
        Assert.Equal(threadsMax, ran.Values.DistinctBy(static each => each.Thread).Count());
        Assert.DoesNotContain(ran.Values, static each => each.IsPooled);
    }
}
