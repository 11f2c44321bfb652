namespace RaftLog.Cli;

/// <summary>Queries for the rows of a long list.</summary>
internal static class ConcurrentQueries
{
    private const int ConcurrentQueriesMax = 16;

    /// <summary>Runs a query for each item with limited concurrency, and returns the results in order.</summary>
    internal static async Task<TResult[]> ForEachAsync<T, TResult>(
        Invocation run,
        IReadOnlyList<T> items,
        Func<T, Task<TResult>> query
    )
    {
        var results = new TResult[items.Count];
        var options = new ParallelOptions
        {
            MaxDegreeOfParallelism = ConcurrentQueriesMax,
            CancellationToken = run.Token,
        };
        await Parallel.ForAsync(0, items.Count, options, async (i, _) => results[i] = await query(items[i]));
        return results;
    }
}
