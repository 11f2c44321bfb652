using RaftLog.Replication.Replicas;
using RaftLog.Replication.Replicas.Recovery;
using static RaftLog.Replication.Replicas.Recovery.RecoveryStep;

namespace RaftLog.Replication.Tests.Replicas;

/// <summary>Checks the rules of ADR 0043 for every combination of facts.</summary>
public class RecoveryTableTests
{
    private const int Flags = 12;

    [Fact]
    public void A_replica_that_may_have_lost_a_vote_or_an_entry_is_no_clean_voter() =>
        Require(
            static (facts, decision) =>
            {
                var hasLost = facts.HasDiscardedTail || facts.Stage == RecoveryStage.Emptied || facts.IsMarkedRefilling;
                var hasPeers = facts.HasOtherVoters || facts.LacksReportedVoter || facts.IsWitness;
                var mayHaveLost = hasLost || (facts.IsMarkedSuspect && hasPeers) || facts.Fault != LogFault.None;
                return !decision.IsFinal || !mayHaveLost || decision.IsSuspect || decision.IsRefilling;
            }
        );

    [Fact]
    public void A_replica_that_lost_its_log_is_refilling() =>
        Require(
            static (facts, decision) =>
                decision.IsRefilling == (facts.Stage == RecoveryStage.Emptied || facts.IsMarkedRefilling)
        );

    [Fact]
    public void A_suspect_that_lacks_a_reported_voter_knows_it() =>
        Require(
            static (facts, decision) =>
                facts is not { LacksReportedVoter: true, IsWitness: false }
                || !(facts.IsMarkedSuspect || facts.HasDiscardedTail)
                || decision.HasMissedConfiguration
        );

    [Fact]
    public void A_log_that_may_hide_a_membership_is_used_only_with_proof_that_no_other_copy_votes() =>
        Require(
            static (facts, decision) =>
                decision.Step != Replay
                || facts.Membership == LatestMembership.Readable
                || facts is { Source: MembershipSource.RunningReplica, Peers: < KnownPeers.Copies }
                || facts is { Source: MembershipSource.CurrentMetadata, Peers: KnownPeers.None }
        );

    [Fact]
    public void A_log_that_may_hide_a_term_is_used_only_if_no_other_copy_votes() =>
        Require(
            static (facts, decision) => decision.Step != Replay || !facts.MayHideTerm || facts.Peers < KnownPeers.Copies
        );

    [Fact]
    public void Only_a_log_that_was_replayed_or_is_empty_is_used() =>
        Require(
            static (facts, decision) =>
                decision.Step switch
                {
                    Use => facts
                        is {
                            Fault: LogFault.None,
                            Stage: not (RecoveryStage.RangesSkipped or RecoveryStage.TailGivenUp)
                        },
                    Replay => facts is { Fault: LogFault.None, NeedsEveryEntry: false },
                    _ => true,
                }
        );

    [Fact]
    public void No_step_gives_up_data_that_an_election_may_need() =>
        Require(
            static (facts, decision) =>
                decision.Step switch
                {
                    Refill => facts.IsStoppedForRefill
                        || facts.IsMarkedRefilling
                        || facts is { IsWitness: true, Fault: not LogFault.ReadError }
                        || facts is { HasSegments: false, Peers: KnownPeers.Sufficient },
                    DiscardTail => facts is { Peers: >= KnownPeers.Copies, Fault: not LogFault.ReadError },
                    ContinueAfterLostTail => facts.Fault != LogFault.ReadError,
                    _ => true,
                }
        );

    [Fact]
    public void A_log_of_a_later_release_is_left_alone() =>
        Require(static (facts, decision) => facts.Fault != LogFault.LaterFormat || decision.Step == StayClosed);

    [Fact]
    public void A_usable_log_that_shows_its_membership_and_its_terms_stays_in_use() =>
        Require(
            static (facts, decision) =>
                facts is not { Fault: LogFault.None, Membership: LatestMembership.Readable, NeedsEveryEntry: false }
                || facts is { MayHideTerm: true, Peers: >= KnownPeers.Copies }
                || decision.Step is Use or Replay
        );

    [Fact]
    public void A_closed_log_that_another_copy_can_repair_waits_for_it() =>
        Require(
            static (facts, decision) =>
                facts is not { IsRepairable: true, HasSegments: true, Peers: >= KnownPeers.Copies }
                || decision.AwaitsRepair
        );

    [Fact]
    public void Only_an_unclean_election_can_use_a_log_that_was_closed_for_what_it_hides() =>
        Require(
            static (facts, decision) =>
                !decision.IsElectable || (decision is { Step: not Use, IsSuspect: true } && !facts.NeedsEveryEntry)
        );

    [Fact]
    public void Every_step_advances_the_stage() =>
        Require(
            static (facts, decision) =>
                decision.IsFinal
                || facts.Stage
                    < decision.Step switch
                    {
                        SkipRanges => RecoveryStage.RangesSkipped,
                        DiscardTail or ContinueAfterLostTail => RecoveryStage.TailGivenUp,
                        Refill => RecoveryStage.Emptied,
                        _ => RecoveryStage.Settled,
                    }
        );

    private static void Require(Func<RecoveryFacts, RecoveryDecision, bool> rule)
    {
        foreach (var facts in AllFacts())
        {
            var decision = RecoveryTable.Decide(facts);
            if (!rule(facts, decision))
                Assert.Fail(
                    $"{facts.Stage}, {facts.Fault}, membership {facts.Membership}, peers {facts.Peers}, {facts.Source}: {decision.Step}"
                );
        }
    }

    private static IEnumerable<RecoveryFacts> AllFacts() =>
        from stage in Enum.GetValues<RecoveryStage>()
        from fault in Enum.GetValues<LogFault>()
        from membership in Enum.GetValues<LatestMembership>()
        from peers in Enum.GetValues<KnownPeers>()
        from source in Enum.GetValues<MembershipSource>()
        from bits in Enumerable.Range(0, 1 << Flags)
        where fault != LogFault.None || bits < 2048 // An intact log needs no repair.
        select new RecoveryFacts
        {
            Stage = stage,
            Fault = fault,
            Membership = membership,
            Peers = peers,
            Source = source,
            IsWitness = (bits & 1) != 0,
            NeedsEveryEntry = (bits & 2) != 0,
            HasSegments = (bits & 4) != 0,
            HasDiscardedTail = (bits & 8) != 0,
            IsStoppedForRefill = (bits & 16) != 0,
            IsMarkedSuspect = (bits & 32) != 0,
            IsMarkedRefilling = (bits & 64) != 0,
            AcksFromMemory = (bits & 128) != 0,
            HasOtherVoters = (bits & 256) != 0,
            LacksReportedVoter = (bits & 512) != 0,
            MayHideTerm = (bits & 1024) != 0,
            IsRepairable = (bits & 2048) != 0,
        };
}
