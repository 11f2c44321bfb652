using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Protects a replica's log from the leader of an unclean election that happened without this replica (ADR 0013). That
/// leader would overwrite entries that may exist nowhere else. The log is kept until the metadata update arrives and
/// determines what happens to the log. Used only on the pump.
/// </summary>
internal sealed class DivergedLogGuard(RaftReplica replica, ILogger logger)
{
    private bool _isLogged;

    /// <inheritdoc cref="StateMachineReplicaSettings.TrustsLeader"/>
    internal Func<NodeId, bool>? TrustsLeader { get; set; }

    /// <summary>True if the replica must drop the message.</summary>
    internal bool Rejects(in RaftMessage message) =>
        IsDivergedFrom(message.Term)
        || (
            TrustsLeader is { } trusts
            && message.Kind
                is RaftMessageKind.AppendEntries
                    or RaftMessageKind.Heartbeat
                    or RaftMessageKind.InstallSnapshot
            && !trusts(message.From)
        );

    /// <summary>
    /// True if messages with this term must be ignored. A witness or an empty log has nothing to protect.
    /// </summary>
    private bool IsDivergedFrom(Term sender)
    {
        var node = replica.Node;
        if (!sender.IsInOtherHistoryThan(node.Term) || replica.IsWitness || node.LastIndex == LogIndex.Zero)
            return false;
        if (!_isLogged)
            Log.LeftBehind(logger, replica.Name, sender, node.Term);
        return _isLogged = true;
    }
}
