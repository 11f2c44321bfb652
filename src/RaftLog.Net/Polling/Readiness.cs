namespace RaftLog.Net.Polling;

/// <summary>
/// An auto-reset signal for one direction of a socket, with at most one waiter. A signal may be spurious. Thread-safe.
/// </summary>
internal sealed class Readiness : IThreadPoolWorkItem
{
    private static readonly Action Signaled = static () => { };

    // Null, Signaled or the waiter.
    private Action? _state;

    /// <summary>
    /// Registers a callback for the next signal. Returns false instead if it consumed an earlier one.
    /// </summary>
    internal bool TryWait(Action waiter)
    {
        if (Interlocked.CompareExchange(ref _state, waiter, null) is null)
            return true;
        Interlocked.Exchange(ref _state, null);
        return false;
    }

    /// <summary>Runs the waiter on this thread, or stores the signal if there is no waiter.</summary>
    internal void Signal()
    {
        while (Interlocked.CompareExchange(ref _state, Signaled, null) is { } waiter)
        {
            if (ReferenceEquals(waiter, Signaled))
                return;
            if (ReferenceEquals(Interlocked.CompareExchange(ref _state, null, waiter), waiter))
            {
                waiter();
                return;
            }
        }
    }

    /// <summary>Signals from the thread pool, for a caller that may hold a lock.</summary>
    internal void QueueSignal() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);

    void IThreadPoolWorkItem.Execute() => Signal();
}
