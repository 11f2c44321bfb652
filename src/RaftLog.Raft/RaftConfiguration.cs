namespace RaftLog.Raft;

/// <summary>
/// The voters and learners of a group (Raft §6). During a joint phase <see cref="OutgoingVoters"/> is not empty, and
/// elections and commits need a majority of both sets. Immutable.
/// </summary>
public sealed partial record RaftConfiguration
{
    /// <summary>The voters, or the incoming ones during a joint phase.</summary>
    public required IReadOnlyList<Member> Voters { get; init; }

    /// <summary>The voters being replaced; empty outside a joint phase.</summary>
    public IReadOnlyList<Member> OutgoingVoters { get; init; } = [];

    /// <summary>Replicas that receive the log but do not count toward any quorum.</summary>
    public IReadOnlyList<Member> Learners { get; init; } = [];

    /// <summary>
    /// The number of non-witness voters. During a joint phase this is the smaller of the two sets' counts, because a
    /// commit needs a majority of each set.
    /// </summary>
    public int SmallestVoterSet =>
        IsJoint ? Math.Min(CountCopies(Voters), CountCopies(OutgoingVoters)) : CountCopies(Voters);

    /// <summary>
    /// True for a joint configuration (C_old,new), in which both the old and the new voters are active.
    /// </summary>
    public bool IsJoint => OutgoingVoters.Count > 0;

    private static int CountCopies(IReadOnlyList<Member> voters)
    {
        var count = 0;
        for (var i = 0; i < voters.Count; i++)
        {
            if (!voters[i].IsWitness)
                count++;
        }

        return count;
    }
}
