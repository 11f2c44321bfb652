using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Replicas.Leadership;

/// <summary>
/// Starts elections before the election timeout when the group is known to be leaderless: it is new, or the leader's
/// broker is down. Used only on the pump unless noted.
/// </summary>
internal sealed class EarlyCampaigns(
    RaftGroupId id,
    RaftNode node,
    ReplicaPump pump,
    ReplicaSettings settings,
    FirstElectionQueue queue
)
{
    private int _firstElectionTicks = -1;
    private int _firstElectionBackoff = 1;
    private bool _isQueued;
    private volatile bool _isFirstElectionOver;

    /// <summary>
    /// True while a new replica waits in the <see cref="FirstElectionQueue"/>, and gets no ticks. An election that
    /// another replica starts ends the wait.
    /// </summary>
    internal bool AwaitsAdmission => _isQueued && node.Term == Term.Zero;

    /// <summary>True once the group has committed an entry or the replica has stopped. Thread-safe.</summary>
    internal bool IsFirstElectionOver => _isFirstElectionOver;

    /// <summary>Campaigns for a sole voter, and for the first replica of a new group once it is admitted.</summary>
    internal void Started(bool isInitialCandidate)
    {
        if (isInitialCandidate)
            _firstElectionTicks = 0;
        var isLoneVoter = node.IsLoneVoter();
        var isNewPartition = node.Term == Term.Zero && id != RaftGroupId.ClusterMetadata;
        _isQueued = isNewPartition && !isLoneVoter && !queue.TryEnter(this);
        if (isLoneVoter || (isInitialCandidate && !_isQueued))
            node.Campaign();
    }

    /// <summary>Ends the wait in the <see cref="FirstElectionQueue"/>. Thread-safe.</summary>
    internal void Admit() =>
        pump.Post(() =>
        {
            if (AwaitsAdmission && _firstElectionTicks >= 0)
                node.Campaign();
            _isQueued = false;
        });

    internal void EndFirstElection() => _isFirstElectionOver = true;

    /// <summary>
    /// Retries a new group's first campaign, because vote requests are dropped until the other brokers open their
    /// replicas. Retries back off, and stop once there is a leader or a term above 1.
    /// </summary>
    internal void Ticked()
    {
        if (_firstElectionTicks < 0)
            return;
        if (node.IsLeader || !node.LeaderId.IsNone || node.Term > new Term(1))
        {
            _firstElectionTicks = -1;
            return;
        }

        if (_firstElectionTicks++ < _firstElectionBackoff)
            return;
        (_firstElectionTicks, _firstElectionBackoff) = (
            0,
            Math.Min(_firstElectionBackoff * 2, settings.Raft.ElectionTimeoutTicks)
        );
        if (node.Role != RaftRole.Candidate)
            node.Campaign();
    }

    /// <summary>Schedules an early campaign if the lost broker led this group.</summary>
    internal void BrokerLost(NodeId broker)
    {
        if (!node.IsLeader && node.LeaderId == broker && !node.IsQuiesced)
            LeaderLost(broker);
    }

    /// <summary>Schedules this replica's campaign after the loss of the leader's broker.</summary>
    internal void LeaderLost(NodeId broker) => node.Wake(leaderLost: true, DelayTicks(broker));

    /// <summary>
    /// Returns the campaign delay in ticks. A group's surviving replicas take turns to avoid split votes, and groups
    /// are staggered to avoid a thundering herd.
    /// </summary>
    private int DelayTicks(NodeId lost)
    {
        var hash = id.Partition * 0x9E3779B1u ^ (uint)id.TopicId.ToByteArray()[15] * 0x85EBCA6Bu;
        hash = (hash ^ (hash >> 15)) * 0x2C1B3C6Du;
        hash ^= hash >> 12;
        var (rank, survivors) = (0, 0);
        foreach (var voter in node.Configuration.Voters)
        {
            if (voter.Node == lost || voter.IsWitness)
                continue;
            if (voter.Node == node.SelfId)
                rank = survivors;
            survivors++;
        }

        var turn = survivors == 0 ? 0 : (int)((rank + hash) % (uint)survivors);
        var start = (int)((hash >> 16) % (uint)settings.CampaignSpreadTicks);
        return start + (turn * settings.CampaignTurnTicks);
    }
}
