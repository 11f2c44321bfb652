using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Replicas;
using RaftLog.Replication.Replicas.Disks;

namespace RaftLog.Replication.Hosting;

/// <summary>Passes the messages and failures of other brokers to the local replicas. Thread-safe.</summary>
public sealed class PeerEvents : IPeerReceiver
{
    private readonly NodeId _self;
    private readonly ReplicaRegistry _registry;
    private readonly AwakeReplicas _awake;
    private readonly PeerLivenessMonitor _liveness;
    private readonly DiskMonitor _disk;
    private readonly ClusterSpace _space;

    internal PeerEvents(
        NodeId self,
        ReplicaRegistry registry,
        AwakeReplicas awake,
        PeerLivenessMonitor liveness,
        DiskMonitor disk,
        ClusterSpace space
    )
    {
        (_self, _registry, _awake, _liveness, _disk, _space) = (self, registry, awake, liveness, disk, space);
        space.FullChanged += registry.ReconsiderLeading;
        liveness.LivenessChanged += OnLivenessChanged;
        liveness.BrokerLost += OnBrokerLost;
    }

    /// <summary>The other brokers whose heartbeats are current, sorted by id.</summary>
    public IReadOnlyList<NodeId> Alive => _liveness.Alive;

    /// <summary>Sets the cluster's brokers, which enables node heartbeats, failure detection and quiescing.</summary>
    public void Set(IEnumerable<NodeId> brokers)
    {
        NodeId[] peers = [.. brokers.Where(broker => broker != _self)];
        _liveness.SetPeers(peers);
        _space.Retain([_self, .. peers]);
    }

    /// <inheritdoc/>
    public void HeartbeatReceived(NodeId from, Guid incarnation, NodeHeartbeat heartbeat)
    {
        _liveness.OnHeartbeat(from, incarnation, heartbeat.Digest);
        _space.Record(from, heartbeat.Space);
        if (!_disk.RecordPeer(from, heartbeat.Disk))
            return;
        _liveness.RestartStabilityDelay(from);
        foreach (var replica in _registry.All.Where(replica => replica.Handover.Preferred == from))
            replica.ReconsiderLeading();
    }

    /// <inheritdoc/>
    public void QuiesceReceived(NodeId from, Guid incarnation, QuiesceStep step, in QuiescePoint point)
    {
        // If both a full replica and a witness are open, at most one is a member; the other ignores the message.
        _registry.Find(point.Group)?.QuiesceReceived(from, incarnation, step, point);
        _registry.FindWitness(point.Group)?.QuiesceReceived(from, incarnation, step, point);
    }

    /// <summary>
    /// Reports dropped messages or a broken connection to a peer. Local leaders resend when the peer responds. If it is
    /// disconnected and stays silent, the groups it leads hold elections.
    /// </summary>
    public void PeerUnreachable(NodeId peer, bool isDisconnected)
    {
        if (isDisconnected)
            _liveness.OnConnectionLost(peer);
        foreach (var replica in _awake.ToArray())
            replica.PeerUnreachable(peer);
    }

    /// <inheritdoc/>
    public bool Deliver(RaftGroupId group, in RaftMessage message, LogEntry[] entries)
    {
        var open = WitnessId.IsWitness(message.ToReplica) ? _registry.FindWitness(group) : _registry.Find(group);
        if (open is null)
            message.Release(entries);
        else
            open.Step(message, entries);
        return open is not null;
    }

    private void OnLivenessChanged()
    {
        foreach (var partition in _registry.Partitions.Where(static partition => partition.Status.IsLeader))
            partition.LivenessChanged();
    }

    /// <summary>
    /// Local followers in the groups that the broker led start elections. Local leaders, even if quiesced, mark that
    /// broker's replicas as lost.
    /// </summary>
    private void OnBrokerLost(NodeId broker)
    {
        _space.Lost(broker);
        foreach (var replica in _registry.All.Where(static replica => replica.IsLeaderWithPeers))
            replica.FollowerLost(broker);
        foreach (var replica in _awake.ToArray())
            replica.LeaderLost(broker);
    }
}
