namespace RaftLog.Server.Cluster;

/// <summary>Threads that may block on disk I/O. Cold reads must run here, never on a socket thread.</summary>
internal interface IBlockingThreads
{
    /// <summary>Queues <paramref name="work"/>. Returns false, without queuing it, when the queue is full.</summary>
    bool TryRun(IThreadPoolWorkItem work);
}

internal static class BlockingThreadsExtensions
{
    /// <summary>Runs a function that may block. The result is null if the queue is full.</summary>
    internal static Task<T?> TryRunAsync<T>(this IBlockingThreads threads, Func<T?> function)
        where T : class
    {
        var work = new Work<T>(function);
        return threads.TryRun(work) ? work.Task : Task.FromResult<T?>(null);
    }

    private sealed class Work<T>(Func<T?> function)
        : TaskCompletionSource<T?>(TaskCreationOptions.RunContinuationsAsynchronously),
            IThreadPoolWorkItem
        where T : class
    {
        public void Execute()
        {
            try
            {
                SetResult(function());
            }
            finally
            {
                TrySetResult(null);
            }
        }
    }
}
