using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Tests.Metadata;

public class WitnessTests
{
    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 3)]
    [InlineData(3, 3)]
    [InlineData(4, 5)]
    public void An_even_replica_count_gets_a_witness_on_a_separate_broker(short factor, int voters)
    {
        var controller = new Controller(5);

        var created = controller.Create("t", 20, factor);

        Assert.Equal(factor, created.ReplicationFactor);
        foreach (var partition in controller.Topic("t").Partitions)
        {
            Assert.Equal(voters, partition.Assignment.Select(static r => r.Node).Distinct().Count());
            Assert.Equal(factor, partition.Replicas.Length);
            Assert.Equal(factor, partition.State.InSync.Length);
            Assert.Equal(voters > factor, partition.Assignment[^1].IsWitness);
        }
    }

    [Fact]
    public void Witnesses_are_spread_evenly()
    {
        var controller = new Controller(5);

        controller.Create("t", 50, 2);
        controller.Run(controller.Machine.DecideCreatePartitions([new() { Topic = "t", Count = 100 }], false));

        Assert.All(controller.Topic("t").Partitions.GroupBy(static p => WitnessOf(p)), static held =>
            Assert.InRange(held.Count(), 18, 22)
        );
    }

    [Fact]
    public void A_witness_prefers_a_rack_without_a_replica()
    {
        var controller = new Controller(6, static id => $"rack{id % 3}");

        controller.Create("t", 30, 2);

        Assert.All(controller.Topic("t").Partitions, p =>
            Assert.Equal(3, p.Assignment.Select(r => controller.Image.Brokers[r.Node.Value].Rack).Distinct().Count())
        );
    }

    [Fact]
    public void Replicas_that_a_client_chose_get_a_witness_as_well()
    {
        var controller = new Controller(3);

        controller.Run(controller.Machine.DecideCreateTopics([controller.Assigned("t", [1, 3])], false));
        controller.Run(
            controller.Machine.DecideCreatePartitions(
                [
                    new()
                    {
                        Topic = "t",
                        Count = 2,
                        Assignments =
                        [
                            [2, 1],
                        ],
                    },
                ],
                false
            )
        );
        controller.Run(controller.Machine.DecideAutoCreateTopics([controller.New("one")], 3));

        Assert.Equal([2, 3], controller.Topic("t").Partitions.Select(WitnessOf));
        Assert.Equal(0, WitnessOf(controller.Partition("one")));
    }

    [Fact]
    public void Without_a_free_broker_the_witness_is_added_when_the_next_broker_registers()
    {
        var controller = new Controller(2);
        controller.Create("t", 1, 2);
        Lead(controller, 0);
        ReconcileWitnesses(controller);
        Assert.True(controller.Partition("t").LacksWitness);

        Register(controller, 3);
        ReconcileWitnesses(controller);

        Assert.Equal(controller.Identity(3).AsWitness(), controller.Partition("t").Target[^1]);
        Assert.Equal(2, controller.Partition("t").Replicas.Length);
        Assert.Equal(ErrorCode.NoReassignmentInProgress, controller.Reassign("t", 0, null).Error);

        Reach(controller);
        Assert.Equal((false, 3), (controller.Partition("t").HasTarget, WitnessOf(controller.Partition("t"))));
        Assert.False(controller.Partition("t").LacksWitness);
    }

    [Fact]
    public void A_fenced_broker_gets_a_witness_only_of_a_new_partition()
    {
        var controller = new Controller(3);
        controller.Run(controller.Machine.DecideFenceBroker(new NodeId(3), fenced: true));
        controller.Run(
            controller.Machine.DecideCreateTopics(
                [controller.Assigned("new", [1, 2]), controller.Assigned("t", [1])],
                false
            )
        );
        Lead(controller, 0);

        controller.Reassign("t", 0, [1, 2]);

        Assert.Equal(3, WitnessOf(controller.Partition("new")));
        Assert.Equal(2, controller.Partition("t").Target.Length);
    }

    [Fact]
    public void Many_partitions_get_their_witnesses_a_few_at_a_time()
    {
        var controller = new Controller(2);
        controller.Create("t", 110, 2);
        for (var i = 0; i < 110; i++)
            Lead(controller, i);
        Register(controller, 3);

        var moved = 0;
        for (var round = 0; round < 2; round++)
        {
            ReconcileWitnesses(controller);
            var moving = controller.Topic("t").Partitions.Where(static p => p.HasTarget).ToList();
            Assert.InRange(moving.Count, 1, 100);
            Assert.Empty(MetadataMachine.DecideReconcileWitnesses(controller.Image).Records);
            foreach (var partition in moving)
                Reach(controller, partition.Index);
            moved += moving.Count;
        }

        Assert.Equal(110, moved);
    }

    [Fact]
    public void A_partition_without_a_majority_is_left_alone_until_it_has_one()
    {
        var controller = new Controller(2);
        controller.Create("t", 1, 2);
        Lead(controller, 0);
        Register(controller, 3);
        controller.Run(
            controller.Machine.DecideFenceBroker(controller.Partition("t").Assignment[1].Node, fenced: true)
        );

        Assert.Empty(MetadataMachine.DecideReconcileWitnesses(controller.Image).Records);
    }

    [Fact]
    public void A_witness_whose_broker_is_unregistered_goes_to_another()
    {
        var controller = WithTopic(4);
        var lost = new NodeId(WitnessOf(controller.Partition("t")));
        controller.Run(controller.Machine.DecideFenceBroker(lost, fenced: true));
        Assert.Empty(MetadataMachine.DecideReconcileWitnesses(controller.Image).Records);

        controller.Run(controller.Machine.DecideUnregisterBroker(lost));
        ReconcileWitnesses(controller);

        Assert.Equal(7 - lost.Value, controller.Partition("t").Target[^1].Node.Value);
        Reach(controller);
        Assert.Equal(7 - lost.Value, WitnessOf(controller.Partition("t")));
    }

    [Theory]
    [InlineData(4, 1)]
    [InlineData(3, 0)]
    public void A_reassignment_does_not_wait_for_a_witness_on_an_unregistered_broker(int brokers, int witnesses)
    {
        var controller = new Controller(brokers);
        controller.Run(controller.Machine.DecideCreateTopics([controller.Assigned("t", [1])], false));
        Lead(controller, 0);
        controller.Reassign("t", 0, [1, 2]);
        var lost = controller.Partition("t").Target[^1].Node;
        controller.Run(controller.Machine.DecideFenceBroker(lost, fenced: true));
        controller.Run(controller.Machine.DecideUnregisterBroker(lost));

        ReconcileWitnesses(controller);

        var target = controller.Partition("t").Target;
        Assert.Equal([1, 2], target.Copies().Brokers());
        Assert.DoesNotContain(lost.Value, target.Brokers());
        Assert.Equal(witnesses, target.Count(static replica => replica.IsWitness));
        Assert.Empty(MetadataMachine.DecideReconcileWitnesses(controller.Image).Records);
    }

    [Fact]
    public void A_witness_on_a_wiped_broker_is_replaced_by_a_new_witness_there()
    {
        var controller = WithTopic(3);
        var before = controller.Partition("t").Assignment[^1];
        controller.Run(controller.Machine.DecideFenceBroker(before.Node, fenced: true));

        controller.Run(controller.Machine.DecideRegisterBroker(Controller.Broker(3, uuid: 9)));

        var after = controller.Partition("t").Target[^1];
        Assert.Equal((before.Node, true), (after.Node, after.IsWitness));
        Assert.NotEqual(before, after);
        Assert.Equal([1, 2], controller.Partition("t").Replicas.Select(static n => n.Value));
        Assert.False(controller.Partition("t").IsReassigning);
    }

    [Fact]
    public void Reassignment_drops_the_witness_for_an_odd_replica_count_and_adds_one_for_an_even_count()
    {
        var controller = WithTopic(3);

        Assert.Equal(ErrorCode.None, controller.Reassign("t", 0, [1, 2, 3]).Error);
        Assert.True(controller.Partition("t").IsReassigning);
        Reach(controller);
        Assert.Equal([1, 2, 3], controller.Partition("t").Assignment.Copies().Select(static r => r.Node.Value));
        Assert.Null(controller.Partition("t").Assignment.FindWitness());

        controller.Reassign("t", 0, [3, 1]);
        Reach(controller);
        Assert.Equal([3, 1], controller.Partition("t").Replicas.Select(static n => n.Value));
        Assert.Equal(2, WitnessOf(controller.Partition("t")));
    }

    [Fact]
    public void A_replica_can_be_reassigned_to_the_broker_that_holds_the_witness()
    {
        var controller = WithTopic(3);

        Assert.Equal(ErrorCode.None, controller.Reassign("t", 0, [1, 3], allowFactorChange: false).Error);

        var moving = controller.Partition("t");
        Assert.Equal(
            [controller.Identity(1), controller.Identity(3), controller.Identity(2).AsWitness()],
            moving.Target
        );
        Assert.Equal("3 out 2", $"{string.Join(",", moving.Adding)} out {string.Join(",", moving.Removing)}");
    }

    [Fact]
    public void A_cancelled_reassignment_restores_the_witness()
    {
        var controller = WithTopic(3);
        controller.Reassign("t", 0, [1, 3]);
        controller.Report(1, "t", 0, epoch: 1, [1, 2], learners: [3], index: 5);

        Assert.Equal(ErrorCode.None, controller.Reassign("t", 0, null).Error);

        Assert.Equal(
            [controller.Identity(1), controller.Identity(2), controller.Identity(3).AsWitness()],
            controller.Partition("t").Target
        );
        Assert.True(controller.Partition("t").IsReassigning);
        Reach(controller);
        Assert.False(controller.Partition("t").HasTarget);
    }

    [Fact]
    public void A_witness_is_never_in_the_ISR()
    {
        var controller = WithTopic(3);
        var row = controller.Row("t", 0, 1, [1, 2]);

        controller.Run(
            controller.Machine.DecideReportPartitions(
                new NodeId(1),
                [row with { Voters = controller.Partition("t").Assignment, InSync = [new(1), new(2), new(3)] }]
            )
        );

        Assert.Equal([1, 2], controller.Partition("t").State.InSync.Select(static n => n.Value));
    }

    /// <summary>A cluster with a one-partition topic on brokers 1 and 2, led by broker 1.</summary>
    private static Controller WithTopic(int brokers)
    {
        var controller = new Controller(brokers);
        controller.Run(controller.Machine.DecideCreateTopics([controller.Assigned("t", [1, 2])], false));
        Lead(controller, 0);
        return controller;
    }

    private static void Register(Controller controller, params int[] ids)
    {
        foreach (var id in ids)
            Assert.True(controller.Run(controller.Machine.DecideRegisterBroker(Controller.Broker(id))).Succeeded);
    }

    private static void ReconcileWitnesses(Controller controller) =>
        controller.Run(MetadataMachine.DecideReconcileWitnesses(controller.Image));

    /// <summary>The first replica reports itself as leader, with the initial replica set.</summary>
    private static void Lead(Controller controller, int partition) =>
        Report(controller, partition, controller.Partition("t", partition).Assignment);

    /// <summary>The leader reports that the Raft group matches the target assignment.</summary>
    private static void Reach(Controller controller, int partition = 0) =>
        Report(controller, partition, controller.Partition("t", partition).Target);

    private static void Report(
        Controller controller,
        int partition,
        System.Collections.Immutable.ImmutableArray<ReplicaIdentity> voters
    )
    {
        var leader = voters[0].Node;
        var epoch = controller.Partition("t", partition).LeaderEpoch.Value + 1;
        var row = controller.Row("t", partition, Math.Max(1, epoch), []) with
        {
            Voters = voters,
            InSync = [.. voters.Copies().Select(static v => v.Node)],
        };
        Assert.True(controller.Run(controller.Machine.DecideReportPartitions(leader, [row])).Succeeded);
    }

    private static int WitnessOf(PartitionImage partition) => partition.Assignment.FindWitness()?.Node.Value ?? 0;
}
