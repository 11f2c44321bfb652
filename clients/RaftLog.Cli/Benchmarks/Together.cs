namespace RaftLog.Cli.Benchmarks;

/// <summary>Runs loops that need each other.</summary>
internal static class Together
{
    /// <summary>Waits for all. When one fails the others are ended, and its failure is the one that is thrown.</summary>
    internal static async Task RunAsync(IEnumerable<Func<CancellationToken, Task>> loops, CancellationToken ct)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(ct);
        await Task.WhenAll(loops.Select(loop => Task.Run(() => WatchAsync(loop), CancellationToken.None)));

        async Task WatchAsync(Func<CancellationToken, Task> loop)
        {
            try
            {
                await loop(end.Token);
            }
            catch
            {
                await end.CancelAsync();
                throw;
            }
        }
    }
}
