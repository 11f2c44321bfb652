using RaftLog.Primitives;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Runs a group's operations in order, on one thread at a time. A thread that posts to an idle pump drains the mailbox;
/// other threads only enqueue.
/// </summary>
/// <remarks>
/// Responses to clients are deferred until the end of a round; if the mailbox is empty, the pump releases the group
/// first. After a bounded number of rounds, draining moves to the thread pool, so that a busy group never monopolizes a
/// socket thread. A round that may truncate the log reads the disk, so it moves to a thread that may block.
/// </remarks>
internal sealed class ReplicaPump(RaftReplica replica, int roundsMax, IIoScheduler truncations)
{
    [ThreadStatic]
    private static List<IDeferred>? SpareList;

    private readonly Lock _lock = new();
    private ReplicaOperation? _head;
    private ReplicaOperation? _tail;
    private bool _isDraining;
    private List<IDeferred>? _deferred;
    private int _thread;

    /// <summary>Enqueues an operation, and drains the mailbox on this thread if the pump is idle.</summary>
    internal void Post(ReplicaOperation operation)
    {
        lock (_lock)
        {
            operation.Next = null;
            if (_isDraining)
            {
                _tail?.Next = operation;
                (_head, _tail) = (_head ?? operation, operation);
                return;
            }

            _isDraining = true;
        }

        Drain(operation);
    }

    /// <summary>Queues a callback to run after the current round.</summary>
    internal void Defer(IDeferred response)
    {
        CheckOnPumpThread();
        if (_deferred is null)
            (_deferred, SpareList) = (SpareList ?? [], null);
        _deferred.Add(response);
    }

    /// <summary>Throws unless the calling thread is running the pump.</summary>
    internal void CheckOnPumpThread() => Invariant.Check(_thread == Environment.CurrentManagedThreadId);

    /// <summary>Runs rounds. The operation that found the pump idle is passed directly, without the mailbox.</summary>
    private void Drain(ReplicaOperation? first)
    {
        using var nonBlocking = NonBlockingScope.Enter();
        for (var round = 0; round < roundsMax; round++, first = null)
        {
            var operation = first ?? TakeAllOrRelease();
            if (operation is null)
                return;
            if ((MayTruncate(operation) && TryMoveToBlockingThread(operation)) || !RunRound(operation))
                return;
        }

        ThreadPool.UnsafeQueueUserWorkItem(static pump => pump.Drain(first: null), this, preferLocal: false);
    }

    private bool MayTruncate(ReplicaOperation? operation)
    {
        while (operation is not null && !operation.MayTruncate(replica))
            operation = operation.Next;
        return operation is not null;
    }

    private bool TryMoveToBlockingThread(ReplicaOperation operation) =>
        truncations.TryRun(
            new DelegateIoJob(() =>
            {
                if (RunRound(operation))
                    Drain(first: null);
            })
        );

    /// <summary>Runs one round and its callbacks. Returns false if it has released the pump.</summary>
    private bool RunRound(ReplicaOperation operation)
    {
        _thread = Environment.CurrentManagedThreadId;
        replica.RunRound(operation);
        _thread = 0;
        if (_deferred is not { } responses)
            return true;

        // If the mailbox is empty, release the pump before the callbacks. Otherwise keep it, so operations posted by
        // callbacks are queued.
        _deferred = null;
        var isReleased = TryRelease();
        Deliver(responses);
        return !isReleased;
    }

    /// <summary>Dequeues all operations, oldest first. If there are none, releases the pump and returns null.</summary>
    private ReplicaOperation? TakeAllOrRelease()
    {
        lock (_lock)
        {
            var head = _head;
            if (head is null)
                _isDraining = false;
            _head = _tail = null;
            return head;
        }
    }

    /// <summary>
    /// Releases the pump if the mailbox is empty. On false, the caller must keep draining or hand off to the thread
    /// pool.
    /// </summary>
    private bool TryRelease()
    {
        lock (_lock)
        {
            if (_head is not null)
                return false;
            _isDraining = false;
            return true;
        }
    }

    private static void Deliver(List<IDeferred> responses)
    {
        foreach (var response in responses)
            response.Deliver();
        responses.Clear();
        SpareList = responses;
    }
}
