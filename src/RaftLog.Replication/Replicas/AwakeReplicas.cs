using RaftLog.Primitives;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// The replicas that need ticks. Quiesced groups and single-replica leaders are excluded, so they add nothing to the
/// cost of a tick. Thread-safe.
/// </summary>
internal sealed class AwakeReplicas(ReplicationOptions options)
{
    /// <summary>Bounds the time for which a tick holds back other messages to a peer.</summary>
    private const int TicksPerSendBatch = 256;

    /// <summary>Bounds the factor by which election timeouts and the ISR lag limit grow, short of overload.</summary>
    private const int TickStrideMax = 3;

    private readonly Lock _gate = new();
    private readonly List<RaftReplica> _groups = [];
    private RaftReplica[] _ticked = [];
    private int _skippedTicks;
    private volatile RaftReplica? _metadata;

    /// <summary>True if so many groups are awake that idle groups should quiesce without delay.</summary>
    internal bool IsCrowded => Count > options.AwakeGroupsPerTick;

    /// <summary>
    /// The number of broker ticks per tick of a group. Slowing the groups' timers bounds their CPU time. Heartbeats
    /// stay frequent enough for followers on a broker whose timers run at full speed, unless so many groups are awake
    /// that their messages would arrive faster than the peers can handle them.
    /// </summary>
    internal int TickStride =>
        Math.Max(
            Count / options.ReplicasPerTimeout,
            Math.Min(
                1 + (Count / options.AwakeGroupsPerTick),
                Math.Clamp(options.ElectionTimeoutTicks / (options.HeartbeatTicks + 2), 1, TickStrideMax)
            )
        );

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
            if (replica.Id == RaftGroupId.ClusterMetadata && (isAwake || _metadata == replica))
                _metadata = isAwake ? replica : null;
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

    /// <summary>Ticks the replicas if they are due. Called on each broker tick, by one thread at a time.</summary>
    internal void Tick()
    {
        if (++_skippedTicks < TickStride)
        {
            // Every partition may depend on the controller, so its failover is never slowed.
            _metadata?.Tick();
            return;
        }

        _skippedTicks = 0;
        var count = CopyTo(ref _ticked);
        for (var first = 0; first < count; first += TicksPerSendBatch)
        {
            using var batch = SendBatch.Begin();
            foreach (var replica in _ticked.AsSpan(first, Math.Min(TicksPerSendBatch, count - first)))
                replica.Tick();
        }

        Array.Clear(_ticked, 0, count);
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
