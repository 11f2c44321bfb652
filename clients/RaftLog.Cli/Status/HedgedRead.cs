namespace RaftLog.Cli.Status;

/// <summary>Sends backup requests while a read is pending, so that a frozen broker does not delay a command.</summary>
internal static class HedgedRead
{
    /// <summary>With two of three brokers frozen, 99 % of the reads reach the third broker.</summary>
    private const int RandomBackups = 11;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(300);

    /// <summary>Repeats a read that the client sends to a random broker.</summary>
    internal static Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> read, CancellationToken ct)
        where T : class =>
        RunAsync(
            read,
            Enumerable.Repeat<Func<CancellationToken, Task<T?>>>(async end => await read(end), RandomBackups),
            ct
        );

    /// <summary>Returns the first result. A backup that fails or returns null is ignored.</summary>
    internal static async Task<T> RunAsync<T>(
        Func<CancellationToken, Task<T>> read,
        IEnumerable<Func<CancellationToken, Task<T?>>> backups,
        CancellationToken ct
    )
        where T : class
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var backupResult = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        var primary = read(end.Token);
        Task[] all = [primary, .. backups.Select(RunBackupAsync)];
        var first = await Task.WhenAny(primary, backupResult.Task);
        await end.CancelAsync();
        await Task.WhenAll(all).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await first;

        async Task RunBackupAsync(Func<CancellationToken, Task<T?>> backup, int index)
        {
            await Task.Delay(Interval * (index + 1), end.Token);
            if (await backup(end.Token) is { } result)
                backupResult.TrySetResult(result);
        }
    }
}
