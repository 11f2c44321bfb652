using static RaftLog.Replication.Replicas.Recovery.RecoveryStage;
using static RaftLog.Replication.Replicas.Recovery.RecoveryStep;

namespace RaftLog.Replication.Replicas.Recovery;

/// <summary>
/// Decides how a replica is opened, and how far its vote counts. ADR 0043 explains the numbered rows. The safety rule
/// is that a replica that may have forgotten a vote, an entry or a membership never counts as if it had not.
/// </summary>
internal static class RecoveryTable
{
    internal static RecoveryDecision Decide(in RecoveryFacts facts)
    {
        var step = facts.Fault == LogFault.None ? StepWithUsableLog(facts) : StepWithUnusableLog(facts);
        var isRefilling = facts.Stage == Emptied || facts.IsMarkedRefilling;
        var hasMissedConfiguration =
            facts is { IsWitness: false, LacksReportedVoter: true }
            && (facts.IsMarkedSuspect || facts.HasDiscardedTail);

        // A sole voter has no log to compare with. With quorum-memory it stays suspect, to log the possible loss.
        var keepsMark = facts.IsWitness || facts.HasOtherVoters || facts.AcksFromMemory;
        var isSuspect =
            step != Use
            || facts.Stage == Emptied
            || facts.HasDiscardedTail
            || hasMissedConfiguration
            || (facts.IsMarkedSuspect && keepsMark);
        return new(step, isSuspect, isRefilling, hasMissedConfiguration);
    }

    private static RecoveryStep StepWithUsableLog(in RecoveryFacts facts) =>
        facts switch
        {
            { Stage: Strict or Settled or Emptied } => Use, // 1
            { NeedsEveryEntry: true } => CloseForRepair, // 2
            { Membership: LatestMembership.Unreadable, Peers: KnownPeers.WithoutCopies } => CloseForReadError, // 3
            { Membership: not LatestMembership.Readable, Peers: >= KnownPeers.Copies, HasDiscardedTail: false } =>
                CloseForRepair, // 4
            _ => Replay, // 5
        };

    private static RecoveryStep StepWithUnusableLog(in RecoveryFacts facts) =>
        facts switch
        {
            { Fault: LogFault.LaterFormat } => StayClosed, // 6
            { Stage: Strict } and ({ IsStoppedForRefill: true } or { IsMarkedRefilling: true }) => Refill, // 7
            { Stage: Strict, IsWitness: true, Fault: not LogFault.ReadError } => Refill, // 8
            { Stage: Strict, HasSegments: true, Fault: not LogFault.ForeignFiles } => SkipRanges, // 9
            { Stage: RangesSkipped, NeedsEveryEntry: false, Fault: not LogFault.ReadError } => facts.Peers
            >= KnownPeers.Copies
                ? DiscardTail
                : ContinueAfterLostTail, // 10
            { Stage: RangesSkipped, Fault: LogFault.LostTail, Peers: >= KnownPeers.Copies } => ContinueAfterLostTail, // 11
            { Stage: not Emptied, Peers: KnownPeers.Sufficient, HasSegments: false } => Refill, // 12
            { Peers: KnownPeers.Sufficient } => AwaitLeader, // 13
            { Fault: LogFault.ReadError } => Retry, // 14
            _ => StayClosed, // 15
        };
}
