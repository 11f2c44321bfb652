namespace RaftLog.Raft;

/// <summary>
/// Decides whether a candidate wins an election, given the state of each voter. Elections use this class to count
/// votes. Leadership transfers, membership changes and unclean elections use it to predict the result of an election.
/// ADR 0028 has the safety argument.
/// </summary>
public static class ElectionQuorum
{
    /// <summary>
    /// Evaluates a configuration. During a joint phase both voter sets must elect the candidate (Raft §6).
    /// </summary>
    /// <param name="configuration">The candidate's current configuration.</param>
    /// <param name="stateOf">The state of each voter, the candidate included.</param>
    public static QuorumResult Evaluate(RaftConfiguration configuration, Func<Member, VoterState> stateOf)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        ArgumentNullException.ThrowIfNull(stateOf);
        var incoming = Count(configuration.Voters, stateOf);
        var outgoing = configuration.IsJoint ? Count(configuration.OutgoingVoters, stateOf) : incoming;
        if (incoming.IsComplete && outgoing.IsComplete)
            return QuorumResult.Complete;
        if (!incoming.IsUnanimous || !outgoing.IsUnanimous)
            return QuorumResult.None;
        if (incoming.Refilling + outgoing.Refilling == 0)
            return QuorumResult.BestRemaining;
        return incoming.CanSpareRefilling && outgoing.CanSpareRefilling
            ? QuorumResult.BestRemaining
            : QuorumResult.None;
    }

    private static Votes Count(IReadOnlyList<Member> voters, Func<Member, VoterState> stateOf)
    {
        var votes = new Votes { Voters = voters.Count };
        foreach (var voter in voters)
        {
            var state = stateOf(voter);
            if (state != VoterState.Unavailable)
                votes.Granted++;
            if (state == VoterState.Clean)
                votes.Clean++;
            if (state is VoterState.Suspect or VoterState.RefillingWithFloor && !voter.IsWitness)
                votes.CheckingCopies++;
            if (state is VoterState.Refilling or VoterState.RefillingAhead or VoterState.RefillingWithFloor)
                votes.Refilling++;
            if (state == (voter.IsWitness ? VoterState.WitnessAhead : VoterState.RefillingAhead))
                votes.IsAnyAhead = true;
        }

        return votes;
    }

    /// <summary>The votes of one voter set.</summary>
    private struct Votes
    {
        public int Voters;
        public int Granted;
        public int Clean;
        public int CheckingCopies;
        public int Refilling;
        public bool IsAnyAhead;

        public readonly bool IsUnanimous => Granted == Voters;

        /// <summary>
        /// True if the votes elect a leader that has every committed entry. This needs a majority of clean voters
        /// (voters that have lost no entries). In a unanimous vote, half of an even-sized voter set is enough, because
        /// that half overlaps every majority that committed an entry.
        /// </summary>
        public readonly bool IsComplete =>
            Clean >= Quorum.MajorityOf(Voters) || (IsUnanimous && OverlapsEveryMajority(Clean));

        /// <summary>
        /// True if an election is safe although some voters are refilling. Every possible majority must include a voter
        /// that checked the candidate's log, and no voter may know of entries that the candidate lacks. Otherwise a
        /// majority that lost a membership change could elect a candidate with an obsolete configuration.
        /// </summary>
        public readonly bool CanSpareRefilling => !IsAnyAhead && OverlapsEveryMajority(Clean + CheckingCopies);

        private readonly bool OverlapsEveryMajority(int count) => count + Quorum.MajorityOf(Voters) > Voters;
    }
}
