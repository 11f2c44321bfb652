using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Coordination.Metadata;

/// <summary>Predicts a partition's election from its replicas' logs, by <see cref="ElectionQuorum"/>.</summary>
public static class ElectionForecast
{
    /// <summary>True when one of the replicas can win an ordinary election.</summary>
    /// <param name="logs">The replicas and witnesses that respond. A voter that is not among them does not vote.</param>
    /// <param name="reportedConfiguration">The index of the newest configuration that the metadata has.</param>
    public static bool Elects(IReadOnlyCollection<ReplicaLog> logs, LogIndex reportedConfiguration) =>
        logs.Any(candidate => CanWin(candidate, logs, reportedConfiguration));

    private static bool CanWin(ReplicaLog candidate, IReadOnlyCollection<ReplicaLog> logs, LogIndex reportedConfiguration)
    {
        if (!Votes(candidate) || candidate.IsRefilling || candidate.HasMissedConfiguration || candidate.Replica.IsWitness) return false;
        var configuration = new RaftConfiguration { Voters = [.. candidate.Voters.Select(MemberOf)], OutgoingVoters = [.. candidate.OutgoingVoters.Select(MemberOf)] };
        return configuration.IsVoter(MemberOf(candidate.Replica))
            && ElectionQuorum.Evaluate(configuration, voter => StateOf(logs.FirstOrDefault(log => MemberOf(log.Replica) == voter))) != QuorumResult.None;

        VoterState StateOf(ReplicaLog? voter)
        {
            if (voter is null || !Votes(voter) || (voter.HasMissedConfiguration && candidate.LastIndex < reportedConfiguration)) return VoterState.Unavailable;
            var isAhead = voter.LastTerm > candidate.LastTerm || (voter.LastTerm == candidate.LastTerm && voter.LastIndex > candidate.LastIndex);
            if (voter.IsRefilling) return isAhead ? VoterState.RefillingAhead : VoterState.Refilling;

            // A witness votes for a candidate that lacks its entries, but as a suspect (ADR 0012).
            if (isAhead) return voter.Replica.IsWitness ? VoterState.Suspect : VoterState.Unavailable;
            if (voter.HasMissedConfiguration) return VoterState.Outdated;
            return voter.IsSuspect ? VoterState.Suspect : VoterState.Clean;
        }
    }

    private static bool Votes(ReplicaLog log) => !log.IsDamaged && !log.IsClosed;

    private static Member MemberOf(ReplicaIdentity replica) => new(replica.Node, replica.NodeUuid);
}
