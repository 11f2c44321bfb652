using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Tests.Metadata;

public class ReassignmentTests
{
    [Fact]
    public void A_reassignment_is_pending_until_the_Raft_group_matches_its_target()
    {
        var controller = WithTopic();

        Assert.Equal(ErrorCode.None, controller.Reassign("t", 0, [4, 2, 3]).Error);
        var moving = controller.Partition("t");
        Assert.Equal([4, 2, 3, 1], moving.Replicas.Select(static n => n.Value));
        Assert.Equal("4 out 1", $"{string.Join(",", moving.Adding)} out {string.Join(",", moving.Removing)}");

        controller.Report(1, "t", 0, epoch: 1, [1, 2, 3], learners: [4], index: 2);
        controller.Report(1, "t", 0, epoch: 1, [1, 2, 3, 4], index: 3);
        Assert.True(controller.Partition("t").HasTarget);

        controller.Report(1, "t", 0, epoch: 1, [2, 3, 4], index: 4);
        var moved = controller.Partition("t");
        Assert.False(moved.HasTarget);
        Assert.Equal([4, 2, 3], moved.Replicas.Select(static n => n.Value));
        Assert.Equal(4, moved.PreferredLeader.Value);
        Assert.True(moved.IsPlacedOn(controller.Identity(4)));
        Assert.False(moved.IsPlacedOn(controller.Identity(1)));
    }

    [Fact]
    public void A_replica_from_another_data_directory_does_not_satisfy_the_target()
    {
        var controller = WithTopic();
        controller.Reassign("t", 0, [4, 2, 3]);
        var row = controller.Row("t", 0, 1, [2, 3, 4]);
        row = row with { Voters = row.Voters.Replace(controller.Identity(4), Controller.Broker(4, uuid: 5).Identity) };

        controller.Run(controller.Machine.DecideReportPartitions(new NodeId(2), [row]));

        Assert.True(controller.Partition("t").HasTarget);
    }

    [Fact]
    public void A_broker_that_is_wiped_while_the_only_replica_moves_to_it_is_still_the_target()
    {
        var controller = WithTopic();
        Assert.Equal(
            ErrorCode.None,
            controller.Run(controller.Machine.DecideReassign([new("t", 0, [4])], true)).Single().Error
        );
        controller.Run(controller.Machine.DecideFenceBroker(new NodeId(4), fenced: true));

        controller.Run(controller.Machine.DecideRegisterBroker(Controller.Broker(4, uuid: 9)));

        Assert.Equal([controller.Image.Brokers[4].Identity], controller.Partition("t").Target);
    }

    [Fact]
    public void Reordering_the_same_replicas_takes_effect_immediately()
    {
        var controller = WithTopic();

        controller.Reassign("t", 0, [3, 1, 2]);

        Assert.False(controller.Partition("t").HasTarget);
        Assert.Equal(3, controller.Partition("t").PreferredLeader.Value);
        Assert.Empty(controller.Machine.DecideReassign([new("t", 0, [3, 1, 2])], false).Records);
    }

    [Fact]
    public void A_reassignment_that_has_not_started_is_cancelled_immediately()
    {
        var controller = WithTopic();
        controller.Reassign("t", 0, [4, 2, 3]);

        Assert.Equal(ErrorCode.None, controller.Reassign("t", 0, null).Error);

        Assert.False(controller.Partition("t").HasTarget);
        Assert.Equal([1, 2, 3], controller.Partition("t").Replicas.Select(static n => n.Value));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(1, 2, 4)]
    [InlineData(1, 2, 3, 4)]
    public void A_cancellation_that_overtakes_the_leaders_report_still_restores_the_assignment(params int[] target)
    {
        var controller = WithTopic();
        controller.Reassign("t", 0, [.. target]);
        controller.Reassign("t", 0, null);
        controller.Report(1, "t", 0, epoch: 1, [.. target], index: 5);

        controller.Run(MetadataMachine.DecideReconcileWitnesses(controller.Image));

        Assert.Equal([1, 2, 3], controller.Partition("t").Target.Select(static r => r.Node.Value));
        controller.Report(1, "t", 0, epoch: 1, [1, 2, 3], index: 9);
        controller.Run(MetadataMachine.DecideReconcileWitnesses(controller.Image));
        Assert.False(controller.Partition("t").HasTarget);
    }

    [Fact]
    public void A_reassignment_that_has_changed_the_Raft_group_is_rolled_back_by_the_leader()
    {
        var controller = WithTopic();
        controller.Reassign("t", 0, [4, 2, 3]);
        controller.Report(1, "t", 0, epoch: 1, [1, 2, 3], learners: [4], index: 2);

        Assert.Equal(ErrorCode.None, controller.Reassign("t", 0, null).Error);

        var back = controller.Partition("t");
        Assert.Equal(back.Assignment, back.Target);
        Assert.Equal(" out 4", $"{string.Join(",", back.Adding)} out {string.Join(",", back.Removing)}");
        Assert.Equal(ErrorCode.NoReassignmentInProgress, controller.Reassign("t", 0, null).Error);
        controller.Report(1, "t", 0, epoch: 1, [1, 2, 3], index: 3);
        Assert.False(controller.Partition("t").HasTarget);
        Assert.Equal([1, 2, 3], controller.Partition("t").Replicas.Select(static n => n.Value));
    }

    [Fact]
    public void A_target_may_keep_a_replica_on_an_unregistered_broker_but_not_add_one()
    {
        var controller = WithTopic();
        var lost = controller.Identity(3);
        controller.Run(controller.Machine.DecideUnregisterBroker(new NodeId(2)));
        controller.Run(controller.Machine.DecideUnregisterBroker(new NodeId(3)));

        Assert.Equal(ErrorCode.None, controller.Reassign("t", 0, [1, 4, 3]).Error);

        Assert.Equal(lost, controller.Partition("t").Target[2]);
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, controller.Reassign("t", 0, [1, 4, 2]).Error);
    }

    [Fact]
    public void Cancelling_a_redirected_reassignment_restores_the_original_replicas()
    {
        var controller = WithTopic();
        controller.Reassign("t", 0, [4, 2, 3]);
        controller.Report(1, "t", 0, epoch: 1, [1, 2, 3, 4], index: 2);

        controller.Reassign("t", 0, [4, 1, 2]);
        controller.Reassign("t", 0, null);

        Assert.Equal([1, 2, 3], controller.Partition("t").Target.Select(static r => r.Node.Value));
    }

    [Fact]
    public void The_number_of_replicas_changes_only_when_that_is_allowed()
    {
        var controller = WithTopic();

        var rejected = controller.Reassign("t", 0, [1], allowFactorChange: false);
        Controller.AssertRefused(
            ErrorCode.InvalidReplicationFactor,
            "The replication factor is changed from 3 to 1",
            rejected.Error,
            rejected.Message
        );

        controller.Reassign("t", 0, [1]);
        controller.Report(1, "t", 0, epoch: 1, [1], index: 2);
        Assert.Equal(1, controller.Topic("t").ReplicationFactor);
    }

    [Fact]
    public void Invalid_requests_are_rejected_with_the_Kafka_error_messages()
    {
        var controller = WithTopic();
        Refused(ErrorCode.NoReassignmentInProgress, "No partition reassignment is in progress.", "t", 0, null);
        Refused(ErrorCode.UnknownTopicOrPartition, "Unable to find a topic named u.", "u", 0, [1]);
        Refused(ErrorCode.UnknownTopicOrPartition, "Unable to find partition t:1.", "t", 1, [1]);
        Refused(
            ErrorCode.InvalidReplicaAssignment,
            "The manual partition assignment includes an empty replica list.",
            "t",
            0,
            []
        );
        Refused(
            ErrorCode.InvalidReplicaAssignment,
            "The manual partition assignment includes an invalid broker ID: -2.",
            "t",
            0,
            [1, -2]
        );
        Refused(
            ErrorCode.InvalidReplicaAssignment,
            "The manual partition assignment includes broker 9, but no such broker is registered.",
            "t",
            0,
            [1, 9]
        );
        Refused(
            ErrorCode.InvalidReplicaAssignment,
            "The manual partition assignment includes the broker 1 more than once.",
            "t",
            0,
            [1, 2, 1]
        );

        void Refused(ErrorCode error, string text, string topic, int partition, int[]? replicas)
        {
            var before = controller.Image;
            var result = controller.Reassign(topic, partition, replicas);
            Controller.AssertRefused(error, text, result.Error, result.Message);
            Assert.Same(before, controller.Image);
        }
    }

    [Fact]
    public void Later_rows_of_a_request_see_what_the_earlier_ones_decided()
    {
        var controller = WithTopic();

        var results = controller.Run(
            controller.Machine.DecideReassign([new("t", 0, [4, 2, 3]), new("t", 0, null), new("t", 0, null)], false)
        );

        Assert.Equal(
            [ErrorCode.None, ErrorCode.None, ErrorCode.NoReassignmentInProgress],
            results.Select(static r => r.Error)
        );
        Assert.False(controller.Partition("t").HasTarget);
    }

    [Fact]
    public void Reassignments_and_partition_states_are_restored_from_a_snapshot()
    {
        var controller = WithTopic();
        controller.Run(controller.Machine.DecideCreatePartitions([new() { Topic = "t", Count = 3 }], false));
        controller.Reassign("t", 0, [4, 2, 3]);
        controller.Report(2, "t", 0, epoch: 3, [2, 3, 4], index: 9);
        controller.Reassign("t", 0, [1, 2, 3]);
        controller.Reassign("t", 1, [1, 2]);

        var restored = new MetadataMachine(controller.Lookup);
        restored.Restore(Controller.Snapshot(controller.Image));

        Assert.Equal(Controller.Describe(controller.Image), Controller.Describe(restored.Image));
        Assert.True(restored.Image.TopicsByName["t"].Partitions[0].HasTarget);
    }

    [Theory]
    [InlineData(new[] { 1, 2, 3, 4 }, 4)]
    [InlineData(new[] { 1, 2, 4 }, 3)]
    [InlineData(new[] { 4 }, 3)]
    public void A_partition_added_during_a_reassignment_gets_the_larger_replication_factor(int[] target, int factor)
    {
        var controller = WithTopic();
        controller.Reassign("t", 0, [.. target]);

        controller.Run(controller.Machine.DecideCreatePartitions([new() { Topic = "t", Count = 2 }], false));

        Assert.Equal(factor, controller.Topic("t").Partitions[1].Replicas.Length);
    }

    private static Controller WithTopic()
    {
        var controller = new Controller(4);
        controller.Run(controller.Machine.DecideCreateTopics([controller.Assigned("t", [1, 2, 3])], false));
        return controller;
    }
}
