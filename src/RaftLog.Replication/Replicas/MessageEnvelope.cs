using RaftLog.Raft;

namespace RaftLog.Replication.Replicas;

/// <summary>Addresses the messages that replicas exchange outside the Raft core.</summary>
internal static class MessageEnvelope
{
    /// <summary>Returns a message in the sender's current term.</summary>
    internal static RaftMessage Of(RaftMessageKind kind, RaftNode sender, Member to) =>
        new()
        {
            Kind = kind,
            From = sender.SelfId,
            FromReplica = sender.ReplicaUuid,
            To = to.Node,
            ToReplica = to.ReplicaUuid,
            Term = sender.Term,
        };
}
