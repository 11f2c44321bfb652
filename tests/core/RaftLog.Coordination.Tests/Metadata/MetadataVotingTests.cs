using System.Collections.Immutable;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Tests.Metadata;

/// <summary>Growing a cluster from one voter, and the effect on internal topics.</summary>
public class MetadataVotingTests
{
    private const string Offsets = TopicNames.ConsumerOffsets;

    [Fact]
    public void A_replaced_seed_that_is_unregistered_and_started_again_does_not_vote()
    {
        var controller = new Controller(4);
        controller.Run(controller.Machine.DecideSetMetadataVoters([1, 2, 3]));
        controller.Run(controller.Machine.DecideSetMetadataVoters([1, 2, 4]));

        controller.Run(controller.Machine.DecideUnregisterBroker(new(3)));
        controller.Run(controller.Machine.DecideRegisterBroker(Controller.Broker(3)));

        Assert.Empty(MetadataMachine.FindAutoJoinVoters(controller.Image, [1, 2, 3]));
    }

    [Fact]
    public void Two_seeds_become_voters_together_once_both_are_active()
    {
        var controller = GrownFromOne(brokers: 2);
        Assert.Empty(Seats(controller, 1, 2, 3));

        controller.Run(controller.Machine.DecideRegisterBroker(Controller.Broker(3) with { IsFenced = true }));
        Assert.Empty(Seats(controller, 1, 2, 3));

        controller.Run(controller.Machine.DecideFenceBroker(new NodeId(3), fenced: false));
        Assert.Equal([2, 3], Seats(controller, 1, 2, 3));
        controller.Run(controller.Machine.DecideAutoJoinVoters([1, 2, 3]));
        Assert.Equal([1, 2, 3], controller.Image.MetadataVoters);
        Assert.Empty(controller.Machine.DecideAutoJoinVoters([1, 2, 3]).Records);
    }

    [Fact]
    public void With_an_even_number_of_seeds_the_last_one_votes_as_well()
    {
        var controller = GrownFromOne(brokers: 3);
        Assert.Equal([2, 3], Seats(controller, 1, 2, 3, 4));
        Assert.Equal([2], Seats(controller, 1, 2));
        Assert.Empty(Seats(controller, 1));
    }

    [Fact]
    public void A_seed_demoted_by_an_operator_is_promoted_only_by_an_operator()
    {
        var controller = GrownFromOne(brokers: 3);
        controller.Run(controller.Machine.DecideAutoJoinVoters([1, 2, 3]));

        controller.Run(controller.Machine.DecideSetMetadataVoters([1, 2]));
        Assert.Empty(Seats(controller, 1, 2, 3));
        Assert.Equal(
            "false",
            controller.Image.FindBrokerConfig(new NodeId(3), BrokerConfigs.ControllerQuorumAutoJoinEnable)
        );

        controller.Run(controller.Machine.DecideSetMetadataVoters([1, 2, 3]));
        Assert.Empty(controller.Image.BrokerConfigs);
    }

    [Fact]
    public void An_unregistered_broker_returns_as_a_new_seed()
    {
        var controller = GrownFromOne(brokers: 3);
        controller.Run(controller.Machine.DecideAutoJoinVoters([1, 2, 3]));
        controller.Run(controller.Machine.DecideSetMetadataVoters([1, 2]));
        controller.Run(controller.Machine.DecideUnregisterBroker(new NodeId(3)));
        controller.Run(controller.Machine.DecideRegisterBroker(Controller.Broker(3, uuid: 9)));

        Assert.Equal([3], Seats(controller, 1, 2, 3));
    }

    [Fact]
    public void Automatic_voter_promotion_can_be_disabled_cluster_wide()
    {
        var controller = GrownFromOne(brokers: 3);
        controller.Alter(
            new ConfigResource(ConfigResourceType.Broker, ""),
            (ConfigOperation.Set, BrokerConfigs.ControllerQuorumAutoJoinEnable, "FALSE")
        );

        Assert.Empty(Seats(controller, 1, 2, 3));
    }

    [Fact]
    public void Only_internal_topics_gain_replicas_as_the_voter_count_grows()
    {
        var controller = GrownFromOne(brokers: 1);
        controller.Create("orders");
        CreateOffsets(controller, seeds: 1);
        Register(controller, 2, 3, 4);

        controller.Run(controller.Machine.DecideAutoJoinVoters([1, 2, 3]));

        Assert.All(controller.Topic(Offsets).Partitions, static p => Assert.Equal(3, p.Target.Length));
        Assert.Equal(4, controller.Topic(Offsets).Partitions.Select(static p => p.Target[0]).Distinct().Count());
        Assert.False(controller.Partition("orders").HasTarget);
        Arrive(controller);
        controller.Run(controller.Machine.DecideSetMetadataVoters([1, 2, 3, 4]));
        controller.Run(controller.Machine.DecideSetMetadataVoters([4]));
        Assert.All(controller.Topic(Offsets).Partitions, static p => Assert.False(p.HasTarget));
    }

    [Fact]
    public void Replicas_of_an_internal_topic_that_an_operator_chose_stay()
    {
        var controller = GrownFromOne(brokers: 3);
        CreateOffsets(controller, seeds: 1);
        controller.Reassign(Offsets, 0, [2, 3]);
        var withWitness = controller.Row(Offsets, 0, epoch: 5, voters: [2, 3]) with
        {
            Voters = controller.Partition(Offsets).Target,
        };
        controller.Run(controller.Machine.DecideReportPartitions(new(2), [withWitness]));
        Assert.False(controller.Partition(Offsets).HasTarget);

        controller.Run(controller.Machine.DecideAutoJoinVoters([1, 2, 3]));

        Assert.False(controller.Partition(Offsets).HasTarget);
        Assert.True(controller.Partition(Offsets, 1).HasTarget);
        Arrive(controller);
        controller.Reassign(Offsets, 1, [3]);
        controller.Report(3, Offsets, 1, epoch: 9, voters: [3]);
        Assert.Empty(controller.Machine.DecideAutoJoinVoters([1, 2, 3]).Records);
        Assert.Equal(3, Assert.Single(controller.Partition(Offsets, 1).Assignment).Node.Value);
    }

    [Fact]
    public void The_successor_of_a_drained_voter_adds_no_replicas_to_internal_topics()
    {
        var controller = GrownFromOne(brokers: 1);
        CreateOffsets(controller, seeds: 1);
        Register(controller, 2);
        foreach (var partition in controller.Topic(Offsets).Partitions)
            controller.Reassign(Offsets, partition.Index, [2]);
        Arrive(controller);

        controller.Run(controller.Machine.DecideSetMetadataVoters([1, 2]));

        Assert.All(controller.Topic(Offsets).Partitions, static p => Assert.False(p.HasTarget));
    }

    private static Controller GrownFromOne(int brokers)
    {
        var controller = new Controller(brokers);
        controller.Run(controller.Machine.DecideSetMetadataVoters([1]));
        return controller;
    }

    private static ImmutableSortedSet<int> Seats(Controller controller, params int[] seeds) =>
        MetadataMachine.FindAutoJoinVoters(controller.Image, [.. seeds]);

    private static void Register(Controller controller, params int[] brokers)
    {
        foreach (var id in brokers)
            controller.Run(controller.Machine.DecideRegisterBroker(Controller.Broker(id)));
    }

    private static void CreateOffsets(Controller controller, int seeds) =>
        Assert.Equal(
            ErrorCode.None,
            controller.Run(controller.Machine.DecideCreateInternalTopic(Offsets, controller.NextId(), seeds)).Error
        );

    /// <summary>Completes all reassignments of the topic.</summary>
    private static void Arrive(Controller controller)
    {
        foreach (var partition in controller.Topic(Offsets).Partitions.Where(static p => p.HasTarget))
        {
            int[] voters = [.. partition.Target.Select(static r => r.Node.Value)];
            controller.Report(voters[0], Offsets, partition.Index, epoch: 7, voters);
        }

        Assert.All(controller.Topic(Offsets).Partitions, static p => Assert.False(p.HasTarget));
    }
}
