namespace RaftLog.Client.Connections.Security;

/// <summary>
/// Runs blocking requests to a KDC in turn, so that a hung KDC gets only one thread of the pool. A request can outlast
/// its caller's timeout and still succeed: MIT's library waits 27 s for a renewal before it uses the valid ticket. The
/// next caller for that service therefore takes the request over. Thread-safe.
/// </summary>
/// <typeparam name="T">A result that only one caller may use.</typeparam>
internal sealed class SlowRequests<T>
    where T : IDisposable
{
    /// <summary>A broker rejects a token that is older than its permitted clock skew, by default 5 min.</summary>
    private static readonly TimeSpan AgeMax = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly List<Abandoned> _abandoned = [];
    private Task _last = Task.CompletedTask;

    internal async Task<T> RunAsync(string service, Func<T> request, TimeProvider time, CancellationToken ct)
    {
        Task<T> running;
        lock (_gate)
        {
            if (TakeOver(service, time) is { } earlier)
                running = earlier;
            else
                _last = running = _last.ContinueWith(
                    _ => request(),
                    CancellationToken.None,
                    default,
                    TaskScheduler.Default
                );
        }

        try
        {
            return await running.WaitAsync(ct).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            lock (_gate)
                _abandoned.Add(new(service, running, time.GetUtcNow()));
            throw;
        }
    }

    private Task<T>? TakeOver(string service, TimeProvider time)
    {
        foreach (var each in _abandoned.FindAll(each => each.Service == service))
        {
            _abandoned.Remove(each);
            if (!each.Request.IsCompleted)
                return each.Request;
            if (each.Request.Exception is not null)
                continue;
            if (time.GetUtcNow() - each.At < AgeMax)
                return each.Request;
            each.Request.Result.Dispose();
        }

        return null;
    }

    private sealed record Abandoned(string Service, Task<T> Request, DateTimeOffset At);
}
