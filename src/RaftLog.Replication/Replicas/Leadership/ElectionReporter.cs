using Microsoft.Extensions.Logging;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Replicas.Leadership;

/// <summary>Logs role and leader changes and reports them to metrics. Used only on the pump.</summary>
internal sealed class ElectionReporter(
    RaftGroupId id,
    bool acksFromMemory,
    IReplicationObserver? observer,
    ILogger logger
)
{
    private RaftRole _role;
    private NodeId _leader = NodeId.None;

    internal void RoleChanged(RaftNode node, ReplicatedLog log)
    {
        if (observer is not null)
        {
            var isWon = node.Role == RaftRole.Leader && _role != RaftRole.Leader;
            if (isWon || (_role == RaftRole.Candidate && node.Role != RaftRole.Candidate))
                observer.ElectionEnded(id, isWon);
            if (node.LeaderId != _leader && !node.LeaderId.IsNone)
                observer.LeaderChanged(id, node.LeaderId, node.Term);
        }

        _role = node.Role;
        if (!node.LeaderId.IsNone)
            _leader = node.LeaderId;
        Log.RoleChanged(logger, log.Name, node.Role, node.Term, node.LeaderId);
        if (!node.IsLeader || !node.ElectedBySuspects)
            return;
        if (acksFromMemory)
            Log.MayHaveLostAcknowledged(logger, log.Name, log.Store.EndOffset);
        else
            Log.MayHaveLostWithEnd(logger, log.Name, log.Store.EndOffset);
    }
}
