namespace RaftLog.Server.Cluster.Partitions;

/// <summary>
/// Runs blocking work in parallel on threads of its own. <c>Parallel.ForEach</c> would occupy every thread-pool thread
/// for seconds, and the timers and peer connections that run there would time out.
/// </summary>
/// <param name="threadsMax">Opening a log mostly waits for the disk, so this may exceed the number of CPUs.</param>
internal sealed class BlockingLoop(int threadsMax)
{
    private const int ItemsPerThreadMin = 8;

    internal void ForEach<T>(List<T> items, Action<T> action)
    {
        var threads = Math.Min(threadsMax, items.Count / ItemsPerThreadMin);
        if (threads == 0)
        {
            items.ForEach(action);
            return;
        }

        var taken = -1;
        Task.WaitAll(
            Enumerable
                .Range(0, threads)
                .Select(_ =>
                    Task.Factory.StartNew(
                        Work,
                        CancellationToken.None,
                        TaskCreationOptions.LongRunning,
                        TaskScheduler.Default
                    )
                )
        );

        void Work()
        {
            while (Interlocked.Increment(ref taken) is var next && next < items.Count)
                action(items[next]);
        }
    }
}
