using RaftLog.Raft;
using RaftLog.Replication;

namespace RaftLog.Server.Cluster;

/// <summary>The metadata group's Raft state, for DescribeQuorum.</summary>
internal interface IMetadataQuorum
{
    /// <summary>This broker's current view of the group.</summary>
    StateMachineReplicaStatus Status { get; }

    /// <summary>
    /// Returns each member's replication progress, after a quorum confirms this broker's leadership. Empty if this
    /// broker is not the leader.
    /// </summary>
    Task<IReadOnlyList<PeerProgress>> DescribeMembersAsync();
}
