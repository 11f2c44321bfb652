using System.Collections.Frozen;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Tracks broker liveness from node heartbeats, and the quiesced groups that depend on it (ADR 0010). There is one
/// instance per broker, wrapping one <see cref="QuiescedGroups"/>.
/// </summary>
/// <remarks>
/// Thread-safe. No message is sent and no pump runs under the lock: actions are collected under it and executed after
/// it is released.
/// </remarks>
internal sealed class PeerLivenessMonitor
{
    private readonly Lock _gate = new();
    private readonly IPeerTransport _transport;
    private readonly ReplicationOptions _options;
    private readonly QuiescedGroups _groups;
    private readonly Dictionary<RaftGroupId, Action<WakeCause>> _quiesced = [];
    private readonly Dictionary<NodeId, long> _disconnectedSince = [];
    private readonly Dictionary<NodeId, Guid> _incarnations = [];
    private readonly StabilityDelays _stability;
    private readonly List<(NodeId To, QuiesceDigest Digest)> _heartbeats = [];
    private NodeId[] _peers = [];
    private NodeId[] _alive = [];
    private volatile FrozenSet<NodeId> _aliveSet = [];
    private bool _isWatching;
    private long _now;
    private long _heartbeatAt = long.MinValue / 2;

    internal PeerLivenessMonitor(IPeerTransport transport, ReplicationOptions options, IRandom random)
    {
        _transport = transport;
        _options = options;
        _stability = new((long)(options.PreferredLeaderDelay / options.TickInterval));
        _groups = new QuiescedGroups(
            new QuiescenceOptions
            {
                TimeoutTicks = options.ElectionTimeoutTicks,
                JitterTicks = 0,
                MismatchWakes = options.AwakeGroupsPerTick,
            },
            random
        );
    }

    /// <summary>Raised when the set of live brokers changes, which may change ISRs.</summary>
    internal event Action? LivenessChanged;

    /// <summary>
    /// Raised when a broker is considered dead, so that the groups it led can hold elections without waiting for their
    /// timers.
    /// </summary>
    internal event Action<NodeId>? BrokerLost;

    /// <summary>
    /// False until the other brokers are known. Until then no group quiesces, and no broker is considered dead.
    /// </summary>
    internal bool IsWatching => Volatile.Read(ref _isWatching);

    internal int QuiescedCount
    {
        get
        {
            lock (_gate)
                return _groups.Count;
        }
    }

    /// <summary>The peers whose heartbeats are current.</summary>
    internal IReadOnlyList<NodeId> Alive => Volatile.Read(ref _alive);

    /// <summary>True if the broker's heartbeats are current, or if the peers are not known yet.</summary>
    internal bool IsAlive(NodeId broker) => !IsWatching || _aliveSet.Contains(broker);

    /// <summary>Like <see cref="IsAlive"/>, but false as soon as the broker's connections break.</summary>
    internal bool IsConnected(NodeId broker)
    {
        lock (_gate)
            return IsAlive(broker) && !(_isWatching && _disconnectedSince.ContainsKey(broker));
    }

    /// <summary>
    /// True when the broker is alive, and has not restarted, returned or recovered from a slow disk within
    /// its <see cref="StabilityDelays">delay</see>.
    /// </summary>
    internal bool IsStable(NodeId broker) => IsAlive(broker) && _stability.HasPassed(broker, Volatile.Read(ref _now));

    /// <summary>Makes <see cref="IsStable"/> false until the delay has passed again.</summary>
    internal void RestartStabilityDelay(NodeId peer) => _stability.Restart(peer, Volatile.Read(ref _now));

    /// <summary>True if a live peer has a backlog of this broker's messages.</summary>
    internal bool IsAnyPeerBacklogged() => Array.Exists(Volatile.Read(ref _alive), _transport.IsBacklogged);

    /// <summary>Sets the brokers to exchange heartbeats with: all other brokers.</summary>
    internal void SetPeers(IEnumerable<NodeId> peers)
    {
        List<NodeId>? lost = null;
        lock (_gate)
        {
            _peers = [.. peers.OrderBy(static peer => peer.Value)];
            Volatile.Write(ref _isWatching, true);
            RefreshAlive(ref lost);
        }

        LivenessChanged?.Invoke();
    }

    /// <summary>Sends due heartbeats and detects timeouts. Called on each broker tick.</summary>
    internal void Tick(int unquiescedReplicas, DiskReport disk, SpaceReport space)
    {
        if (!IsWatching)
            return;
        List<Wake>? wakes = null;
        List<NodeId>? lost = null;
        bool changed;
        lock (_gate)
        {
            Volatile.Write(ref _now, _now + 1);
            _groups.TimeoutFactor = 1 + ((unquiescedReplicas + _groups.Count) / _options.ReplicasPerTimeout);
            _groups.Tick();
            ExpireDisconnected();
            changed = RefreshAlive(ref lost);
            TakeWakes(ref wakes);
            GatherHeartbeats();
        }

        var factor = _groups.TimeoutFactor;
        _transport.ExtendReadTimeout(factor > 1 ? factor * _options.ElectionTimeout : TimeSpan.Zero);
        foreach (var (to, digest) in _heartbeats)
            _transport.SendHeartbeat(to, new NodeHeartbeat(digest, disk, space));
        Notify(wakes, lost, changed);
    }

    internal void OnHeartbeat(NodeId from, Guid incarnation, QuiesceDigest digest)
    {
        List<Wake>? wakes = null;
        List<NodeId>? lost = null;
        bool changed;
        lock (_gate)
        {
            _disconnectedSince.Remove(from);

            // A restarted broker has lost all its leaderships, however brief the outage. QuiescedGroups wakes the
            // quiesced groups.
            var isRestarted = _incarnations.TryGetValue(from, out var known) && known != incarnation;
            if (isRestarted)
            {
                lost = [from];
                _stability.OnRestarted(from, _now);
            }

            _incarnations[from] = incarnation;
            _groups.OnHeartbeat(from, incarnation, digest);
            changed = !_aliveSet.Contains(from) && RefreshAlive(ref lost);
            TakeWakes(ref wakes);
        }

        Notify(wakes, lost, changed);
    }

    /// <summary>
    /// Records that the connections for heartbeats broke. If no heartbeat follows soon, the broker is considered dead
    /// before the normal timeout.
    /// </summary>
    internal void OnConnectionLost(NodeId peer)
    {
        lock (_gate)
            _disconnectedSince.TryAdd(peer, _now);
    }

    /// <summary>
    /// Registers a quiesced follower, from its pump. Returns false if that incarnation of the leader's broker is not
    /// known to be alive.
    /// </summary>
    internal bool TryQuiesceFollower(NodeId leader, Guid incarnation, in QuiescePoint point, Action<WakeCause> wake)
    {
        lock (_gate)
        {
            if (!_isWatching || !_groups.TryAddFollower(leader, incarnation, point))
                return false;
            _quiesced[point.Group] = wake;
            return true;
        }
    }

    /// <summary>Registers a quiesced leader, from its pump.</summary>
    internal void QuiesceLeader(in QuiescePoint point, IReadOnlyList<NodeId> followers, Action<WakeCause> wake)
    {
        lock (_gate)
        {
            _groups.AddLeader(point, followers);
            _quiesced[point.Group] = wake;
        }
    }

    /// <summary>Stops tracking a group that has woken or been removed.</summary>
    internal void Forget(RaftGroupId group)
    {
        lock (_gate)
        {
            _groups.Forget(group);
            _quiesced.Remove(group);
        }
    }

    private void ExpireDisconnected()
    {
        var timeoutTicks = _options.DisconnectTimeoutTicks * Math.Max(1, _groups.TimeoutFactor / 2);
        foreach (var (peer, since) in _disconnectedSince)
        {
            if (_now - since < timeoutTicks)
                continue;
            _disconnectedSince.Remove(peer);
            _groups.Lose(peer);
        }
    }

    private bool RefreshAlive(ref List<NodeId>? lost)
    {
        var before = _aliveSet;
        var isSame = true;
        var count = 0;
        foreach (var peer in _peers)
        {
            var isAlive = _groups.IsAlive(peer);
            if (isAlive)
                count++;
            var was = before.Contains(peer);
            isSame &= was == isAlive;
            if (was && !isAlive)
            {
                (lost ??= []).Add(peer);
                _stability.OnLost(peer, _now);
            }

            // A peer that responds right after this broker starts is assumed to have been running already, so it needs
            // no stability delay.
            if (isAlive && !was && _now > _options.ElectionTimeoutTicks)
                RestartStabilityDelay(peer);
        }

        if (isSame && count == before.Count)
            return false;
        Volatile.Write(ref _alive, Array.FindAll(_peers, _groups.IsAlive));
        _aliveSet = [.. _alive];
        return true;
    }

    private void TakeWakes(ref List<Wake>? wakes)
    {
        var taken = _groups.TakeWakes();
        if (taken.Count == 0)
            return;
        wakes ??= [];
        foreach (var wake in taken)
        {
            if (_quiesced.Remove(wake.Group, out var quiesced))
                wakes.Add(new Wake(quiesced, wake.Cause));
        }
    }

    private void GatherHeartbeats()
    {
        _heartbeats.Clear();
        if (_now - _heartbeatAt < _options.HeartbeatTicks)
            return;
        _heartbeatAt = _now;
        foreach (var peer in _peers)
            _heartbeats.Add((peer, _groups.DigestTowards(peer)));
    }

    private void Notify(List<Wake>? wakes, List<NodeId>? lost, bool changed)
    {
        if (wakes is not null)
        {
            foreach (var (wake, cause) in wakes)
                wake(cause);
        }

        if (lost is not null)
        {
            foreach (var broker in lost)
                BrokerLost?.Invoke(broker);
        }

        if (changed)
            LivenessChanged?.Invoke();
    }

    private readonly record struct Wake(Action<WakeCause> Callback, WakeCause Cause);
}
