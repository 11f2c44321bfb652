using CsCheck;
using RaftLog.Raft;
using RaftLog.Replication.Partitions;

namespace RaftLog.Replication.Tests;

/// <summary>Whatever the present members and the target, the steps are legal and end at the target.</summary>
public sealed class ReassignmentStepTests
{
    [Fact]
    public void Steps_from_any_configuration_are_legal_and_end_at_the_target() =>
        Gen.Select(Voters(), Members(0, 3), Voters())
            .ForAll(
                (voters, learners, target) =>
                {
                    var configuration = RaftConfiguration.Create(
                        voters,
                        learners: learners.Where(l => voters.All(v => v.Node != l.Node))
                    );
                    var leader = configuration.Voters.First(v => !v.IsWitness);
                    for (var steps = 0; steps < 12; steps++)
                    {
                        var step = ReassignmentStep.Next(configuration, target, leader, _ => true);
                        switch (step.Kind)
                        {
                            case ReassignmentStepKind.Done:
                                Assert.Equal(RaftConfiguration.Create(target), configuration);
                                return;
                            case ReassignmentStepKind.HandOver:
                                if (configuration.Voters.Any(MaySucceed))
                                    leader = configuration.Voters.First(MaySucceed);
                                break;
                            case ReassignmentStepKind.Change:
                                var next = step.Change!.TargetFrom(configuration);
                                Assert.NotNull(next);
                                Assert.Contains(leader, next.Voters);
                                Assert.InRange(next.Voters.Count(v => v.IsWitness), 0, 1);
                                configuration = next;
                                break;
                            default:
                                Assert.Fail($"{step.Kind} although everybody has caught up");
                                break;
                        }
                    }

                    // The only impossible reassignment gives the last voter a new UUID: no voter would be left to lead.
                    var last = Assert.Single(configuration.Voters);
                    Assert.Contains(target, t => t.Node == last.Node && t != last);

                    bool MaySucceed(Member voter) => target.Contains(voter) && !voter.IsWitness;
                }
            );

    [Fact]
    public void No_replica_is_promoted_or_removed_before_the_new_replica_catches_up()
    {
        var configuration = RaftConfiguration.Create([Member(1), Member(2)], learners: [Member(3), Member(4)]);

        var step = ReassignmentStep.Next(configuration, [Member(3), Member(4)], Member(1), m => m.Node.Value != 4);

        Assert.Equal(ReassignmentStepKind.CatchUp, step.Kind);
    }

    [Fact]
    public void Stopping_takes_all_learners_out_and_touches_no_voter()
    {
        var configuration = RaftConfiguration.Create([Member(1), Member(2)], learners: [Member(3), Member(4)]);

        var step = ReassignmentStep.Next(configuration, null, Member(1), _ => true);

        Assert.Equal(RaftConfiguration.Create([Member(1), Member(2)]), step.Change!.TargetFrom(configuration));
        Assert.Equal(
            ReassignmentStepKind.Done,
            ReassignmentStep.Next(RaftConfiguration.Create([Member(1)]), null, Member(1), _ => true).Kind
        );
    }

    [Fact]
    public void A_new_witness_replaces_the_old_witness_without_waiting_for_new_replicas()
    {
        Member[] target = [Member(1), Member(3), Witness(4)];

        var steps = StepsTo(target, Member(1), Member(2), Witness(3));

        Assert.Equal(["1 2 3w + 4w", "1 2 4w", "1 2 4w + 3", "1 3 4w"], steps);
    }

    [Fact]
    public void A_reachable_witness_is_replaced_together_with_the_replicas()
    {
        var steps = StepsTo([Member(1), Member(5), Witness(4)], Member(1), Member(2), Witness(3));

        Assert.Equal(["1 2 3w + 5 4w", "1 5 4w"], steps);
    }

    [Fact]
    public void An_unreachable_witness_is_replaced_while_new_replicas_catch_up()
    {
        var configuration = RaftConfiguration.Create(
            [Member(1), Member(2), Witness(3)],
            learners: [Member(5), Witness(4)]
        );

        var step = ReassignmentStep.Next(
            configuration,
            [Member(1), Member(5), Witness(4)],
            Member(1),
            isCaughtUp: m => m.IsWitness,
            isUnavailable: m => m == Witness(3)
        );

        Assert.Equal([Member(1), Member(2), Witness(4)], step.Change!.TargetFrom(configuration)!.Voters);
    }

    [Fact]
    public void A_copy_whose_broker_is_to_hold_the_witness_stays_until_its_successor_has_caught_up()
    {
        Member[] target = [Member(1), Member(3), Witness(2)];

        var steps = StepsTo(target, Member(1), Member(2), Witness(3));

        Assert.Equal(["1 2", "1 2 + 3", "1 3", "1 3 + 2w", "1 3 2w"], steps);
    }

    [Fact]
    public void Only_an_even_replica_count_gets_a_witness_and_it_is_added_in_the_last_step()
    {
        Assert.Equal(
            ["1 2", "1 2 + 3", "1 2 3"],
            StepsTo([Member(1), Member(2), Member(3)], Member(1), Member(2), Witness(3))
        );
        Assert.Equal(
            ["1 2 3 + 4w", "1 2 4w"],
            StepsTo([Member(1), Member(2), Witness(4)], Member(1), Member(2), Member(3))
        );
    }

    [Fact]
    public void A_witness_stays_while_the_replicas_need_it_for_a_quorum()
    {
        var configuration = RaftConfiguration.Create([Member(1), Member(2), Witness(3)]);

        var raised = ReassignmentStep.Next(
            configuration,
            [Member(1), Member(2), Member(3)],
            Member(1),
            _ => true,
            m => m.Node.Value != 2,
            isUnavailable: m => m.Node.Value == 2
        );
        var replaced = ReassignmentStep.Next(
            configuration,
            [Member(1), Member(3)],
            Member(1),
            _ => true,
            m => m.Node.Value != 2,
            isUnavailable: m => m.Node.Value == 2
        );

        Assert.Equal(ReassignmentStepKind.CatchUp, raised.Kind);
        Assert.Equal(RaftConfiguration.Create([Member(1)]), replaced.Change!.TargetFrom(configuration));
    }

    [Fact]
    public void A_live_copy_that_is_not_healthy_yet_is_waited_for_and_not_removed_early()
    {
        var configuration = RaftConfiguration.Create([Member(1), Member(2), Witness(3)]);

        var step = ReassignmentStep.Next(
            configuration,
            [Member(1), Member(3)],
            Member(1),
            _ => true,
            isHealthy: m => m.Node.Value != 2
        );

        Assert.Equal(ReassignmentStepKind.CatchUp, step.Kind);
    }

    // Brokers 1 and 2 have the full replicas, and broker 3 has the witness.
    [Theory]
    [InlineData(4, new[] { 2, 4 })] // the witness is replaced
    [InlineData(0, new[] { 2 })] // the witness is removed
    public void A_witness_change_waits_for_the_voters_that_the_new_quorum_needs(int newWitness, int[] unhealthy)
    {
        Member[] witnesses = newWitness > 0 ? [Witness(newWitness)] : [];
        var configuration = RaftConfiguration.Create([Member(1), Member(2), Witness(3)], learners: witnesses);
        Member[] target = [Member(1), Member(2), .. witnesses];

        var waiting = ReassignmentStep.Next(
            configuration,
            target,
            Member(1),
            _ => true,
            m => !unhealthy.Contains(m.Node.Value)
        );
        var step = ReassignmentStep.Next(configuration, target, Member(1), _ => true, m => m.Node.Value != newWitness);

        Assert.Equal(ReassignmentStepKind.CatchUp, waiting.Kind);
        Assert.Equal(unhealthy, waiting.AwaitedVoters!.Select(m => m.Node.Value));
        Assert.Equal(RaftConfiguration.Create(target), step.Change!.TargetFrom(configuration));
    }

    [Fact]
    public void A_leader_that_is_to_leave_names_the_voter_that_its_handover_waits_for()
    {
        var step = ReassignmentStep.Next(
            RaftConfiguration.Create([Member(1), Member(2)]),
            [Member(2)],
            Member(1),
            _ => true,
            _ => false
        );

        Assert.Equal((ReassignmentStepKind.HandOver, Member(2)), (step.Kind, Assert.Single(step.AwaitedVoters!)));
    }

    /// <summary>
    /// Lists the configurations on the way to a target, with the first voter as leader. Learners follow a plus sign.
    /// </summary>
    private static List<string> StepsTo(Member[] target, params Member[] voters)
    {
        var steps = new List<string>();
        var configuration = RaftConfiguration.Create(voters);
        while (
            ReassignmentStep.Next(configuration, target, voters[0], _ => true)
                is { Kind: ReassignmentStepKind.Change, Change: { } change }
        )
        {
            configuration = change.TargetFrom(configuration)!;
            steps.Add(
                Names(configuration.Voters)
                    + (configuration.Learners.Count > 0 ? $" + {Names(configuration.Learners)}" : "")
            );
        }

        Assert.Equal(RaftConfiguration.Create(target), configuration);
        return steps;

        static string Names(IEnumerable<Member> members) =>
            string.Join(" ", members.OrderBy(m => m.IsWitness).Select(m => m.IsWitness ? $"{m.Node}w" : $"{m.Node}"));
    }

    /// <summary>An even number of replicas gets a witness, if another broker is available.</summary>
    private static Gen<Member[]> Voters() =>
        Gen.Select(Members(1, 5), Gen.Int[1, 7])
            .Select(
                (copies, node) =>
                    copies.Length % 2 == 0 && copies.All(c => c.Node.Value != node)
                        ? [.. copies, Witness(node)]
                        : copies
            );

    private static Gen<Member[]> Members(int min, int max) =>
        Gen.Select(Gen.Int[1, 6], Gen.Int[0, 9])
            .Select((node, other) => Member(node, other == 0 ? 1 : 0))
            .Array[min, max]
            .Select(all => all.DistinctBy(m => m.Node).ToArray());

    private static Member Witness(int node) => new(new NodeId(node), WitnessId.Of(Member(node).ReplicaUuid));

    private static Member Member(int node, int generation = 0) =>
        new(new NodeId(node), new Guid(node, (short)generation, 0, [1, 2, 3, 4, 5, 6, 7, 8]));
}
