namespace RaftLog.Cli.Topics;

/// <summary>Best-effort queries for optional details, so that commands still show what they can when part of the cluster is down.</summary>
internal static class BestEffortQuery
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>Returns the response, or null if the request fails or times out. <c>--verbose</c> prints the reason.</summary>
    internal static async Task<T?> AskAsync<T>(Invocation run, string what, Func<CancellationToken, Task<T>> ask)
        where T : class
    {
        using var soon = CancellationTokenSource.CreateLinkedTokenSource(run.Token);
        soon.CancelAfter(Patience);
        try
        {
            return await ask(soon.Token);
        }
        catch (Exception e) when (e is RaftLogException or OperationCanceledException && !run.Token.IsCancellationRequested)
        {
            run.Terminal.Detail($"Cannot get {what}: {(e is RaftLogException ? e.Message : "the request timed out.")}");
            return null;
        }
    }
}
