using RaftLog.Primitives;
using RaftLog.Storage.Node;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Runs a group's operations in order, on one thread at a time. A thread that posts to an idle pump drains the mailbox;
/// other threads only enqueue. A <em>round</em> runs all operations that were queued when it began.
/// </summary>
/// <remarks>
/// Responses to clients are deferred until the end of a round; if the mailbox is empty, the pump releases the group
/// first. After a bounded number of rounds, draining moves to the thread pool, so that a busy group never monopolizes a
/// socket thread. A round that may truncate the log reads the disk, so it moves to a thread that may block.
/// </remarks>
internal sealed class ReplicaPump(Action<ReplicaOperation> runRound, int roundsMax, IIoScheduler truncations)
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

    /// <param name="execute">Runs on the pump.</param>
    /// <param name="abandon">Runs instead if the replica has stopped.</param>
    /// <param name="onException">Runs if <paramref name="execute"/> threw, and so stopped the replica.</param>
    internal void Post(Action execute, Action? abandon = null, Action? onException = null) =>
        Post(new DelegateOperation(execute, abandon, onException));

    /// <summary>Runs a function on the pump, and completes with its result after that round.</summary>
    /// <param name="whenStopped">Runs instead if the replica has stopped.</param>
    internal Task<T> QueryAsync<T>(Func<T> query, Func<T> whenStopped)
    {
        var completion = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(() => Respond(query()), Abandon, Abandon);
        return completion.Task;

        void Abandon() => Respond(whenStopped());

        void Respond(T result) => Defer(() => completion.TrySetResult(result));
    }

    /// <inheritdoc cref="Defer(IDeferred)"/>
    internal void Defer(Action callback) => Defer(new DelegateDeferred(callback));

    /// <summary>Queues a callback to run after the current round. Pump only.</summary>
    internal void Defer(IDeferred response) => Deferred().Add(response);

    /// <summary>Like <see cref="Defer(IDeferred)"/>, but runs before the callbacks that are already queued.</summary>
    internal void DeferFirst(IDeferred notification) => Deferred().Insert(0, notification);

    /// <summary>Throws unless the calling thread is running the pump.</summary>
    internal void CheckOnPumpThread() => Invariant.Check(_thread == Environment.CurrentManagedThreadId);

    private List<IDeferred> Deferred()
    {
        CheckOnPumpThread();
        if (_deferred is null)
            (_deferred, SpareList) = (SpareList ?? [], null);
        return _deferred;
    }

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

    private static bool MayTruncate(ReplicaOperation? operation)
    {
        while (operation is not null && !operation.MayTruncate)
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
        runRound(operation);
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

    private sealed class DelegateOperation(Action execute, Action? abandon, Action? onException) : ReplicaOperation
    {
        internal override void Execute() => execute();

        internal override void Abandon() => abandon?.Invoke();

        internal override void OnException() => onException?.Invoke();
    }

    private sealed class DelegateDeferred(Action callback) : IDeferred
    {
        public void Deliver() => callback();
    }
}
