using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>
/// The rules for campaigning, voting and winning an election (Raft §5.2, §5.4.1; thesis §4.2.3, §9.6).
/// </summary>
internal sealed class ElectionRules(ReplicaState state)
{
    private readonly VoteTally _tally = new();

    /// <summary>True if the leader requested the current campaign with TimeoutNow.</summary>
    private bool _isTransfer;

    /// <summary>
    /// True if this replica may become a candidate. It must be a voter (or a former voter whose removal is not known to
    /// be committed), have a usable log and not be installing a snapshot. A witness stores no records, so it cannot
    /// lead.
    /// </summary>
    public bool MayCampaign =>
        state.Role != RaftRole.Leader
        && !state.IsWitness
        && state.Willingness != Willingness.Unwilling
        && state.Installing is null
        && state.IsEligibleCandidate
        && state.Membership.IsEligibleCandidate(state.Self);

    private bool HasFloor => state.ElectionFloor is not null;

    private VoterState OwnState =>
        state.IsRefilling ? (HasFloor ? VoterState.RefillingWithFloor : VoterState.Refilling)
        : state.IsSuspect ? VoterState.Suspect
        : VoterState.Clean;

    public void Tick()
    {
        if (state.Role == RaftRole.Leader || state.Now < state.ElectionDeadline)
            return;
        if (MayCampaign)
            Campaign();
        else
            state.RestartElectionTimer(newTimeout: true);
    }

    public void Campaign()
    {
        if (!MayCampaign)
            return;
        _isTransfer = false;
        if (state.Options.PreVote)
            StartPreVote();
        else
            StartVote();
    }

    /// <summary>
    /// Campaigns immediately, skipping the pre-vote and overriding the voters' leader stickiness (thesis §3.10).
    /// </summary>
    public void OnTimeoutNow(in RaftMessage message)
    {
        if (message.From != state.Leader.Node || message.FromReplica != state.Leader.ReplicaUuid)
            return;
        if (!MayCampaign || state.Willingness != Willingness.Willing)
        {
            Decline(message);
            return;
        }

        _isTransfer = true;
        StartVote();
    }

    /// <summary>
    /// Declines a leadership transfer, so that the leader resumes accepting proposals without waiting for the transfer
    /// to time out.
    /// </summary>
    private void Decline(in RaftMessage message) =>
        state.Send(
            state.Reply(message, RaftMessageKind.AppendEntriesResponse) with
            {
                IsFollowerRequest = true,
                MatchIndex = state.ValidatedIndex,
                AckableIndex = LogIndex.Min(state.Log.AckableIndex, state.ValidatedIndex),
                LastIndex = state.Log.LastIndex,
                Sequence = message.Sequence,
                Suspect = state.IsSuspect,
                SuspectNonce = state.SuspectNonce,
            }
        );

    public void OnPreVoteRequest(in RaftMessage message)
    {
        // A higher term in the request is not adopted: a pre-vote changes nothing (thesis §9.6).
        var granted = message.CampaignTerm > state.Term && !state.IsInLeaderLease && MayLead(message);
        Respond(message, RaftMessageKind.PreVoteResponse, granted);
    }

    /// <summary>The receiver of RequestVote (Raft figure 2).</summary>
    public void OnRequestVote(in RaftMessage message)
    {
        // Rule 2: the vote is free, or already belongs to this candidate.
        var candidate = new Member(message.From, message.FromReplica);
        var free = state.Vote.IsNone
            ? state.Leader.Node.IsNone
            : state.Vote == candidate.Node && state.VoteReplica == candidate.ReplicaUuid;

        // Rule 1, and the comparison of the logs in rule 2. Membership is not checked: this replica may not have seen
        // the configuration that makes the candidate a voter (trap 15).
        var granted = message.Term == state.Term && free && MayLead(message);
        if (granted)
            state.GrantVote(candidate);
        Respond(message, RaftMessageKind.VoteResponse, granted);
    }

    public void OnVote(in RaftMessage message, Member voter)
    {
        var expected = message.Kind == RaftMessageKind.PreVoteResponse ? RaftRole.PreCandidate : RaftRole.Candidate;
        var campaign = expected == RaftRole.PreCandidate ? state.Term.Next() : state.Term;
        if (state.Role != expected || message.CampaignTerm != campaign)
            return;
        _tally.Record(voter, StateOf(message));
        Decide();
    }

    /// <summary>Counts the candidate's vote for itself once that vote is durable (trap 1).</summary>
    public void OnHardStateDurable()
    {
        if (state.Role != RaftRole.Candidate || !state.IsTermDurable || state.Durable.Vote != state.Self.Node)
            return;
        _tally.Record(state.Self, OwnState);
        Decide();
    }

    private void StartPreVote()
    {
        state.BecomePreCandidate();
        _tally.Clear();
        _tally.Record(state.Self, OwnState);
        RequestVotes(RaftMessageKind.PreVoteRequest, state.Term.Next());
        Decide();
    }

    private void StartVote()
    {
        state.BecomeCandidate();
        _tally.Clear();
        RequestVotes(RaftMessageKind.VoteRequest, state.Term);
    }

    private void Decide()
    {
        if (_tally.IsLost(state.Membership.Current))
        {
            state.BecomeFollower(state.Term, new Member(NodeId.None, Guid.Empty));
            return;
        }

        var result = _tally.Evaluate(state.Membership.Current);
        if (result == QuorumResult.None)
            return;
        if (state.Role == RaftRole.PreCandidate)
        {
            StartVote();
        }
        else if (state.IsTermDurable && state.Durable.Vote == state.Self.Node)
        {
            state.BecomeLeader();
            state.ElectedBySuspects = result == QuorumResult.BestRemaining;
        }
    }

    private void RequestVotes(RaftMessageKind kind, Term campaign)
    {
        foreach (var member in state.Membership.Current.AllMembers())
        {
            if (member == state.Self || !state.Membership.IsVoter(member))
                continue;
            state.Send(
                state.To(member, kind) with
                {
                    CampaignTerm = campaign,
                    LastIndex = state.Log.LastIndex,
                    LastTerm = state.Log.LastTerm,
                    IsLeadershipTransfer = _isTransfer,
                    Suspect = state.IsSuspect,
                }
            );
        }
    }

    /// <summary>
    /// True if the candidate's log qualifies for this replica's vote. A witness cannot supply entries that the
    /// candidate lacks, so a witness that is ahead of the candidate still votes, but as a suspect. Such a vote counts
    /// only in a unanimous election, which shows that no full replica has those entries. A refilling replica without an
    /// election floor may be unable to win even if its log is more up to date. Such a replica therefore votes without
    /// comparing the logs, and the candidate compares them.
    /// </summary>
    private bool MayLead(in RaftMessage request) =>
        state.Supports(new LogPosition(request.LastTerm, request.LastIndex))
        && (state.IsWitness || (state.IsRefilling && !HasFloor) || IsUpToDate(request));

    private VoterState StateOf(in RaftMessage response)
    {
        var isAhead = !state.LastPosition.Reaches(new LogPosition(response.LastTerm, response.LastIndex));
        return response.Vote switch
        {
            VoteResult.Rejected => VoterState.Unavailable,
            VoteResult.Granted => VoterState.Clean,
            VoteResult.GrantedByRefillingWithFloor => VoterState.RefillingWithFloor,
            VoteResult.GrantedByRefilling => isAhead ? VoterState.RefillingAhead : VoterState.Refilling,
            _ when isAhead => VoterState.WitnessAhead,
            VoteResult.GrantedBySuspect => VoterState.Suspect,
            _ => VoterState.Outdated,
        };
    }

    /// <summary>True if the candidate's log is at least as up to date as the local log (Raft §5.4.1).</summary>
    private bool IsUpToDate(in RaftMessage request) =>
        request.LastTerm > state.Log.LastTerm
        || (request.LastTerm == state.Log.LastTerm && request.LastIndex >= state.Log.LastIndex);

    private VoteResult GrantFor(in RaftMessage request)
    {
        if (state.IsRefilling)
            return HasFloor ? VoteResult.GrantedByRefillingWithFloor : VoteResult.GrantedByRefilling;
        if (state.IsSuspect)
            return HasFloor || !state.HasMissedConfiguration
                ? VoteResult.GrantedBySuspect
                : VoteResult.GrantedUnchecked;
        return IsUpToDate(request) ? VoteResult.Granted : VoteResult.GrantedUnchecked;
    }

    private void Respond(in RaftMessage request, RaftMessageKind kind, bool granted) =>
        state.Send(
            state.Reply(request, kind) with
            {
                CampaignTerm = request.CampaignTerm,
                Vote = granted ? GrantFor(request) : VoteResult.Rejected,
                LastIndex = state.Log.LastIndex,
                LastTerm = state.Log.LastTerm,
            }
        );
}
