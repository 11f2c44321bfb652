using static RaftLog.Replication.Replicas.Recovery.RecoveryStage;
using static RaftLog.Replication.Replicas.Recovery.RecoveryStep;

namespace RaftLog.Replication.Replicas.Recovery;

/// <summary>
/// Decides how a replica is opened, and how far its vote counts. ADR 0043 explains the numbered rows. The safety rule
/// is that a replica that may have forgotten a vote, an entry, a term or a membership never counts as if it had not.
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
        return new(step, isSuspect, isRefilling, hasMissedConfiguration)
        {
            AwaitsRepair =
                facts is { IsRepairable: true, HasSegments: true }
                && (facts.Peers >= KnownPeers.Copies || step == AwaitLeader),
            IsElectable =
                facts
                    is {
                        IsRepairable: true,
                        NeedsEveryEntry: false,
                        Stage: Settled,
                        Membership: not LatestMembership.Unreadable
                    }
                && MayHideHistory(facts),
        };
    }

    private static RecoveryStep StepWithUsableLog(in RecoveryFacts facts) =>
        facts switch
        {
            { Stage: Strict or Settled or Emptied } => Use, // 1
            { NeedsEveryEntry: true } => CloseForRepair, // 2
            { Peers: >= KnownPeers.Copies } when MayHideHistory(facts) => CloseForRepair, // 3
            { Membership: LatestMembership.Readable } => Replay, // 4
            { Peers: KnownPeers.WithoutCopies, Membership: LatestMembership.Unreadable } => CloseForReadError, // 5
            { Source: MembershipSource.RunningReplica } => Replay, // 6
            { Source: MembershipSource.StaleMetadata } => AwaitMetadata, // 7
            { Peers: KnownPeers.WithoutCopies } => CloseForRepair, // 8
            _ => Replay, // 9
        };

    private static RecoveryStep StepWithUnusableLog(in RecoveryFacts facts) =>
        facts switch
        {
            { Fault: LogFault.LaterFormat } => StayClosed, // 10
            { Stage: Strict } and ({ IsStoppedForRefill: true } or { IsMarkedRefilling: true }) => Refill, // 11
            { Stage: Strict, IsWitness: true, Fault: not LogFault.ReadError } => Refill, // 12
            { Stage: Strict, HasSegments: true, Fault: not LogFault.ForeignFiles } => SkipRanges, // 13
            { Stage: RangesSkipped, NeedsEveryEntry: false, Fault: not LogFault.ReadError } => GiveUpTail(facts), // 14
            { Stage: RangesSkipped, Fault: LogFault.LostTail, Peers: >= KnownPeers.Copies } => ContinueAfterLostTail, // 15
            { Stage: not Emptied, Peers: KnownPeers.Sufficient, HasSegments: false } => Refill, // 16
            { Peers: KnownPeers.Sufficient } => AwaitLeader, // 17
            { Fault: LogFault.ReadError } => Retry, // 18
            { Peers: KnownPeers.WithoutCopies, Membership: LatestMembership.Corrupt } => AwaitLeader, // 19
            _ => StayClosed, // 20
        };

    private static bool MayHideHistory(in RecoveryFacts facts) =>
        facts.MayHideTerm || facts.Membership != LatestMembership.Readable;

    private static RecoveryStep GiveUpTail(in RecoveryFacts facts) =>
        facts.Peers >= KnownPeers.Copies ? DiscardTail : ContinueAfterLostTail;
}
