using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Replicas.Quiescence;

/// <summary>
/// Quiesces and wakes a group (ADR 0010). The leader sends an offer, the followers quiesce and confirm, and then the
/// leader quiesces. Any input to the core wakes the replica, and so does pending work outside the core. At the end of
/// that pump round the replica notifies the <c>PeerLivenessMonitor</c>, and a follower also notifies its leader. Used
/// only on the pump.
/// </summary>
/// <param name="node">The Raft core.</param>
/// <param name="pump">Receives the wake-ups from <paramref name="liveness"/>.</param>
/// <param name="offer">Decides for a leader.</param>
/// <param name="liveness">Watches the other brokers while the group is quiesced.</param>
/// <param name="transport">Sends the protocol's messages.</param>
/// <param name="isIdle">Returns true if nothing outside the core has pending work.</param>
/// <param name="leaderLost">Starts the election after the loss of the leader's broker.</param>
internal sealed class QuiescenceProtocol(
    RaftGroupId id,
    RaftNode node,
    ReplicaPump pump,
    QuiesceOffer offer,
    PeerLivenessMonitor liveness,
    IPeerTransport transport,
    Func<bool> isIdle,
    Action<NodeId> leaderLost
)
{
    /// <summary>Null while the group is awake. Each quiescent period has a new instance.</summary>
    private Period? _period;

    private IEnumerable<NodeId> Followers =>
        node.Configuration.AllMembers().Select(static member => member.Node).Where(other => other != node.SelfId);

    internal void Received(NodeId from, Guid incarnation, QuiesceStep step, QuiescePoint point)
    {
        switch (step)
        {
            case QuiesceStep.Offer:
                QuiesceAsFollower(from, incarnation, point);
                break;
            case QuiesceStep.Agreed:
                QuiesceAsLeader(from, point);
                break;
            case QuiesceStep.Woke:
                if (node.IsLeader && node.IsQuiesced && node.Term == point.Term)
                    node.Wake();
                offer.Cancel();
                break;
            default:
                break; // Ignore a step from a later version; the group stays awake.
        }
    }

    /// <inheritdoc cref="QuiesceOffer.TickEnded" path="/param[@name='isCrowded']"/>
    internal void TickEnded(bool isCrowded)
    {
        var mayQuiesce = node.IsLeader && liveness.IsWatching && node.MayQuiesce && isIdle();
        var point = new QuiescePoint(id, node.Term, node.LastIndex);
        if (!offer.TickEnded(mayQuiesce ? point : null, isCrowded))
            return;
        foreach (var follower in Followers.Where(liveness.IsAlive))
            transport.SendQuiesce(follower, QuiesceStep.Offer, point);
    }

    /// <summary>
    /// Wakes a replica that has pending work. Notifies the <c>PeerLivenessMonitor</c> and the leader if the replica
    /// woke or stopped.
    /// </summary>
    internal void RoundEnded(ReplicaHealth health)
    {
        if (_period is not { } period)
            return;
        if (node.IsQuiesced && health < ReplicaHealth.Failed)
        {
            if (isIdle())
                return;

            // Pending work needs ticks, even if it has not reached the core, like a batch that waits for memory.
            node.Wake();
        }

        _period = null;
        offer.Woke();
        liveness.Forget(id);

        // A failed replica also notifies its leader, which would otherwise keep counting on it.
        if (!period.Leader.IsNone && health != ReplicaHealth.Closed)
            transport.SendQuiesce(period.Leader, QuiesceStep.Woke, period.Point);
    }

    private void QuiesceAsFollower(NodeId leader, Guid incarnation, QuiescePoint point)
    {
        if (!isIdle() || !node.TryQuiesce(leader, point.Term, point.LastIndex))
            return;
        var period = new Period(point, leader);
        if (!liveness.TryQuiesceFollower(leader, incarnation, point, WakerOf(period)))
        {
            node.Wake();
            return;
        }

        _period = period;
        transport.SendQuiesce(leader, QuiesceStep.Agreed, point);
    }

    private void QuiesceAsLeader(NodeId from, QuiescePoint point)
    {
        if (offer.Point != point || !isIdle() || !offer.Agreed(from, node.Configuration, liveness.IsAlive, IsActive))
            return;
        offer.Cancel();
        if (!node.TryQuiesce(node.SelfId, point.Term, point.LastIndex))
            return;
        _period = new Period(point, NodeId.None);
        liveness.QuiesceLeader(point, [.. Followers], WakerOf(_period));
    }

    private bool IsActive(NodeId member) => node.TryGetProgress(member, out var progress) && progress.IsActive;

    /// <summary>Returns a thread-safe callback that wakes the replica, unless the period has ended.</summary>
    private Action<WakeCause> WakerOf(Period period) =>
        cause =>
            pump.Post(() =>
            {
                if (!ReferenceEquals(_period, period))
                    return;
                if (cause == WakeCause.LeaderLost)
                {
                    _period = null;
                    leaderLost(period.Leader);
                }
                else
                {
                    node.Wake();
                }
            });

    /// <param name="Point">The state that the replicas agreed on.</param>
    /// <param name="Leader">None if this replica leads.</param>
    private sealed record Period(QuiescePoint Point, NodeId Leader);
}
