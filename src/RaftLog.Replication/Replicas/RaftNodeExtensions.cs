using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Replicas;

/// <summary>Queries on the Raft core and its messages.</summary>
internal static class RaftNodeExtensions
{
    internal static Member Self(this RaftNode node) => new(node.SelfId, node.ReplicaUuid);

    /// <summary>True if this replica is the only member of its group.</summary>
    internal static bool IsLoneVoter(this RaftNode node)
    {
        var configuration = node.Configuration;
        return !configuration.IsJoint
            && configuration.Voters.Count == 1
            && configuration.Learners.Count == 0
            && configuration.Voters[0] == node.Self();
    }

    /// <summary>True for the kinds of message that only a leader sends.</summary>
    internal static bool IsFromLeader(this in RaftMessage message) =>
        message.Kind is RaftMessageKind.AppendEntries or RaftMessageKind.Heartbeat or RaftMessageKind.InstallSnapshot;

    /// <summary>Releases the references that a received message owns.</summary>
    internal static void Release(this in RaftMessage message, LogEntry[] entries)
    {
        foreach (var entry in entries)
            entry.Payload?.Release();
        message.Chunk?.Release();
    }

    /// <summary>True if there is another voter, whose log may hold more entries than the local log.</summary>
    internal static bool HasOthersThan(this RaftConfiguration configuration, NodeId self) =>
        configuration.Voters.Any(v => v.Node != self) || configuration.OutgoingVoters.Any(v => v.Node != self);
}
