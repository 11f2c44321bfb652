using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication;

/// <content>Peer message delivery, ticks, and broker-wide notifications to all groups.</content>
public sealed partial class ReplicationHost
{
    /// <summary>
    /// Sets the cluster's other brokers, which enables node heartbeats, failure detection and quiescing. Thread-safe.
    /// </summary>
    public void SetPeers(IReadOnlyCollection<NodeId> peers)
    {
        ArgumentNullException.ThrowIfNull(peers);
        _liveness.SetPeers(peers.Where(peer => peer != _environment.Directory.NodeId));
    }

    /// <summary>Handles a node heartbeat. Thread-safe.</summary>
    public void HeartbeatReceived(NodeId from, Guid incarnation, NodeHeartbeat heartbeat)
    {
        _liveness.OnHeartbeat(from, incarnation, heartbeat.Digest);
        if (!Disk.RecordPeer(from, heartbeat.Disk))
            return;
        _liveness.RestartStabilityDelay(from);
        foreach (var replica in AllReplicas().Where(replica => replica.Handover.Preferred == from))
            replica.Handover.Reconsider();
    }

    /// <summary>Handles a message of the quiescence protocol. Thread-safe.</summary>
    public void QuiesceReceived(NodeId from, Guid incarnation, QuiesceStep step, in QuiescePoint point)
    {
        // If both a full replica and a witness are open, at most one is a member; the other ignores the message.
        if (Find(point.Group) is { } copy)
            DeliverQuiesceStep(copy, from, incarnation, step, point);
        if (_witnesses.Find(point.Group) is { } witness)
            DeliverQuiesceStep(witness, from, incarnation, step, point);
    }

    private static void DeliverQuiesceStep(
        RaftReplica group,
        NodeId from,
        Guid incarnation,
        QuiesceStep step,
        in QuiescePoint point
    )
    {
        switch (step)
        {
            case QuiesceStep.Offer:
                group.Quiescence.Offered(from, incarnation, point);
                break;
            case QuiesceStep.Agreed:
                group.Quiescence.Agreed(from, point);
                break;
            case QuiesceStep.Woke:
                group.Quiescence.FollowerWoke(point);
                break;
            default:
                break; // Ignore a step from a later version; the group stays awake.
        }
    }

    /// <summary>
    /// Reports dropped messages or a broken connection to a peer. Local leaders resend when the peer responds. If it
    /// stays silent, the groups it leads hold elections. Thread-safe.
    /// </summary>
    public void PeerUnreachable(NodeId peer)
    {
        _liveness.OnConnectionLost(peer);
        var groups = Array.Empty<RaftReplica>();
        var count = _services.Awake.CopyTo(ref groups);
        for (var i = 0; i < count; i++)
            groups[i].PeerUnreachable(peer);
    }

    /// <summary>
    /// Delivers a peer's message to its group. Always takes ownership of one reference to each entry's payload and to
    /// <see cref="RaftMessage.Chunk"/>. Thread-safe.
    /// </summary>
    /// <returns>False when the group is not open here: the message is dropped.</returns>
    public bool Deliver(RaftGroupId group, in RaftMessage message, LogEntry[] entries)
    {
        ArgumentNullException.ThrowIfNull(entries);
        var open = WitnessId.IsWitness(message.ToReplica) ? _witnesses.Find(group) : Find(group);
        if (open is not null)
        {
            open.Step(message, entries);
            return true;
        }

        foreach (var entry in entries)
            entry.Payload?.Release();
        message.Chunk?.Release();
        return false;
    }

    /// <summary>
    /// Prepares for shutdown: transfers all leaderships to in-sync replicas, and declines new leaderships until the
    /// host is disposed. Reads and writes continue. A group with no other in-sync replica keeps its leader.
    /// </summary>
    /// <returns>The number of multi-replica groups that this broker still leads.</returns>
    public Task<int> DrainAsync(TimeSpan timeout)
    {
        _services.IsDraining = true;
        ReconsiderLeading();
        return _drains.WaitAsync(timeout);
    }

    internal ReplicationServices Services => _services;

    /// <summary>Runs on the tick timer. Skips the tick if the previous tick is still running.</summary>
    private void Tick()
    {
        if (Interlocked.Exchange(ref _isTicking, 1) != 0)
            return;
        try
        {
            using var nonBlocking = NonBlockingScope.Enter();
            if (Disk.Tick(_liveness.Alive))
                OnDiskStateChanged();
            _liveness.Tick(_services.Awake.Count + _services.FirstElections.WaitingCount, Disk.Report);
            _services.Awake.Tick(_environment.Time, _liveness.IsAnyPeerBacklogged);
            using (SendBatch.Begin())
                _services.FirstElections.Tick();
            _drains.Complete();
        }
        finally
        {
            Volatile.Write(ref _isTicking, 0);
        }
    }

    /// <summary>
    /// Counts the groups that this broker leads. Excludes single-replica groups, whose leadership cannot be
    /// transferred.
    /// </summary>
    private int CountLeadersWithPeers() => AllReplicas().Count(group => group.IsLeaderWithPeers);

    private void OnDiskStateChanged()
    {
        Log.DiskStateChanged(_logger, Disk.Report, _environment.Options.SlowDiskThreshold);
        if (Disk.IsFailed)
            ReconsiderLeading();
    }

    private void OnLivenessChanged()
    {
        foreach (var (_, partition) in _partitions)
        {
            if (partition.Status.IsLeader)
                partition.LivenessChanged();
        }
    }

    /// <summary>
    /// Handles the loss of a broker. Local followers in the groups that it led start elections. Local leaders, even if
    /// quiesced, mark that broker's replicas as lost.
    /// </summary>
    private void OnBrokerLost(NodeId broker)
    {
        foreach (var replica in AllReplicas().Where(static replica => replica.IsLeaderWithPeers))
            replica.Members.BrokerLost(broker);
        var groups = Array.Empty<RaftReplica>();
        var count = _services.Awake.CopyTo(ref groups);
        for (var i = 0; i < count; i++)
            groups[i].Campaigns.BrokerLost(broker);
    }
}
