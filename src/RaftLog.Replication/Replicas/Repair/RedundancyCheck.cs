using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Replicas.Repair;

/// <summary>
/// Checks whether a group can do without one replica's log. Only current voters count: a learner may lag, and a former
/// member may have no data.
/// </summary>
internal static class RedundancyCheck
{
    /// <summary>True when another voter holds records.</summary>
    internal static bool HasOtherCopies(RaftConfiguration configuration, Member self) =>
        HasCopy(configuration.Voters, self) || HasCopy(configuration.OutgoingVoters, self);

    /// <summary>
    /// True if the other voters form a majority and at least one stores records, so they can elect a leader that
    /// refills this replica.
    /// </summary>
    /// <param name="configuration">The active configuration.</param>
    /// <param name="isAlive">Selects the brokers to count; null counts all.</param>
    internal static bool OthersFormMajority(
        RaftConfiguration configuration,
        Member self,
        Func<NodeId, bool>? isAlive = null
    ) =>
        HasOtherCopies(configuration, self)
        && OthersFormMajority(configuration.Voters, self, isAlive)
        && (!configuration.IsJoint || OthersFormMajority(configuration.OutgoingVoters, self, isAlive));

    private static bool HasCopy(IReadOnlyList<Member> voters, Member self)
    {
        for (var i = 0; i < voters.Count; i++)
        {
            if (voters[i] != self && !voters[i].IsWitness)
                return true;
        }

        return false;
    }

    private static bool OthersFormMajority(IReadOnlyList<Member> voters, Member self, Func<NodeId, bool>? isAlive)
    {
        var others = 0;
        for (var i = 0; i < voters.Count; i++)
        {
            if (voters[i] != self && isAlive?.Invoke(voters[i].Node) != false)
                others++;
        }

        return others > voters.Count / 2;
    }
}
