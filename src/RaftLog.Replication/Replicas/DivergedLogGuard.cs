using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Protects a replica's log from the leader of an unclean election that happened without this replica (ADR 0013). That
/// leader would overwrite entries that may exist nowhere else. The log is kept until the metadata update arrives and
/// determines what happens to the log. Used only on the pump.
/// </summary>
internal sealed class DivergedLogGuard(ReplicatedLog log, ILogger logger)
{
    private bool _isLogged;

    /// <inheritdoc cref="StateMachineReplicaSettings.TrustsLeader"/>
    internal Func<NodeId, bool>? TrustsLeader { get; set; }

    /// <summary>True if the replica must drop the message.</summary>
    internal bool Rejects(in RaftMessage message, LogIndex lastIndex) =>
        IsDivergedFrom(message.Term, lastIndex)
        || (TrustsLeader is { } trusts && message.IsFromLeader() && !trusts(message.From));

    /// <summary>
    /// True if messages with this term must be ignored. A witness or an empty log has nothing to protect.
    /// </summary>
    private bool IsDivergedFrom(Term sender, LogIndex lastIndex)
    {
        if (!sender.IsInOtherHistoryThan(log.Term) || log.IsWitness || lastIndex == LogIndex.Zero)
            return false;
        if (!_isLogged)
            Log.LeftBehind(logger, log.Name, sender, log.Term);
        return _isLogged = true;
    }
}
