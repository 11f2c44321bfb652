namespace RaftLog.Net;

/// <summary>
/// A byte limit shared by many holders. A holder whose request would exceed the limit waits, in FIFO order, until other
/// holders return bytes.
/// </summary>
/// <remarks>
/// Holders acquire bytes incrementally: a frame is charged as it arrives, so a length prefix alone costs nothing. To
/// prevent a deadlock among holders of partial frames, one holder at a time may exceed the limit. The total is
/// therefore at most the limit plus one holder's maximum. Thread-safe.
/// </remarks>
public sealed class ByteBudget(long bytesMax)
{
    private readonly Lock _lock = new();
    private readonly Queue<Waiter> _acquireWaiters = new();
    private readonly Queue<Waiter> _zeroByteWaiters = new();
    private long _held;
    private object? _overBudgetHolder;

    /// <summary>Bytes held at the moment.</summary>
    public long HeldBytes => Interlocked.Read(ref _held);

    /// <summary>True while the held bytes exceed the limit.</summary>
    public bool IsExceeded => HeldBytes > bytesMax;

    /// <summary>
    /// Acquires <paramref name="bytes"/> regardless of the limit, for data that is already in memory.
    /// </summary>
    public void Take(long bytes)
    {
        lock (_lock)
            _held += bytes;
    }

    /// <summary>
    /// Acquires <paramref name="bytes"/> for <paramref name="holder"/>. Returns false if the holder must wait.
    /// </summary>
    public bool TryTake(object holder, long bytes)
    {
        lock (_lock)
            return TryTakeLocked(holder, bytes);
    }

    /// <summary>
    /// Acquires <paramref name="bytes"/> for <paramref name="holder"/> as soon as they fit. If zero bytes are
    /// requested, waits until the limit is no longer exceeded.
    /// </summary>
    /// <exception cref="OperationCanceledException">
    /// <paramref name="cancellation"/> was cancelled; no bytes were acquired.
    /// </exception>
    public Task TakeAsync(object holder, long bytes, CancellationToken cancellation)
    {
        Waiter waiter;
        lock (_lock)
        {
            if (TryTakeLocked(holder, bytes))
                return Task.CompletedTask;
            waiter = new Waiter(holder, bytes);
            (bytes == 0 ? _zeroByteWaiters : _acquireWaiters).Enqueue(waiter);
        }

        waiter.CancelWith(cancellation);
        return waiter.Task;
    }

    /// <summary>Releases bytes that were acquired by or for <paramref name="holder"/>.</summary>
    public void Return(object holder, long bytes)
    {
        lock (_lock)
        {
            _held -= bytes;
            if (ReferenceEquals(_overBudgetHolder, holder))
                _overBudgetHolder = null;
            Admit(_acquireWaiters);
            Admit(_zeroByteWaiters);
        }
    }

    private void Admit(Queue<Waiter> waiters)
    {
        while (waiters.TryPeek(out var next))
        {
            // Read IsCancelled only once, because the waiter can be cancelled concurrently. Bytes taken for a cancelled
            // waiter are returned below.
            var isCancelled = next.IsCancelled;
            if (!isCancelled && !TryTakeLocked(next.Holder, next.Bytes))
                return;
            waiters.Dequeue();
            if (isCancelled || next.TryAdmit())
                continue;
            _held -= next.Bytes;
            if (ReferenceEquals(_overBudgetHolder, next.Holder))
                _overBudgetHolder = null;
        }
    }

    private bool TryTakeLocked(object holder, long bytes)
    {
        if (bytes == 0)
            return _held <= bytesMax;
        if (_held + bytes > bytesMax)
        {
            if (_overBudgetHolder is not null && !ReferenceEquals(_overBudgetHolder, holder))
                return false;
            _overBudgetHolder = holder;
        }

        _held += bytes;
        return true;
    }

    private sealed class Waiter(object holder, long bytes)
    {
        private readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal object Holder => holder;

        internal long Bytes => bytes;

        internal Task Task => _completion.Task;

        internal bool IsCancelled => _completion.Task.IsCanceled;

        internal bool TryAdmit() => _completion.TrySetResult();

        internal void CancelWith(CancellationToken cancellation)
        {
            if (!cancellation.CanBeCanceled)
                return;
            var registration = cancellation.UnsafeRegister(
                static (state, token) => ((TaskCompletionSource)state!).TrySetCanceled(token),
                _completion
            );
            _ = _completion.Task.ContinueWith(
                static (_, state) => ((CancellationTokenRegistration)state!).Dispose(),
                registration,
                CancellationToken.None,
                TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default
            );
        }
    }
}
