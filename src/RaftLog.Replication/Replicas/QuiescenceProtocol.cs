using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Quiesces and wakes a group (ADR 0010). The leader sends an offer, the followers quiesce and confirm, and then the
/// leader quiesces. Any input to the core wakes the replica. At the end of that pump round the replica notifies the
/// <c>PeerLivenessMonitor</c>, and a follower also notifies its leader.
/// </summary>
internal sealed class QuiescenceProtocol(RaftReplica replica, ReplicationServices services)
{
    private readonly RaftNode _node = replica.Node;
    private readonly List<NodeId> _agreed = [];
    private QuiescePoint? _offer;
    private QuiescePoint _point;
    private NodeId _leader = NodeId.None;
    private bool _isQuiesced;
    private long _quiesceEpoch;
    private int _idleTicks;
    private int _ticksSinceHeartbeat;

    /// <summary>Handles a leader's offer to quiesce. Thread-safe.</summary>
    internal void Offered(NodeId from, Guid incarnation, in QuiescePoint point) =>
        replica.Post(new OfferedOperation(this, from, incarnation, point));

    /// <summary>Handles a follower's confirmation that it has quiesced. Thread-safe.</summary>
    internal void Agreed(NodeId from, in QuiescePoint point) => replica.Post(new AgreedOperation(this, from, point));

    /// <summary>Handles a follower's notice that it has woken. Thread-safe.</summary>
    internal void FollowerWoke(in QuiescePoint point) => replica.Post(new FollowerWokeOperation(this, point));

    /// <summary>
    /// Wakes the replica if it is still in the quiescent period numbered <c>quiesceEpoch</c>. Thread-safe.
    /// </summary>
    internal void WakeUp(long quiesceEpoch, WakeCause cause) =>
        replica.Post(new WakeUpOperation(this, quiesceEpoch, cause));

    /// <summary>Called at the start of a tick. This and the following members are used only on the pump.</summary>
    internal void TickBegan() => _ticksSinceHeartbeat++;

    /// <summary>
    /// Cancels the offer to quiesce when a heartbeat is sent, because the responses would wake this replica again.
    /// </summary>
    internal void OnHeartbeatSent() => (_ticksSinceHeartbeat, _offer) = (0, null);

    /// <summary>
    /// Called at the end of a tick. Offers to quiesce midway between heartbeats: after the last heartbeat's responses,
    /// which would wake the leader, and before the next heartbeat, which would wake the followers.
    /// </summary>
    internal void TickEnded()
    {
        if (!_node.IsLeader || !services.Liveness.IsWatching || !_node.MayQuiesce || !replica.MayQuiesce)
        {
            _idleTicks = 0;
            _offer = null;
            return;
        }

        if (
            (
                ++_idleTicks < replica.Settings.QuiesceAfterTicks
                && !(replica.Settings.MayQuiesce && services.Awake.IsCrowded)
            )
            || _ticksSinceHeartbeat != replica.Settings.Raft.HeartbeatTicks / 2
        )
            return;
        var point = new QuiescePoint(replica.Id, _node.Term, _node.LastIndex);
        _offer = point;
        _agreed.Clear();
        foreach (var member in _node.Configuration.AllMembers())
        {
            if (IsExpectedToAgree(member))
                services.Transport.SendQuiesce(member.Node, QuiesceStep.Offer, point);
        }
    }

    /// <summary>
    /// Notifies the <c>PeerLivenessMonitor</c> and the leader if the replica woke during this pump round.
    /// </summary>
    internal void RoundEnded()
    {
        if (!_isQuiesced || (_node.IsQuiesced && replica.Health < ReplicaHealth.Failed))
            return;
        _isQuiesced = false;
        _idleTicks = 0;
        services.Liveness.Forget(replica.Id);

        // A failed replica also notifies its leader, which would otherwise keep counting on it.
        if (!_leader.IsNone && replica.Health != ReplicaHealth.Closed)
            services.Transport.SendQuiesce(_leader, QuiesceStep.Woke, _point);
    }

    private bool IsExpectedToAgree(Member member) =>
        member.Node != _node.SelfId && services.Liveness.IsAlive(member.Node);

    private void QuiesceAsFollower(NodeId from, Guid incarnation, in QuiescePoint point)
    {
        if (!replica.MayQuiesce || !_node.TryQuiesce(from, point.Term, point.LastIndex))
            return;
        _quiesceEpoch++;
        if (!services.Liveness.TryQuiesceFollower(replica, _quiesceEpoch, from, incarnation, point))
        {
            _node.Wake();
            return;
        }

        (_isQuiesced, _point, _leader) = (true, point, from);
        services.Transport.SendQuiesce(from, QuiesceStep.Agreed, point);
    }

    /// <summary>
    /// Quiesces the leader once all members on live brokers have agreed. Those members must form a quorum, so that
    /// enough replicas notice a leader failure. The core must also see them as active; otherwise a member whose broker
    /// just returned would stay out of the ISR until the group wakes.
    /// </summary>
    private void QuiesceAsLeader(NodeId from, in QuiescePoint point)
    {
        if (_offer != point || !replica.MayQuiesce)
            return;
        if (!_agreed.Contains(from))
            _agreed.Add(from);
        var followers = new List<NodeId>();
        var voters = 0;
        var configuration = _node.Configuration;
        foreach (var member in configuration.AllMembers())
        {
            var hasAgreed = member.Node == _node.SelfId || _agreed.Contains(member.Node);
            if (!hasAgreed && IsExpectedToAgree(member))
                return;
            if (hasAgreed && !(_node.TryGetProgress(member.Node, out var progress) && progress.IsActive))
                return;
            if (hasAgreed && configuration.IsVoter(member))
                voters++;
            if (member.Node != _node.SelfId)
                followers.Add(member.Node);
        }

        if (voters <= configuration.Voters.Count / 2)
            return;
        _offer = null;
        if (!_node.TryQuiesce(_node.SelfId, point.Term, point.LastIndex))
            return;
        _quiesceEpoch++;
        (_isQuiesced, _point, _leader) = (true, point, NodeId.None);
        services.Liveness.QuiesceLeader(replica, _quiesceEpoch, point, followers);
    }

    private void Unquiesce(long quiesceEpoch, WakeCause cause)
    {
        if (!_isQuiesced || quiesceEpoch != _quiesceEpoch)
            return;
        if (cause == WakeCause.LeaderLost)
        {
            _isQuiesced = false;
            replica.Campaigns.LeaderLost(_leader);
        }
        else
        {
            _node.Wake();
        }
    }

    private sealed class OfferedOperation(
        QuiescenceProtocol protocol,
        NodeId from,
        Guid incarnation,
        QuiescePoint point
    ) : ReplicaOperation
    {
        internal override void Execute(RaftReplica replica) => protocol.QuiesceAsFollower(from, incarnation, point);

        internal override void Abandon(RaftReplica replica) { }
    }

    private sealed class AgreedOperation(QuiescenceProtocol protocol, NodeId from, QuiescePoint point)
        : ReplicaOperation
    {
        internal override void Execute(RaftReplica replica) => protocol.QuiesceAsLeader(from, point);

        internal override void Abandon(RaftReplica replica) { }
    }

    private sealed class FollowerWokeOperation(QuiescenceProtocol protocol, QuiescePoint point) : ReplicaOperation
    {
        internal override void Execute(RaftReplica replica)
        {
            if (replica.Node.IsLeader && replica.Node.IsQuiesced && replica.Node.Term == point.Term)
                replica.Node.Wake();
            protocol._offer = null;
        }

        internal override void Abandon(RaftReplica replica) { }
    }

    private sealed class WakeUpOperation(QuiescenceProtocol protocol, long quiesceEpoch, WakeCause cause)
        : ReplicaOperation
    {
        internal override void Execute(RaftReplica replica) => protocol.Unquiesce(quiesceEpoch, cause);

        internal override void Abandon(RaftReplica replica) { }
    }
}
