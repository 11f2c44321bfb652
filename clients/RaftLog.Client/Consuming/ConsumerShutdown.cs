namespace RaftLog.Client.Consuming;

/// <summary>
/// Runs a consumer's shutdown once. The first caller chooses the shutdown routine. All callers wait for the shutdown to
/// finish, except callbacks and handlers: the shutdown waits for them, so they would deadlock. Thread-safe.
/// </summary>
/// <param name="ended">Called when the shutdown has completed.</param>
internal sealed class ConsumerShutdown(Action ended)
{
    private readonly AsyncLocal<Call?> _call = new();
    private readonly TaskCompletionSource _completed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _callers;

    internal bool HasBegun => Volatile.Read(ref _callers) > 0;

    /// <summary>
    /// Marks the current async flow as a callback or handler until the result is disposed. The shutdown waits for such
    /// code.
    /// </summary>
    internal IDisposable BeginCall() => _call.Value = new Call();

    internal Task RunOnceAsync(Func<Task> end)
    {
        if (Interlocked.Increment(ref _callers) == 1)
            _ = CompleteAsync(end);

        // A task started by a callback may outlive the callback and still inherit its AsyncLocal value.
        return _call.Value is { IsEnded: false } ? Task.CompletedTask : _completed.Task;
    }

    private async Task CompleteAsync(Func<Task> end)
    {
        Exception? failure = null;
        try
        {
            await end().ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // Error boundary: an application callback threw. Pass the exception to all waiters.
            failure = e;
        }

        ended();
        if (failure is null)
            _completed.SetResult();
        else
            _completed.SetException(failure);
    }

    private sealed class Call : IDisposable
    {
        private volatile bool _isEnded;

        internal bool IsEnded => _isEnded;

        public void Dispose() => _isEnded = true;
    }
}
