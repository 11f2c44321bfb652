using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Coordination.Metadata;

/// <summary>
/// Predicts from the replicas' logs whether a partition can elect a leader, using the rules of
/// <see cref="ElectionQuorum"/>.
/// </summary>
public static class ElectionForecast
{
    /// <summary>True when one of the replicas can win an ordinary election.</summary>
    /// <param name="logs">
    /// The replicas and witnesses that respond. A voter that is not among them does not vote.
    /// </param>
    /// <param name="reported">The partition's state in the metadata, which gives the election floor.</param>
    public static bool CanElectLeader(IReadOnlyCollection<ReplicaLog> logs, ReportedState reported) =>
        logs.Any(candidate => CanWin(candidate, logs, FloorOf(reported)));

    /// <summary>See <see cref="RestoredState.ElectionFloor"/>.</summary>
    public static LogPosition FloorOf(ReportedState reported)
    {
        ArgumentNullException.ThrowIfNull(reported);
        return new LogPosition(reported.IsReported ? reported.LeaderEpoch : Term.Zero, reported.ConfigurationIndex);
    }

    private static bool CanWin(ReplicaLog candidate, IReadOnlyCollection<ReplicaLog> logs, LogPosition floor)
    {
        if (
            candidate.Replica.IsWitness
            || candidate.HasMissedConfiguration
            || StateOf(candidate) == VoterState.Unavailable
        )
            return false;
        if (candidate.IsRefilling && candidate.LastIndex == LogIndex.Zero)
            return false;
        var configuration = new RaftConfiguration
        {
            Voters = [.. candidate.Voters.Select(MemberOf)],
            OutgoingVoters = [.. candidate.OutgoingVoters.Select(MemberOf)],
        };
        return configuration.IsVoter(MemberOf(candidate.Replica))
            && ElectionQuorum.Evaluate(configuration, voter =>
                StateOf(logs.FirstOrDefault(log => MemberOf(log.Replica) == voter))
            ) != QuorumResult.None;

        VoterState StateOf(ReplicaLog? voter)
        {
            if (voter is null || !Votes(voter))
                return VoterState.Unavailable;
            var isAhead = !EndOf(candidate).Reaches(EndOf(voter));

            // The election floor does not apply to a witness. A witness also votes for a candidate that lacks entries
            // that the witness has recorded (ADR 0012).
            if (voter.Replica.IsWitness && voter.IsRefilling)
                return isAhead ? VoterState.RefillingAhead : VoterState.Refilling;
            if (isAhead)
                return voter.Replica.IsWitness ? VoterState.WitnessAhead : VoterState.Unavailable;
            if ((voter.IsRefilling || voter.HasMissedConfiguration) && !EndOf(candidate).Reaches(floor))
                return VoterState.Unavailable;
            return voter.IsRefilling ? VoterState.RefillingWithFloor
                : voter.IsSuspect ? VoterState.Suspect
                : VoterState.Clean;
        }
    }

    private static LogPosition EndOf(ReplicaLog log) => new(log.LastTerm, log.LastIndex);

    private static bool Votes(ReplicaLog log) => !log.IsCorrupt && !log.IsClosed;

    private static Member MemberOf(ReplicaIdentity replica) => new(replica.Node, replica.NodeUuid);
}
