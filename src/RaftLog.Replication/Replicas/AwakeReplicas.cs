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
    private (int Next, int Count) _pass;
    private int _ticksInPass;
    private volatile int _count;
    private volatile int _lastStride;
    private volatile RaftReplica? _metadata;

    /// <summary>True if so many groups are awake that idle groups should quiesce without delay.</summary>
    internal bool IsCrowded => Count > options.AwakeGroupsPerTick;

    /// <summary>The number of broker ticks per tick of a group, as of the last pass.</summary>
    internal int TickStride => Math.Max(_lastStride, StrideMin);

    /// <summary>
    /// Slowing the groups' timers saves CPU time. At this stride, heartbeats stay frequent enough for followers on a
    /// broker whose timers run at full speed.
    /// </summary>
    private int StrideMin =>
        Math.Min(
            1 + (Count / options.AwakeGroupsPerTick),
            Math.Clamp(options.ElectionTimeoutTicks / (options.HeartbeatTicks + 2), 1, TickStrideMax)
        );

    /// <summary>
    /// A crowded broker spends at most this long on each tick, and spreads a pass over several ticks. Otherwise the
    /// groups' messages would arrive faster than the peers can handle them, and no group could quiesce.
    /// </summary>
    private TimeSpan TimePerTickMax => options.TickInterval / 5;

    internal int Count => _count;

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
            _count = _groups.Count;
        }
    }

    internal RaftReplica[] ToArray()
    {
        lock (_gate)
            return [.. _groups];
    }

    /// <summary>
    /// Copies the replicas to <paramref name="destination"/>, growing it as needed, and returns the count.
    /// </summary>
    private int CopyTo(ref RaftReplica[] destination)
    {
        lock (_gate)
        {
            if (destination.Length < _groups.Count)
                destination = new RaftReplica[Math.Max(16, _groups.Count * 2)];
            _groups.CopyTo(destination);
            return _groups.Count;
        }
    }

    /// <summary>
    /// Continues the current pass over the replicas, or begins the next pass if it is due. Called on each broker tick,
    /// by one thread at a time.
    /// </summary>
    /// <param name="time">Measures the time that the ticks take.</param>
    /// <param name="isAnyPeerBacklogged">Returns true while a peer is behind with this broker's messages.</param>
    internal void Tick(TimeProvider time, Func<bool> isAnyPeerBacklogged)
    {
        // Every partition may depend on the controller, so its failover is never slowed.
        var metadata = _metadata;
        metadata?.Tick();
        _ticksInPass++;
        if (_pass.Next == _pass.Count && _ticksInPass >= StrideMin)
            (_lastStride, _ticksInPass, _pass) = (_ticksInPass, 0, (0, CopyTo(ref _ticked)));

        // More heartbeats would lengthen the backlog, and would cancel offers to quiesce before their responses arrive.
        // The pass still advances once per election timeout, so that one peer cannot stop the groups of the others.
        var mayPause = _pass.Count > options.ReplicasPerTimeout && _ticksInPass % options.ElectionTimeoutTicks != 0;
        if (mayPause && isAnyPeerBacklogged())
            return;
        var began = time.GetTimestamp();
        while (_pass.Next < _pass.Count)
        {
            var replicas = _ticked.AsSpan(_pass.Next, Math.Min(TicksPerSendBatch, _pass.Count - _pass.Next));
            _pass.Next += replicas.Length;
            using (SendBatch.Begin())
            {
                foreach (var replica in replicas)
                {
                    if (replica != metadata)
                        replica.Tick();
                }
            }

            replicas.Clear();
            if (_pass.Count > options.AwakeGroupsPerTick && time.GetElapsedTime(began) >= TimePerTickMax)
                return;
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
