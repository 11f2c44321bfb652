using System.Collections.Immutable;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Tests.Metadata;

public class UncleanElectionTests
{
    private readonly Controller _controller = LedBy(2);

    [Fact]
    public void The_log_with_the_highest_last_term_is_elected_and_the_others_rejoin_as_new_replicas()
    {
        var result = _controller
            .Run(Decide(Log(4, lastTerm: 3, lastIndex: 90, end: 80), Log(5, lastTerm: 4, lastIndex: 50, end: 45)))
            .Single();

        Assert.Equal((ErrorCode.None, new NodeId(5)), (result.Error, result.Survivor!.Replica.Node));
        Assert.Equal((45, 80), (result.Survivor.End.Value, result.Survivor.KnownEnd.Value));
        var partition = _controller.Partition("t");
        Assert.Equal(result.Survivor, partition.Survivor);
        Assert.Equal([result.Survivor.Replica], partition.FirstVoters);
        Assert.Equal([result.Survivor.Replica], partition.State.Voters);
        Assert.Equal(partition.Assignment, partition.Target);
        Assert.Equal((new NodeId(5), result.Survivor.Epoch), (partition.Leader, partition.LeaderEpoch));
        Assert.True(result.Survivor.Epoch.Value > 100_000);
    }

    [Fact]
    public void With_equal_last_terms_the_longer_log_is_elected()
    {
        Assert.Equal(5, Elect(Log(4, lastIndex: 50), Log(5, lastIndex: 51)).Survivor!.Replica.Node.Value);
    }

    [Fact]
    public void The_survivor_becomes_an_ordinary_leader_of_all_replicas()
    {
        var epoch = _controller.Run(Decide(Log(5))).Single().Survivor!.Epoch.Value;

        _controller.Report(5, "t", 0, epoch + 1, [1, 2, 3, 4, 5], index: 60);

        Assert.False(_controller.Partition("t").HasTarget);
        Assert.Equal(5, _controller.Partition("t").State.Voters.Length);
    }

    [Fact]
    public void A_survivor_that_fails_before_becoming_leader_is_replaced()
    {
        var first = _controller.Run(Decide(Log(5))).Single().Survivor!;

        var second = _controller
            .Run(
                Decide([
                    Log(5) with
                    {
                        IsCorrupt = true,
                    },
                    .. Enumerable.Range(1, 4).Select(id => Log(id) with { IsClosed = true, Voters = [] }),
                ])
            )
            .Single()
            .Survivor!;

        Assert.Equal(1, second.Replica.Node.Value);
        Assert.True(second.Epoch > first.Epoch);
    }

    [Fact]
    public void A_witness_or_a_corrupt_or_emptied_log_is_never_elected_uncleanly()
    {
        var witness = Log(4, lastIndex: 99) with { Replica = _controller.Identity(4).AsWitness() };

        Assert.Equal(5, Elect(witness, Log(5)).Survivor!.Replica.Node.Value);
        AssertRefused("no live broker has an intact log", witness);
        AssertRefused("intact log for the partition. Restore a replica's directory", Log(4) with { IsCorrupt = true });
        AssertRefused(
            "no live broker has an intact log",
            Log(4, lastIndex: 0) with
            {
                IsRefilling = true,
            },
            Log(5) with
            {
                IsCorrupt = true,
            }
        );
    }

    [Theory]
    [InlineData(50, ErrorCode.EligibleLeadersNotAvailable)]
    [InlineData(51, ErrorCode.None)]
    public void A_witness_with_later_entries_forms_no_majority_with_a_replica_that_lacks_them(
        long known,
        ErrorCode expected
    )
    {
        var (lost, witness) = (_controller.Identity(3), _controller.Identity(4).AsWitness());
        ReplicaLog[] logs = [Log(5, lastIndex: 50), Log(4, lastIndex: known) with { Replica = witness }];

        var result = Elect([.. logs.Select(log => log with { Voters = [_controller.Identity(5), lost, witness] })]);

        Assert.Equal(expected, result.Error);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_new_empty_replica_is_elected_only_if_its_partition_is_named(bool isRefilling)
    {
        var empty = Log(4, lastTerm: 0, lastIndex: 0, end: 0) with { IsRefilling = isRefilling };

        var all = _controller.Machine.DecideUncleanElection([("t", 0)], new([empty], []), isNamed: false);

        Assert.Empty(all.Records);
        Assert.StartsWith("Only empty replicas", Assert.Single(all.Result).Message, StringComparison.Ordinal);
        Assert.Equal(ErrorCode.None, Elect(empty).Error);
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(120, 120)]
    public void A_group_continues_within_the_elected_log_of_a_restored_partition(long end, long expected)
    {
        var controller = LedBy(2);
        var topic = controller.Topic("t");
        var restored = topic.BranchOf(0).Fork(Guid.AllBitsSet, sharedEnd: 0) with { Start = 100 };
        controller.Run(new Decision<bool>([new BranchesRecord([(topic.GroupOf(0), restored)])], true));
        var log = Log(4, end: end) with { Group = topic.GroupOf(0), Replica = controller.Identity(4) };

        controller.Run(controller.Machine.DecideUncleanElection([("t", 0)], new([log], [])));

        Assert.Equal(expected, controller.Topic("t").BranchOf(0).Resolve(restored.Id, position: 150));
    }

    [Fact]
    public void A_refilling_log_is_elected_only_if_it_is_longer()
    {
        var filled = Log(4, lastIndex: 70) with { IsRefilling = true, IsSuspect = true };

        Assert.Equal(5, Elect(filled, Log(5, lastIndex: 70)).Survivor!.Replica.Node.Value);
        Assert.Equal(4, Elect(filled, Log(5, lastIndex: 69)).Survivor!.Replica.Node.Value);
    }

    [Fact]
    public void A_partition_with_a_leader_is_unchanged_and_omitted_when_electing_all_partitions()
    {
        var survey = new ReplicaSurvey([Log(5) with { IsLeader = true }], []);

        var named = _controller.Machine.DecideUncleanElection([("t", 0)], survey);

        Controller.AssertRefused(
            ErrorCode.ElectionNotNeeded,
            "Leader election not needed for topic partition.",
            named.Result[0].Error,
            named.Result[0].Message
        );
        Assert.Empty(named.Records);
        Assert.Empty(_controller.Machine.DecideUncleanElection([("t", 0)], survey, isNamed: false).Result);
    }

    [Fact]
    public void A_group_that_can_elect_a_leader_without_loss_is_left_to_do_so()
    {
        AssertRefused("A majority of the partition's voters is available", Log(1), Log(4), Log(5));
        AssertRefused(
            "A majority of the partition's voters is available",
            [.. Enumerable.Range(1, 5).Select(id => Log(id) with { IsSuspect = true })]
        );

        var suspects = Enumerable.Range(1, 4).Select(id => Log(id) with { IsSuspect = true }).ToArray();
        Assert.Equal(ErrorCode.None, Elect(suspects).Error);
    }

    [Fact]
    public void A_replica_that_missed_a_membership_change_cannot_campaign_and_so_needs_the_unclean_election()
    {
        var restored = Log(5) with { IsSuspect = true, Voters = [_controller.Identity(5)] };

        AssertRefused("A majority of the partition's voters is available", restored);
        Assert.Equal(ErrorCode.None, Elect(restored with { HasMissedConfiguration = true }).Error);
    }

    [Fact]
    public void Both_sets_of_voters_of_a_joint_phase_count()
    {
        var joint = Enumerable
            .Range(1, 3)
            .Select(id =>
                Log(id) with
                {
                    Voters = [.. new[] { 1, 2, 3 }.Select(_controller.Identity)],
                    OutgoingVoters = [.. new[] { 3, 4, 5 }.Select(_controller.Identity)],
                }
            );

        Assert.Equal(ErrorCode.None, Elect([.. joint]).Error);
    }

    [Fact]
    public void No_unclean_election_runs_until_every_live_broker_has_reported_its_log()
    {
        var result = Assert.Single(
            _controller.Machine.DecideUncleanElection([("t", 0)], new([Log(5)], [4, 77])).Result
        );

        Assert.Equal(ErrorCode.EligibleLeadersNotAvailable, result.Error);
        Assert.StartsWith(
            "Brokers 4 are alive but have not reported their log positions",
            result.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_leader_elected_after_the_survey_keeps_the_partition()
    {
        var survey = new ReplicaSurvey([Log(5)], []) { ImageAtStart = _controller.Machine.Image };
        _controller.Report(1, "t", 0, epoch: 8, [1, 2, 3, 4, 5], index: 2);

        var result = Assert.Single(_controller.Machine.DecideUncleanElection([("t", 0)], survey).Result);

        Assert.Equal(ErrorCode.EligibleLeadersNotAvailable, result.Error);
        Assert.StartsWith("A leader was just elected", result.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_last_leader_that_was_restored_to_an_earlier_term_does_not_block_the_election()
    {
        _controller.Report(5, "t", 0, epoch: 8, [1, 2, 3, 4, 5], index: 2);
        var survey = new ReplicaSurvey([Log(5)], []) { ImageAtStart = _controller.Machine.Image };

        var result = Assert.Single(_controller.Machine.DecideUncleanElection([("t", 0)], survey).Result);

        Assert.Equal((ErrorCode.None, new NodeId(5)), (result.Error, result.Survivor!.Replica.Node));
        Assert.True(result.Survivor.Epoch.Value > 8);
    }

    [Fact]
    public void A_partition_whose_only_replica_was_wiped_gets_an_empty_learner_but_no_leader()
    {
        _controller.Run(_controller.Machine.DecideCreateTopics([_controller.Assigned("single", [1])], false));
        _controller.Report(1, "single", 0, epoch: 1, [1]);
        _controller.Run(_controller.Machine.DecideFenceBroker(new NodeId(1), fenced: true));
        _controller.Run(_controller.Machine.DecideRegisterBroker(Controller.Broker(1, uuid: 9)));

        var result = _controller.Machine.DecideUncleanElection([("single", 0)], ReplicaSurvey.None).Result.Single();

        Assert.Equal([_controller.Identity(1)], _controller.Partition("single").Target);
        Assert.Equal(ErrorCode.EligibleLeadersNotAvailable, result.Error);
        Assert.EndsWith(
            "no live broker has an intact log for the partition.",
            result.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Unknown_partitions_are_named_and_a_partition_named_twice_has_one_survivor()
    {
        const string Loss =
            "Records starting at offset 40 may be lost. Transactions that are open at that offset are aborted, with their earlier records.";
        var decision = _controller.Machine.DecideUncleanElection(
            [("u", 0), ("t", 5), ("t", 0), ("t", 0)],
            new([Log(5)], [])
        );

        Assert.Equal(
            ["No such topic as u", "No such partition as t-5", Loss, Loss],
            decision.Result.Select(static r => r.Message)
        );
        Assert.Same(decision.Result[2].Survivor, decision.Result[3].Survivor);
        _controller.Run(decision);
    }

    private void AssertRefused(string text, params ReplicaLog[] logs)
    {
        var result = Elect(logs);
        Assert.Equal(ErrorCode.EligibleLeadersNotAvailable, result.Error);
        Assert.Contains(text, result.Message, StringComparison.Ordinal);
    }

    private ElectionResult Elect(params ReplicaLog[] logs) => Decide(logs).Result.Single();

    private Decision<ImmutableArray<ElectionResult>> Decide(params ReplicaLog[] logs) =>
        _controller.Machine.DecideUncleanElection([("t", 0)], new([.. logs], []));

    private ReplicaLog Log(int broker, int lastTerm = 3, long lastIndex = 50, long end = 40) =>
        new(_controller.Topic("t").GroupOf(0), _controller.Identity(broker))
        {
            Term = new Term(5),
            LastTerm = new Term(lastTerm),
            LastIndex = new LogIndex(lastIndex),
            End = new Offset(end),
            Voters = [.. Enumerable.Range(1, 5).Select(_controller.Identity)],
        };

    private static Controller LedBy(int leader)
    {
        var controller = new Controller(brokers: 5);
        controller.Run(controller.Machine.DecideCreateTopics([controller.Assigned("t", [1, 2, 3, 4, 5])], false));
        controller.Report(leader, "t", 0, epoch: 3, [1, 2, 3, 4, 5]);
        return controller;
    }
}
