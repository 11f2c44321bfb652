using System.Runtime.CompilerServices;

namespace RaftLog.Client.Producing;

/// <summary>Bytes of records that wait for their answers, over all producers of a client. Who asks for more waits in order. Thread-safe.</summary>
internal sealed class MemoryBudget(long bytesMax)
{
    private readonly Lock _gate = new();
    private readonly Queue<Waiter> _waiters = new();
    private long _held;

    internal long HeldBytes => Interlocked.Read(ref _held);

    /// <summary>Takes bytes if there is room and nobody waits.</summary>
    internal bool TryTake(long bytes)
    {
        lock (_gate) return _waiters.Count == 0 && TryTakeLocked(bytes);
    }

    /// <summary>Takes bytes as soon as there is room.</summary>
    /// <exception cref="OperationCanceledException">The token came first; nothing is taken.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    internal async ValueTask TakeAsync(long bytes, CancellationToken ct)
    {
        Waiter waiter;
        lock (_gate)
        {
            if (_waiters.Count == 0 && TryTakeLocked(bytes)) return;
            waiter = new Waiter(bytes);
            _waiters.Enqueue(waiter);
        }

        await using var _ = ct.UnsafeRegister(static (state, token) => ((Waiter)state!).TrySetCanceled(token), waiter).ConfigureAwait(false);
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
                var hasGivenUp = next.Task.IsCompleted;
                if (!hasGivenUp && !TryTakeLocked(next.Bytes)) return;
                _waiters.Dequeue();
                if (!hasGivenUp && !next.TrySetResult()) _held -= next.Bytes;
            }
        }
    }

    private bool TryTakeLocked(long bytes)
    {
        // A record larger than the budget goes alone.
        if (_held > 0 && _held + bytes > bytesMax) return false;
        _held += bytes;
        return true;
    }

    private sealed class Waiter(long bytes) : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        internal long Bytes => bytes;
    }
}
