namespace RaftLog.Server.Cluster;

/// <summary>Sends the requests for many partitions at a time, on the caller's synchronization context.</summary>
internal static class Concurrently
{
    private const int Workers = 16;

    /// <summary>Returns the results in the order of the items. The first failure stops the work.</summary>
    internal static async Task<TResult[]> SelectAsync<T, TResult>(IReadOnlyList<T> items, Func<T, Task<TResult>> work)
    {
        var (results, next) = (new TResult[items.Count], -1);
        await Task.WhenAll(Enumerable.Range(0, Workers).Select(_ => WorkAsync()));
        return results;

        async Task WorkAsync()
        {
            try
            {
                while (Interlocked.Increment(ref next) is var i && i < items.Count)
                    results[i] = await work(items[i]);
            }
            finally
            {
                Volatile.Write(ref next, items.Count);
            }
        }
    }
}
