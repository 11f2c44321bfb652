using RaftLog.Primitives;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Runs what is posted to a group, in order, on one thread at a time: the poster that finds the group free becomes its drainer, everyone else only
/// leaves work behind.
/// </summary>
/// <remarks>
/// Answers to clients are deferred until the pump has let go of the group. A drain is bounded, then handed to the thread pool, so that a busy group
/// never keeps a socket thread.
/// </remarks>
internal sealed class ReplicaPump(RaftReplica replica, DeferredListPool lists, int roundsMax)
{
    private readonly Lock _lock = new();
    private ReplicaOperation? _head;
    private ReplicaOperation? _tail;
    private bool _isDrained;
    private List<IDeferred> _deferred = [];
    private int _thread;

    /// <summary>Appends an operation, and runs what waits on this thread when the group is free.</summary>
    internal void Post(ReplicaOperation operation)
    {
        lock (_lock)
        {
            operation.Next = null;
            if (_tail is null) _head = operation;
            else _tail.Next = operation;
            _tail = operation;
            if (_isDrained) return;
            _isDrained = true;
        }

        Drain();
    }

    /// <summary>Queues an answer for after the round.</summary>
    internal void Defer(IDeferred answer)
    {
        CheckIsHere();
        _deferred.Add(answer);
    }

    /// <summary>Breaks off what is done to a group's state by a thread that does not have it.</summary>
    internal void CheckIsHere() => Invariant.Check(_thread == Environment.CurrentManagedThreadId);

    private void Drain()
    {
        for (var round = 0; round < roundsMax; round++)
        {
            var operation = TakeAllOrRelease();
            if (operation is null) return;
            _thread = Environment.CurrentManagedThreadId;
            replica.RunRound(operation);
            _thread = 0;
            if (_deferred.Count == 0) continue;

            // A quiet group is let go before its answers leave; a busy one keeps its drainer, and what answers post waits its turn.
            var answers = _deferred;
            _deferred = lists.Rent();
            var isReleased = TryRelease();
            Deliver(answers);
            if (isReleased) return;
        }

        ThreadPool.UnsafeQueueUserWorkItem(static pump => pump.Drain(), this, preferLocal: false);
    }

    /// <summary>Takes everything that waits, oldest first; when nothing does, gives up the drainer's role and returns null.</summary>
    private ReplicaOperation? TakeAllOrRelease()
    {
        lock (_lock)
        {
            var head = _head;
            if (head is null) _isDrained = false;
            _head = _tail = null;
            return head;
        }
    }

    /// <summary>Gives up the drainer's role unless something waits; false means that the role is kept and must be handed on.</summary>
    private bool TryRelease()
    {
        lock (_lock)
        {
            if (_head is not null) return false;
            _isDrained = false;
            return true;
        }
    }

    private void Deliver(List<IDeferred> answers)
    {
        foreach (var answer in answers) answer.Deliver();
        answers.Clear();
        lists.Return(answers);
    }
}
