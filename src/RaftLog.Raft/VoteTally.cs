namespace RaftLog.Raft;

/// <summary>
/// The votes of one election round, counted under the active configuration. Only each replica's first response counts.
/// </summary>
internal sealed class VoteTally
{
    private readonly List<(Member Voter, VoterState State)> _votes = [];

    public void Clear() => _votes.Clear();

    /// <param name="voter">The replica that responded.</param>
    /// <param name="state"><see cref="VoterState.Unavailable"/> for a rejection.</param>
    public void Record(Member voter, VoterState state)
    {
        if (Find(voter) is null)
            _votes.Add((voter, state));
    }

    public QuorumResult Evaluate(RaftConfiguration configuration) =>
        ElectionQuorum.Evaluate(configuration, voter => Find(voter) ?? VoterState.Unavailable);

    /// <summary>True when so many voters rejected the candidate that the missing responses cannot elect it.</summary>
    public bool IsLost(RaftConfiguration configuration) =>
        ElectionQuorum.Evaluate(configuration, voter => Find(voter) ?? VoterState.Clean) == QuorumResult.None;

    private VoterState? Find(Member voter)
    {
        foreach (var (known, state) in _votes)
        {
            if (known == voter)
                return state;
        }

        return null;
    }
}
