namespace RaftLog.Client.EntityFrameworkCore.Inbox;

/// <summary>Deletes the marks that are older than the retention. Several instances may do so at once.</summary>
internal sealed class InboxCleaner(Database database, InboxOptions options, TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    /// <summary>Runs until cancelled. Does not throw.</summary>
    internal async Task RunAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            var beforeMs = time.GetUtcNow().ToUnixTimeMilliseconds() - (long)options.Retention.TotalMilliseconds;
            var deletion = database.UseAsync(context => new InboxTable(context).DeleteAsync(beforeMs, stopping));
            await deletion.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (deletion.Exception?.InnerException is { } failure && !stopping.IsCancellationRequested)
                DatabaseLog.CleanupFailed(database.Log, failure, database.Name, Interval);
            await Task.Delay(Interval, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
