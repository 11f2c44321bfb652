using Microsoft.Extensions.Logging;
using RaftLog.Primitives;

namespace RaftLog.Replication.Replicas;

/// <summary>
/// Protects a replica's log from the leader of an unclean election that happened without this replica (ADR 0013). That
/// leader would overwrite entries that may exist nowhere else. The log is kept until the metadata update arrives and
/// determines what happens to the log. Used only on the pump.
/// </summary>
internal sealed class DivergedLogGuard(RaftReplica replica, ILogger logger)
{
    private bool _isLogged;

    /// <summary>
    /// True if messages with this term must be ignored. A witness or an empty log has nothing to protect.
    /// </summary>
    internal bool IsDivergedFrom(Term sender)
    {
        var node = replica.Node;
        if (!sender.IsInOtherHistoryThan(node.Term) || replica.IsWitness || node.LastIndex == LogIndex.Zero)
            return false;
        if (!_isLogged)
            Log.LeftBehind(logger, replica.Name, sender, node.Term);
        return _isLogged = true;
    }
}
