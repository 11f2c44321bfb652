using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Replicas;

/// <summary>Membership queries on the Raft core.</summary>
internal static class RaftNodeExtensions
{
    /// <summary>True if this replica is the only member of its group.</summary>
    internal static bool IsLoneVoter(this RaftNode node)
    {
        var configuration = node.Configuration;
        return !configuration.IsJoint
            && configuration.Voters.Count == 1
            && configuration.Learners.Count == 0
            && configuration.Voters[0] == new Member(node.SelfId, node.ReplicaUuid);
    }

    /// <summary>True if there is another voter, whose log may hold more entries than the local log.</summary>
    internal static bool HasOthersThan(this RaftConfiguration configuration, NodeId self) =>
        configuration.Voters.Any(v => v.Node != self) || configuration.OutgoingVoters.Any(v => v.Node != self);
}
