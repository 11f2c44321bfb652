namespace RaftLog.Server.CoordinatorRuntime;

/// <summary>
/// A shard's FIFO queue of operations. The thread that finds the shard free drains the mailbox; other threads only
/// enqueue (docs/internals/group-coordinator.md, The coordinator runtime).
/// </summary>
/// <remarks>
/// The queue needs no limit, because it holds only the in-flight requests of each connection, plus the shard's own
/// completions, load and timer.
/// </remarks>
internal sealed class ShardMailbox
{
    private readonly Lock _lock = new();
    private ShardOperation? _head;
    private ShardOperation? _tail;
    private bool _isDrained;

    /// <summary>Enqueues an operation. Returns true if the caller must now drain the mailbox.</summary>
    internal bool Post(ShardOperation operation)
    {
        lock (_lock)
        {
            operation.Next = null;
            if (_tail is null)
                _head = operation;
            else
                _tail.Next = operation;
            _tail = operation;
            if (_isDrained)
                return false;
            _isDrained = true;
            return true;
        }
    }

    /// <summary>Dequeues the oldest operation. If there is none, returns null and ends the caller's drain.</summary>
    internal ShardOperation? TakeOrRelease()
    {
        lock (_lock)
        {
            if (_head is null)
                _isDrained = false;
            return Take();
        }
    }

    internal ShardOperation? TryTake()
    {
        lock (_lock)
            return Take();
    }

    private ShardOperation? Take()
    {
        if (_head is not { } operation)
            return null;
        _head = operation.Next;
        if (_head is null)
            _tail = null;
        operation.Next = null;
        return operation;
    }
}
