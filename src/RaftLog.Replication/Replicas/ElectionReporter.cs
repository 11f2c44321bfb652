using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Replicas;

/// <summary>Logs role and leader changes and reports them to metrics. Used only on the pump.</summary>
internal sealed class ElectionReporter(RaftReplica replica, ReplicationServices services)
{
    private RaftRole _role;
    private NodeId _leader = NodeId.None;

    internal void RoleChanged()
    {
        var node = replica.Node;
        if (services.Observer is { } observer)
        {
            var isWon = node.Role == RaftRole.Leader && _role != RaftRole.Leader;
            if (isWon || (_role == RaftRole.Candidate && node.Role != RaftRole.Candidate))
                observer.ElectionEnded(replica.Id, isWon);
            if (node.LeaderId != _leader && !node.LeaderId.IsNone)
                observer.LeaderChanged(replica.Id, node.LeaderId, node.Term);
        }

        _role = node.Role;
        if (!node.LeaderId.IsNone)
            _leader = node.LeaderId;
        Log.RoleChanged(services.Logger, replica.Name, node.Role, node.Term, node.LeaderId);
        if (!node.IsLeader || !node.ElectedBySuspects)
            return;
        if (replica.Settings.AcksFromMemory)
            Log.MayHaveLostAcknowledged(services.Logger, replica.Name, replica.Store.EndOffset);
        else
            Log.MayHaveLostWithEnd(services.Logger, replica.Name, replica.Store.EndOffset);
    }
}
