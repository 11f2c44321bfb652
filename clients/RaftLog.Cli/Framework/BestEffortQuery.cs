namespace RaftLog.Cli;

/// <summary>
/// Best-effort queries for optional details, so that commands still show what they can when part of the cluster is
/// down.
/// </summary>
internal static class BestEffortQuery
{
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Returns the response, or null if the request fails or times out. <c>--verbose</c> prints the reason.
    /// </summary>
    internal static async Task<T?> RunAsync<T>(
        Invocation run,
        string description,
        Func<CancellationToken, Task<T>> query
    )
        where T : class
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(run.Token);
        timeout.CancelAfter(QueryTimeout);
        try
        {
            return await query(timeout.Token);
        }
        catch (Exception e)
            when (e is RaftLogException or OperationCanceledException && !run.Token.IsCancellationRequested)
        {
            run.Terminal.WriteVerbose(
                $"Cannot get {description}: {(e is RaftLogException ? e.Message : "the request timed out.")}"
            );
            return null;
        }
    }
}
