using System.Collections.Immutable;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Tests.Metadata;

public class PartitionStateTests
{
    [Fact]
    public void Before_the_first_report_nobody_leads_and_no_epoch_is_invented()
    {
        var partition = WithTopic().Partition("t");

        Assert.Equal((NodeId.None, Term.None), (partition.Leader, partition.LeaderEpoch));
        Assert.False(partition.State.IsReported);
        Assert.Equal(partition.InitialVoters, partition.State.Voters);
    }

    [Fact]
    public void The_report_with_the_higher_epoch_wins_in_any_order()
    {
        var controller = WithTopic();

        controller.Report(2, "t", 0, epoch: 5, [1, 2, 3]);
        controller.Report(1, "t", 0, epoch: 4, [1, 2, 3], index: 99);

        Assert.Equal((2, 5), (controller.Partition("t").Leader.Value, controller.Partition("t").LeaderEpoch.Value));
    }

    [Fact]
    public void Within_an_epoch_the_highest_numbered_report_wins_in_any_order()
    {
        var controller = WithTopic();

        controller.Report(1, "t", 0, epoch: 1, [1, 2, 3], index: 7, number: 5);
        controller.Report(1, "t", 0, epoch: 1, [1, 2], index: 6, number: 4);
        Assert.Equal(3, controller.Partition("t").State.Voters.Length);

        controller.Report(1, "t", 0, epoch: 1, [1, 2, 3], inSync: [1, 3], index: 7, number: 6);
        controller.Report(1, "t", 0, epoch: 1, [1, 2, 3], index: 7, number: 5);
        Assert.Equal([1, 3], controller.Partition("t").State.InSync.Select(static n => n.Value));
    }

    [Fact]
    public void A_report_that_arrives_again_writes_nothing()
    {
        var controller = WithTopic();
        controller.Report(1, "t", 0, epoch: 1, [1, 2, 3], number: 1);

        Assert.Empty(
            controller
                .Machine.DecideReportPartitions(new NodeId(1), [controller.Row("t", 0, 1, [1, 2, 3], number: 1)])
                .Records
        );
    }

    [Fact]
    public void One_epoch_has_one_leader()
    {
        var controller = WithTopic();
        controller.Report(1, "t", 0, epoch: 3, [1, 2, 3]);

        var result = controller.Report(2, "t", 0, epoch: 3, [1, 2, 3]);

        Assert.Equal(ErrorCode.InvalidRequest, result.Error);
        Assert.Equal(1, controller.Partition("t").Leader.Value);
    }

    [Fact]
    public void Reports_from_unknown_brokers_and_for_invalid_groups_are_rejected()
    {
        var controller = WithTopic();

        Assert.Equal(ErrorCode.BrokerIdNotRegistered, controller.Report(9, "t", 0, epoch: 1, [1, 2, 3]).Error);
        Assert.Equal(ErrorCode.InvalidRequest, controller.Report(1, "t", 0, epoch: 0, [1]).Error);
        Assert.Equal(ErrorCode.InvalidRequest, controller.Report(1, "t", 0, epoch: 1, [1], number: 0).Error);
        Assert.Equal(ErrorCode.InvalidRequest, controller.Report(1, "t", 0, epoch: 1, []).Error);
        var tooMany = Enumerable
            .Repeat(controller.Row("t", 0, 1, [1]), MetadataMachine.ReportRowsMax + 1)
            .ToImmutableArray();
        Assert.Equal(
            ErrorCode.InvalidRequest,
            controller.Machine.DecideReportPartitions(new NodeId(1), tooMany).Result.Error
        );
    }

    [Fact]
    public void Reports_for_deleted_topics_are_ignored()
    {
        var controller = WithTopic();
        var row = controller.Row("t", 0, 1, [1, 2, 3]);
        var beyond = row with { Group = row.Group with { Partition = 7 } };
        controller.Run(controller.Machine.DecideDeleteTopics([new("t", Guid.Empty)]));

        var decision = controller.Machine.DecideReportPartitions(new NodeId(1), [row, beyond]);

        Assert.True(decision.Result.Succeeded);
        Assert.Empty(decision.Records);
    }

    [Fact]
    public void The_ISR_contains_only_voters_and_an_outgoing_leader()
    {
        var controller = WithTopic();

        controller.Report(1, "t", 0, epoch: 1, [2, 3], learners: [1], inSync: [1, 2, 4]);

        Assert.Equal([1, 2], controller.Partition("t").State.InSync.Select(static n => n.Value));
    }

    [Fact]
    public void Fencing_moves_no_leadership()
    {
        var controller = WithTopic();
        controller.Report(1, "t", 0, epoch: 2, [1, 2, 3]);

        controller.Run(controller.Machine.DecideFenceBroker(new NodeId(1), fenced: true));

        Assert.Equal((1, 2), (controller.Partition("t").Leader.Value, controller.Partition("t").LeaderEpoch.Value));
    }

    [Fact]
    public void A_wiped_broker_is_added_back_to_its_former_partitions()
    {
        var controller = WithTopic();
        controller.Create("alone");
        var alone = controller.Partition("alone").Assignment[0].Node;
        controller.Run(controller.Machine.DecideFenceBroker(alone, fenced: true));
        var outsider = Controller.Broker(alone.Value, uuid: 9).Identity;

        controller.Run(controller.Machine.DecideRegisterBroker(Controller.Broker(alone.Value, uuid: 9)));

        var partition = controller.Partition("t");
        Assert.Contains(outsider, partition.Target);
        Assert.DoesNotContain(outsider, partition.State.Voters);
        Assert.Equal(partition.Assignment.Select(static r => r.Node), partition.Target.Select(static r => r.Node));
        Assert.Empty(partition.Adding);
        Assert.Equal([outsider], controller.Partition("alone").Target);
        Assert.DoesNotContain(outsider, controller.Partition("alone").State.Voters);
    }

    private static Controller WithTopic()
    {
        var controller = new Controller(4);
        controller.Run(controller.Machine.DecideCreateTopics([controller.Assigned("t", [1, 2, 3])], false));
        return controller;
    }
}
