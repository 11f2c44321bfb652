namespace RaftLog.Client.Producing.Transactions;

/// <summary>Counts pending operations and lets callers wait for the count to reach zero. Thread-safe.</summary>
internal sealed class PendingCounter
{
    private readonly Lock _gate = new();
    private TaskCompletionSource? _none;
    private int _count;

    internal bool IsEmpty => Volatile.Read(ref _count) == 0;

    internal void Add()
    {
        lock (_gate)
            _count++;
    }

    internal void Remove()
    {
        lock (_gate)
        {
            if (--_count > 0)
                return;
            _none?.SetResult();
            _none = null;
        }
    }

    internal Task WhenEmptyAsync(CancellationToken ct)
    {
        lock (_gate)
            return _count == 0
                ? Task.CompletedTask
                : (_none ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task.WaitAsync(ct);
    }
}
