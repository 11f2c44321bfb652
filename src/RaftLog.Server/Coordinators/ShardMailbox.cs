namespace RaftLog.Server.Coordinators;

/// <summary>
/// What is posted to a shard, in order. The thread that finds the shard free drains the mailbox; others only post their work (docs/internals/group-coordinator.md, The
/// shell).
/// </summary>
/// <remarks>Its bound is that of its posters: requests in flight per connection, and one completion, load and timer of the shard's own each.</remarks>
internal sealed class ShardMailbox
{
    private readonly Lock _lock = new();
    private ShardOperation? _head;
    private ShardOperation? _tail;
    private bool _isDrained;

    /// <summary>Appends an operation. True when the caller has to drain now.</summary>
    internal bool Post(ShardOperation operation)
    {
        lock (_lock)
        {
            operation.Next = null;
            if (_tail is null) _head = operation;
            else _tail.Next = operation;
            _tail = operation;
            if (_isDrained) return false;
            _isDrained = true;
            return true;
        }
    }

    /// <summary>The oldest operation; null when there is none, and the drainer's role is given up.</summary>
    internal ShardOperation? TakeOrRelease()
    {
        lock (_lock)
        {
            if (_head is null) _isDrained = false;
            return Take();
        }
    }

    /// <summary>The oldest operation; null when there is none.</summary>
    internal ShardOperation? TryTake()
    {
        lock (_lock) return Take();
    }

    private ShardOperation? Take()
    {
        if (_head is not { } operation) return null;
        _head = operation.Next;
        if (_head is null) _tail = null;
        operation.Next = null;
        return operation;
    }
}
