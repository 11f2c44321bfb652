using System.Collections.Concurrent;

namespace RaftLog.Replication.Replicas;

/// <summary>Pools the lists in which pumps collect their deferred callbacks.</summary>
internal sealed class DeferredListPool
{
    private const int KeptMax = 64;

    private readonly ConcurrentQueue<List<IDeferred>> _idle = new();

    internal List<IDeferred> Rent() => _idle.TryDequeue(out var list) ? list : [];

    /// <summary>Returns an empty list to the pool.</summary>
    internal void Return(List<IDeferred> list)
    {
        if (_idle.Count < KeptMax)
            _idle.Enqueue(list);
    }
}
