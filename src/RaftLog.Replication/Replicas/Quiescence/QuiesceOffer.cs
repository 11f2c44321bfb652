using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Replicas.Quiescence;

/// <summary>
/// Decides when a leader offers to quiesce, and when enough followers have agreed. It only takes values and returns
/// decisions. Not thread-safe.
/// </summary>
internal sealed class QuiesceOffer(ReplicaSettings settings)
{
    private readonly List<NodeId> _agreed = [];
    private int _idleTicks;
    private int _ticksSinceHeartbeat;

    /// <summary>The open offer, or null.</summary>
    internal QuiescePoint? Point { get; private set; }

    internal void TickBegan() => _ticksSinceHeartbeat++;

    /// <summary>Cancels the offer, because the heartbeat's responses would wake the leader again.</summary>
    internal void HeartbeatSent() => (_ticksSinceHeartbeat, Point) = (0, null);

    internal void Cancel() => Point = null;

    /// <summary>Restarts the idle time.</summary>
    internal void Woke() => _idleTicks = 0;

    /// <summary>
    /// Returns true if the leader should send an offer now. An offer goes out midway between heartbeats: after the last
    /// heartbeat's responses, which would wake the leader, and before the next heartbeat, which would wake the
    /// followers.
    /// </summary>
    /// <param name="idleAt">The state of an idle leader; null if the replica is busy or does not lead.</param>
    /// <param name="isCrowded">True if the broker has so many awake groups that idle groups should not wait.</param>
    internal bool TickEnded(QuiescePoint? idleAt, bool isCrowded)
    {
        if (idleAt is null)
        {
            (_idleTicks, Point) = (0, null);
            return false;
        }

        var isDue = ++_idleTicks >= settings.QuiesceAfterTicks || (settings.MayQuiesce && isCrowded);
        if (!isDue || _ticksSinceHeartbeat != settings.Raft.HeartbeatTicks / 2)
            return false;
        Point = idleAt;
        _agreed.Clear();
        return true;
    }

    /// <summary>
    /// Counts a follower's agreement, and returns true once all members on live brokers have agreed. Those members must
    /// form a quorum, so that enough replicas notice a leader failure. The core must also see them as active; otherwise
    /// a member whose broker just returned would stay out of the ISR until the group wakes.
    /// </summary>
    internal bool Agreed(
        NodeId from,
        RaftConfiguration members,
        Func<NodeId, bool> isAlive,
        Func<NodeId, bool> isActive
    )
    {
        if (!_agreed.Contains(from))
            _agreed.Add(from);
        var voters = 0;
        foreach (var member in members.AllMembers())
        {
            var hasAgreed = member.Node == settings.Raft.SelfId || _agreed.Contains(member.Node);
            if (hasAgreed ? !isActive(member.Node) : isAlive(member.Node))
                return false;
            if (hasAgreed && members.IsVoter(member))
                voters++;
        }

        return voters > members.Voters.Count / 2;
    }
}
