namespace RaftLog.Replication.Replicas;

/// <summary>
/// The replicas that need ticks. Quiesced groups and single-replica leaders are excluded, so they add nothing to the
/// cost of a tick. Thread-safe.
/// </summary>
internal sealed class AwakeReplicas
{
    private readonly Lock _gate = new();
    private readonly List<RaftReplica> _groups = [];

    internal int Count
    {
        get
        {
            lock (_gate)
                return _groups.Count;
        }
    }

    /// <summary>Adds or removes a replica. Idempotent.</summary>
    internal void Set(RaftReplica replica, bool isAwake)
    {
        lock (_gate)
        {
            if (isAwake == replica.AwakeSlot >= 0)
                return;
            if (isAwake)
                Add(replica);
            else
                Remove(replica);
        }
    }

    /// <summary>
    /// Copies the replicas to <paramref name="destination"/>, growing it as needed, and returns the count.
    /// </summary>
    internal int CopyTo(ref RaftReplica[] destination)
    {
        lock (_gate)
        {
            if (destination.Length < _groups.Count)
                destination = new RaftReplica[Math.Max(16, _groups.Count * 2)];
            _groups.CopyTo(destination);
            return _groups.Count;
        }
    }

    private void Add(RaftReplica replica)
    {
        replica.AwakeSlot = _groups.Count;
        _groups.Add(replica);
    }

    private void Remove(RaftReplica replica)
    {
        // Order does not matter, so move the last element into the freed slot.
        var last = _groups[^1];
        _groups[replica.AwakeSlot] = last;
        last.AwakeSlot = replica.AwakeSlot;
        _groups.RemoveAt(_groups.Count - 1);
        replica.AwakeSlot = -1;
    }
}
