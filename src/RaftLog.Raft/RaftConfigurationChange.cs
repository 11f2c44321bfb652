using RaftLog.Primitives;

namespace RaftLog.Raft;

/// <summary>
/// A membership change. Removals apply first, so a voter is demoted by removing it and adding it as a learner. A change
/// of voters goes through a joint phase, which ends automatically.
/// </summary>
public sealed record RaftConfigurationChange
{
    /// <summary>The voters or learners to remove.</summary>
    public IReadOnlyList<NodeId> Remove { get; init; } = [];

    /// <summary>Members that become learners.</summary>
    public IReadOnlyList<Member> AddLearners { get; init; } = [];

    /// <summary>Members that become voters; a learner named here is promoted.</summary>
    public IReadOnlyList<Member> AddVoters { get; init; } = [];

    /// <summary>
    /// Returns the final, non-joint configuration after applying this change to <paramref name="current"/>, or null if
    /// the change is invalid.
    /// </summary>
    /// <remarks>
    /// A change is invalid if it leaves no non-witness voter, removes a non-member, adds a node in a role it already
    /// has, or gives a node two replica UUIDs. A replica that lost its disk must be removed first and added with its
    /// new UUID in a later change, so that an acknowledgement is never credited to a different replica within one
    /// phase.
    /// </remarks>
    public RaftConfiguration? TargetFrom(RaftConfiguration current)
    {
        ArgumentNullException.ThrowIfNull(current);
        if (current.IsJoint || (Remove.Count == 0 && AddLearners.Count == 0 && AddVoters.Count == 0))
            return null;
        var voters = new List<Member>(current.Voters);
        var learners = new List<Member>(current.Learners);
        foreach (var node in Remove)
        {
            if (
                voters.RemoveAll(member => member.Node == node) + learners.RemoveAll(member => member.Node == node)
                == 0
            )
                return null;
        }

        foreach (var member in AddLearners)
        {
            if (RaftConfiguration.Find(voters, member.Node) is not null)
                return null;
            if (RaftConfiguration.Find(learners, member.Node) is not null)
                return null;
            learners.Add(member);
        }

        foreach (var member in AddVoters)
        {
            if (RaftConfiguration.Find(voters, member.Node) is not null)
                return null;
            if (RaftConfiguration.Find(learners, member.Node) is { } learner)
            {
                if (learner != member)
                    return null;
                learners.Remove(learner);
            }

            voters.Add(member);
        }

        if (
            voters.TrueForAll(static voter => voter.IsWitness)
            || voters.Count + learners.Count > RaftConfiguration.MembersMax
        )
            return null;
        var target = RaftConfiguration.Create(voters, learners: learners);
        return KeepsIdentities(current, target) ? target : null;
    }

    /// <summary>
    /// True when the change is legal, and the voters that it leads to can elect a leader and commit. A leader accepts a
    /// change without this check. If the new voters then have no quorum, the leader steps down and the change can be
    /// neither completed nor cancelled.
    /// </summary>
    /// <param name="current">The active configuration.</param>
    /// <param name="isHealthy">See <see cref="PeerProgress.IsHealthy"/>.</param>
    public bool KeepsQuorum(RaftConfiguration current, Func<Member, bool> isHealthy) =>
        TargetFrom(current) is { } target
        && (
            target.HasSameVoters(current)
            || ElectionQuorum.Evaluate(target, voter => isHealthy(voter) ? VoterState.Clean : VoterState.Unavailable)
                == QuorumResult.Complete
        );

    private static bool KeepsIdentities(RaftConfiguration current, RaftConfiguration target)
    {
        foreach (var member in target.AllMembers())
        {
            if (current.Find(member.Node) is { } before && before != member)
                return false;
        }

        return true;
    }
}
