using System.Runtime.CompilerServices;

namespace RaftLog.Client;

/// <summary>
/// Limits the bytes of unacknowledged records across all producers of a client. Waiters are served in FIFO order.
/// Thread-safe.
/// </summary>
internal sealed class MemoryBudget(long bytesMax)
{
    private readonly Lock _gate = new();
    private readonly Queue<Waiter> _waiters = new();
    private long _held;

    internal long HeldBytes => Interlocked.Read(ref _held);

    /// <summary>Reserves bytes if there is room and no other caller is waiting.</summary>
    internal bool TryTake(long bytes)
    {
        lock (_gate)
            return _waiters.Count == 0 && TryTakeLocked(bytes);
    }

    /// <summary>Reserves bytes, waiting for room if necessary.</summary>
    /// <exception cref="OperationCanceledException">The wait was cancelled; nothing is reserved.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    internal async ValueTask TakeAsync(long bytes, CancellationToken ct)
    {
        Waiter waiter;
        lock (_gate)
        {
            if (_waiters.Count == 0 && TryTakeLocked(bytes))
                return;
            waiter = new Waiter(bytes);
            _waiters.Enqueue(waiter);
        }

        await using var _ = ct.UnsafeRegister(static (state, token) => ((Waiter)state!).TrySetCanceled(token), waiter)
            .ConfigureAwait(false);
        try
        {
            await waiter.Task.ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // Smaller requests behind this one may fit already.
            Return(0);
            throw;
        }
    }

    internal void Return(long bytes)
    {
        lock (_gate)
        {
            _held -= bytes;
            Invariant.Check(_held >= 0);
            while (_waiters.TryPeek(out var next))
            {
                var isCancelled = next.Task.IsCompleted;
                if (!isCancelled && !TryTakeLocked(next.Bytes))
                    return;
                _waiters.Dequeue();
                if (!isCancelled && !next.TrySetResult())
                    _held -= next.Bytes;
            }
        }
    }

    private bool TryTakeLocked(long bytes)
    {
        // A record larger than the budget is admitted when nothing else is reserved.
        if (_held > 0 && _held + bytes > bytesMax)
            return false;
        _held += bytes;
        return true;
    }

    private sealed class Waiter(long bytes) : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        internal long Bytes => bytes;
    }
}
