using System.Collections.Immutable;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Combines a leader's view of its members with the liveness of their brokers. Used only on the pump.
/// </summary>
internal sealed class RaftMembers(RaftNode node, PeerLivenessMonitor liveness)
{
    private PeerProgress[] _progress = [];

    /// <summary>
    /// True if a majority of voters is alive. A quiesced leader whose followers die keeps its role until a request
    /// wakes it.
    /// </summary>
    internal bool HasLiveQuorum =>
        IsMajorityAlive(node.Configuration.Voters) && IsMajorityAlive(node.Configuration.OutgoingVoters);

    /// <summary>
    /// Returns the progress of all members, including the leader; empty on a non-leader. The span is valid until the
    /// next call.
    /// </summary>
    internal ReadOnlySpan<PeerProgress> CopyProgress()
    {
        var count = node.CopyProgress(_progress);
        if (count > _progress.Length)
        {
            _progress = new PeerProgress[count];
            node.CopyProgress(_progress);
        }

        return _progress.AsSpan(0, count);
    }

    /// <summary>
    /// True for an in-sync, non-witness voter. Also checks broker liveness, because the core's view is frozen while the
    /// group is quiesced.
    /// </summary>
    internal bool IsInSync(in PeerProgress peer) =>
        peer.IsVoter && !peer.IsWitness && peer.IsInSync && IsAlive(peer.Member);

    internal ImmutableArray<NodeId> ListInSync()
    {
        var inSync = ImmutableArray.CreateBuilder<NodeId>();
        foreach (ref readonly var peer in CopyProgress())
        {
            if (IsInSync(peer))
                inSync.Add(peer.Member.Node);
        }

        return inSync.ToImmutable();
    }

    /// <summary>
    /// Reports that a broker is down or has restarted. Wakes a quiesced group only if the broker is already back,
    /// because no later event would trigger a probe of that broker's replica.
    /// </summary>
    internal void BrokerLost(NodeId broker)
    {
        node.BrokerLost(broker);
        if (liveness.IsAlive(broker) && node.Configuration.Find(broker) is not null)
            node.Wake();
    }

    /// <summary>Marks the members on dead brokers as lost, so that a new leader does not wait for them.</summary>
    internal void LeadershipBegan()
    {
        foreach (var member in node.Configuration.AllMembers())
        {
            if (!IsAlive(member))
                node.BrokerLost(member.Node);
        }
    }

    private bool IsAlive(Member member) => member.Node == node.SelfId || liveness.IsAlive(member.Node);

    private bool IsMajorityAlive(IReadOnlyList<Member> voters) =>
        voters.Count == 0 || voters.Count(IsAlive) > voters.Count / 2;
}
