namespace RaftLog.Cli.Benchmarks;

/// <summary>Runs interdependent loops concurrently.</summary>
internal static class ConcurrentLoops
{
    /// <summary>Waits for all loops. If one fails, cancels the others and rethrows that failure.</summary>
    internal static async Task RunAsync(IEnumerable<Func<CancellationToken, Task>> loops, CancellationToken ct)
    {
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(ct);
        await Task.WhenAll(loops.Select(loop => Task.Run(() => RunOrCancelOthersAsync(loop), CancellationToken.None)));

        async Task RunOrCancelOthersAsync(Func<CancellationToken, Task> loop)
        {
            try
            {
                await loop(cancellation.Token);
            }
            catch
            {
                await cancellation.CancelAsync();
                throw;
            }
        }
    }
}
