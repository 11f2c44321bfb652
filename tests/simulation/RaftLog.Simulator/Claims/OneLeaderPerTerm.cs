using RaftLog.Raft;

namespace RaftLog.Simulator.Claims;

/// <summary>In each term of a group at most one incarnation of one node leads (Raft §5.2).</summary>
internal sealed class OneLeaderPerTerm
{
    private readonly Dictionary<(RaftGroupId, Term), (int Node, int Incarnation)> _leaders = [];
    private readonly Dictionary<RaftGroupId, Term> _newest = [];

    /// <summary>The newest term of the group that has had a leader.</summary>
    internal Term Newest(RaftGroupId group) => _newest.GetValueOrDefault(group);

    internal void Elected(RaftGroupId group, Term term, Node node)
    {
        if (term > Newest(group))
            _newest[group] = term;
        if (_leaders.TryAdd((group, term), (node.Id, node.Incarnation)))
            return;
        throw new ViolationException(
            nameof(OneLeaderPerTerm),
            $"node {node.Id} leads {group} in term {term} after node {_leaders[(group, term)].Node}"
        );
    }
}

/// <summary>
/// Checks, from the messages sent, that a replica votes for one candidate per term even across crashes, and that a
/// leader has the votes of a majority of its configuration. A suspect replica may have forgotten its vote, so its
/// second vote counts only in a unanimous election. A restored disk may also forget a vote in a term that never had a
/// leader. A leader of an earlier term can clear the suspect flag, and the replica then votes again. The second vote
/// replaces the first, so a candidate that still relied on the first would not count as elected.
/// </summary>
internal sealed class OneGrantPerTerm
{
    private readonly Dictionary<(RaftGroupId, Member, Term), Member> _grants = [];
    private readonly HashSet<((RaftGroupId, Member, Term) Vote, Member Candidate)> _suspectGrants = [];
    private readonly HashSet<(RaftGroupId, Member, Term)> _forgotten = [];
    private readonly HashSet<(RaftGroupId, Term)> _termsWithLeader = [];

    internal void RolledBack(Node node) =>
        _forgotten.UnionWith(_grants.Keys.Where(key => key.Item2.Node == node.Member.Node));

    internal void Elected(RaftGroupId group, Node leader, RaftNode core)
    {
        _termsWithLeader.Add((group, core.Term));
        var configuration = core.Configuration;
        if (
            HasMajority(group, leader.Member, core, configuration.Voters)
            && HasMajority(group, leader.Member, core, configuration.OutgoingVoters)
        )
            return;
        throw new ViolationException(
            "LeadersAreElected",
            $"node {leader.Id} leads {group} in term {core.Term} without the votes of a majority of {configuration}"
        );
    }

    private bool HasMajority(RaftGroupId group, Member leader, RaftNode core, IReadOnlyList<Member> voters)
    {
        var (granted, clean) = (0, 0);
        foreach (var voter in voters)
        {
            var key = (group, voter, core.Term);
            var isSuspect = _suspectGrants.Contains((key, leader));
            var isGranted =
                isSuspect || voter == leader || (_grants.TryGetValue(key, out var candidate) && candidate == leader);
            if (isGranted)
                granted++;
            if (isGranted && !isSuspect)
                clean++;
        }

        var isUnanimous = granted == voters.Count;
        return core.ElectedBySuspects
            ? isUnanimous
            : 2 * clean > voters.Count || (isUnanimous && 2 * clean == voters.Count);
    }

    internal void Sent(RaftGroupId group, in RaftMessage message)
    {
        // A rejection with the urgent bit is a refilling voter's grant.
        if (
            message.Kind is not (RaftMessageKind.VoteRequest or RaftMessageKind.VoteResponse)
            || message.Vote == VoteResult.Rejected
        )
            return;
        var voter = new Member(message.From, message.FromReplica);
        var candidate = message.Kind == RaftMessageKind.VoteRequest ? voter : new Member(message.To, message.ToReplica);
        var key = (group, voter, message.CampaignTerm);
        var isSuspect = message.Vote != VoteResult.Granted;
        if (isSuspect)
            _suspectGrants.Add((key, candidate));
        if (!isSuspect && _forgotten.Remove(key) && !_termsWithLeader.Contains((group, message.CampaignTerm)))
            _grants.Remove(key);
        if (_grants.TryAdd(key, candidate) || _grants[key] == candidate || isSuspect)
            return;
        throw new ViolationException(
            nameof(OneGrantPerTerm),
            $"node {message.From} votes for {candidate} after {_grants[key]} in term {message.CampaignTerm}"
        );
    }
}
