namespace RaftLog.Cli.Topics;

/// <summary>Questions that a verb can do without: people look at a cluster most when a part of it is down, and need to see the rest.</summary>
internal static class Sideline
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>The answer; null when it is refused or does not come soon. <c>--verbose</c> tells which.</summary>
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
            run.Terminal.Detail($"{what} are not known: {(e is RaftLogException ? e.Message : "no answer came in time.")}");
            return null;
        }
    }
}
