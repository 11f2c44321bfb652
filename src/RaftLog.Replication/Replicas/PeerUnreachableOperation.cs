using RaftLog.Primitives;

namespace RaftLog.Replication.Replicas;

/// <summary>Messages to a peer were dropped.</summary>
internal sealed class PeerUnreachableOperation(NodeId peer) : ReplicaOperation
{
    internal override void Execute(RaftReplica replica) => replica.Node.PeerUnreachable(peer);

    internal override void Abandon(RaftReplica replica) { }
}
