using RaftLog.Admin.Status;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Server.Cluster.Balancing;

namespace RaftLog.Server.Tests.Cluster;

public sealed class BalancerTests
{
    [Fact]
    public void A_new_broker_gets_its_share_of_replicas_and_leaders_in_batches()
    {
        var model = OnFirstThree("----");

        Assert.Equal(BalancerStatus.Balanced, model.Converge());
        Assert.Equal([9, 9, 9, 9], model.Counts);
        Assert.All(model.Partitions.CountBy(static each => each.PreferredLeader), static led =>
            Assert.InRange(led.Value, 2, 4)
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Nothing_more_starts_while_the_limit_is_reached(bool isRepair)
    {
        var model = OnFirstThree("----");
        if (isRepair)
            model.Stop(3);

        Assert.Equal((BalancerModel.ReassignmentsMax, 0), (model.Step().Started, model.Step().Started));
    }

    [Fact]
    public void Replicas_and_the_vote_of_a_broker_are_replaced_only_after_the_timeout_and_in_its_rack()
    {
        var model = OnFirstThree("abcac");
        model.Stop(3, isOverdue: false);
        Assert.Equal(
            (BalancerStatus.Waiting, 0, null),
            (model.Converge(), model.Counts[4], model.NewRound().PlanVoterChange())
        );

        model.Overdue.Add(3);

        Assert.Equal((3, 5), model.NewRound().PlanVoterChange());
        Assert.Equal(BalancerStatus.Constrained, model.Converge());
        Assert.Equal([6, 12, 0, 6, 12], model.Counts);
    }

    [Fact]
    public void A_repair_without_a_free_rack_is_corrected_when_the_rack_returns()
    {
        var model = OnFirstThree("abca");
        model.Stop(3);
        model.Converge();
        Assert.Equal([12, 12, 0, 12], model.Counts);

        model.AddBroker('c');
        model.Converge();

        Assert.Equal([6, 12, 0, 6, 12], model.Counts);
    }

    [Fact]
    public void The_replicas_of_a_broker_that_was_unregistered_without_a_drain_are_recreated()
    {
        var model = OnFirstThree("----");
        model.Stop(3, isOverdue: false);
        model.Run(model.Machine.DecideUnregisterBroker(new(3)));

        Assert.Equal(BalancerStatus.Balanced, model.Converge());
        Assert.Equal([12, 12, 0, 12], model.Counts);
    }

    [Fact]
    public void A_broker_in_maintenance_is_never_replaced()
    {
        var model = OnFirstThree("----");
        model.SwitchOn(3, OperationsConfigs.MaintenanceMode);
        model.Stop(3);

        Assert.Equal(
            (BalancerStatus.Waiting, 0, null),
            (model.Converge(), model.Counts[3], model.NewRound().PlanVoterChange())
        );
    }

    [Theory]
    [InlineData("---", "no other broker can take t0-0", 3)]
    [InlineData("-----", "no healthy majority", 2, 3)]
    [InlineData("------", "half of the brokers", 1, 2, 3)]
    public void An_impossible_or_unsafe_repair_is_blocked_with_its_reason(
        string racks,
        string reason,
        params int[] lost
    )
    {
        var model = OnFirstThree(racks);
        Array.ForEach(lost, broker => model.Stop(broker));

        var (status, started) = model.Step();

        Assert.Equal((BalancerStatus.Blocked, 0), (status.State, started));
        Assert.Contains(reason, status.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void Reassignments_to_a_broker_that_is_then_lost_are_taken_back()
    {
        var model = OnFirstThree("----");
        model.Step();
        model.Stop(4);

        Assert.Equal(BalancerStatus.Balanced, model.Converge());
        Assert.Equal([12, 12, 12, 0], model.Counts);
    }

    [Fact]
    public void A_lost_witness_is_replaced_and_no_witness_gives_up_its_vote_for_a_replica()
    {
        var model = new BalancerModel("---");
        model.AddTopic(6, 1, 1, 2);
        Assert.Equal((BalancerStatus.Constrained, 0), (model.Converge(), model.Counts[2]));

        model.AddBroker();
        model.Stop(3);
        model.Converge();

        Assert.All(model.Partitions, static each =>
            Assert.True(each.Assignment is [_, _, { IsWitness: true, Node.Value: 4 }])
        );
    }

    [Fact]
    public void Disk_usage_is_evened_out_without_changing_the_counts()
    {
        var model = new BalancerModel("--");
        model.AddTopic(6, 100, 1);
        model.AddTopic(6, 1, 2);

        Assert.Equal(BalancerStatus.Balanced, model.Converge());
        Assert.Equal([303, 303], model.Bytes);
    }

    [Fact]
    public void A_small_disk_is_relieved_and_an_excluded_broker_gets_nothing()
    {
        var model = new BalancerModel("---") { Capacities = { [1] = 100 } };
        model.SwitchOn(3, OperationsConfigs.BalancerExclude);
        model.AddTopic(10, 10, 1);
        model.AddTopic(10, 10, 2);

        Assert.Equal(BalancerStatus.Constrained, model.Converge());
        Assert.Equal([80, 120, 0], model.Bytes);
    }

    [Fact]
    public void The_full_disk_of_an_excluded_broker_is_relieved()
    {
        var model = new BalancerModel("--") { Capacities = { [1] = 100 } };
        model.SwitchOn(1, OperationsConfigs.BalancerExclude);
        model.AddTopic(10, 10, 1);

        model.Converge();

        Assert.Equal([80, 20], model.Bytes);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_broker_gets_no_replica_and_no_vote_until_it_is_stable(bool isRepair)
    {
        var model = OnFirstThree("----");
        model.Unstable.Add(4);
        if (isRepair)
            model.Stop(3);

        Assert.Equal((BalancerStatus.Waiting, 0), (model.Converge(), model.Counts[3]));
        Assert.Equal([1, 2, 3], model.Machine.Image.MetadataVoters);
        model.Unstable.Clear();
        Assert.Equal((BalancerStatus.Balanced, isRepair ? 12 : 9), (model.Converge(), model.Counts[3]));
    }

    [Fact]
    public void A_load_keeps_its_uptime()
    {
        var load = new BrokerLoad(1, 2, new Dictionary<Primitives.RaftGroupId, long>());

        Assert.Equal(4, BrokerLoad.Decode((load with { Uptime = TimeSpan.FromSeconds(4) }).Encode()).Uptime.Seconds);
    }

    [Fact]
    public void A_blocked_repair_stays_visible_while_the_other_partitions_are_balanced()
    {
        var model = OnFirstThree("-----");
        model.AddTopic(1, 1, 5);
        model.Stop(5);

        Assert.Equal(BalancerModel.ReassignmentsMax, model.Step().Started);
        Assert.Equal(BalancerStatus.Blocked, model.Step().Status.State);
        model.Report();

        Assert.Equal(BalancerStatus.Blocked, model.Converge());
        Assert.Equal([9, 9, 9, 9, 1], model.Counts);
    }

    [Fact]
    public void A_repair_does_not_wait_for_other_reassignments()
    {
        var model = OnFirstThree("-----");
        model.AddTopic(1, 1, 1, 2, 5);
        model.Stop(5);
        model.Run(
            model.Machine.DecideReassign(
                [.. Enumerable.Range(0, 12).Select(static index => new PartitionReassignment("t0", index, [1, 2, 4]))],
                false
            )
        );

        Assert.Equal(1, model.Step().Started);
    }

    [Fact]
    public void A_full_disk_is_relieved_although_its_replicas_have_left_the_ISR()
    {
        var model = new BalancerModel("----") { Capacities = { [3] = 100 }, Lagging = { 3 } };
        model.AddTopic(10, 10, 1, 2, 3);

        model.Converge();

        Assert.Equal([100, 100, 80, 20], model.Bytes);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_full_disk_is_relieved_without_touching_the_partitions_of_an_absent_broker(bool isInMaintenance)
    {
        var model = new BalancerModel("-----") { Capacities = { [3] = 100 } };
        model.AddTopic(5, 10, 1, 2, 3);
        model.AddTopic(1, 50, 1, 5, 3);
        if (isInMaintenance)
            model.SwitchOn(5, OperationsConfigs.MaintenanceMode);
        else
            model.Stop(5, isOverdue: false);

        Assert.Equal(BalancerStatus.Waiting, model.Converge());
        Assert.Equal([100, 50, 80, 20, 50], model.Bytes);
    }

    [Fact]
    public void Reassignments_to_a_disk_that_then_fills_up_are_taken_back()
    {
        var model = OnFirstThree("----");
        model.Step();
        model.Capacities[4] = 0;

        Assert.Equal(BalancerModel.ReassignmentsMax, model.Step().Started);
        model.Report();
        Assert.Equal([12, 12, 12, 0], model.Counts);
    }

    [Fact]
    public void An_outdated_plan_does_not_override_an_operator()
    {
        var model = OnFirstThree("----");
        var planned = model.Machine.Image;
        model.Run(model.Machine.DecideReassign([new("t0", 0, [4, 2, 3])], false));

        var results = model.Run(
            model.Machine.DecideBalance(planned, [new("t0", 0, [1, 2, 4]), new("t0", 1, [1, 2, 4])])
        );

        Assert.Equal(1, Assert.Single(results).Partition);
    }

    [Fact]
    public void Any_cluster_converges_and_keeps_its_replication_factors()
    {
        Assert.All(Enumerable.Range(0, 300), static seed =>
        {
            var random = new Random(seed);
            var model = new BalancerModel(random.GetString(seed % 2 == 0 ? "abc" : "-", random.Next(4, 8)));
            int[] brokers = [.. model.Capacities.Keys];
            for (var topic = 0; topic < 5; topic++)
            {
                random.Shuffle(brokers);
                model.AddTopic(random.Next(1, 7), 1L << random.Next(8), brokers[..random.Next(1, 4)]);
            }

            Array.ForEach(brokers, id => model.Capacities[id] = model.Bytes[id - 1] + random.Next(1000));
            var before = model.Partitions.Select(static each => each.Assignment.Length).ToList();
            model.Step();
            if (seed % 3 == 0)
                model.Stop(brokers[0]);
            model.AddTopic(1, 1, brokers[1]);

            model.Converge();

            Assert.Equal(
                before.Append(1).Order(),
                model.Partitions.Select(static each => each.Assignment.Length).Order()
            );
            Assert.All(brokers, id => Assert.InRange(model.Bytes[id - 1], 0, model.Capacities[id] + 1));
        });
    }

    private static BalancerModel OnFirstThree(string racks)
    {
        var model = new BalancerModel(racks);
        model.AddTopic(12, 1, 1, 2, 3);
        return model;
    }
}
