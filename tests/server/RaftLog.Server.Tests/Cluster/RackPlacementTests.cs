using RaftLog.Admin.Planning;
using RaftLog.Admin.Status;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;

namespace RaftLog.Server.Tests.Cluster;

/// <summary>Checks the placement of votes against an oracle that does not use <see cref="RackMap"/>.</summary>
public sealed class RackPlacementTests
{
    [Fact]
    public void Growth_keeps_the_replicas_and_the_witness_in_three_racks()
    {
        var model = new BalancerModel("abc");
        model.AddPlacedTopic(12, 2);
        Array.ForEach([.. "abc"], rack => model.AddBroker(rack));

        Assert.Equal(BalancerStatus.Balanced, model.Converge());
        Assert.Equal([4, 4, 4, 4, 4, 4], model.Counts);
        AssertSpread(model);
    }

    [Fact]
    public void A_drain_moves_replicas_and_witnesses_within_the_rack()
    {
        var model = new BalancerModel("abc");
        model.AddPlacedTopic(12, 2);
        Array.ForEach([.. "abc"], rack => model.AddBroker(rack));

        model.Reassign(static placement => placement.Drain(1));

        Assert.All(model.Partitions, static each => Assert.Equal([2, 3, 4], each.Assignment.Brokers().Order()));
    }

    [Fact]
    public void The_metadata_vote_returns_to_its_broker_after_a_long_rack_outage()
    {
        var model = new BalancerModel("abcabc");
        model.AddPlacedTopic(3, 3);
        Array.ForEach([3, 6], broker => model.Stop(broker));
        model.Converge();
        Assert.DoesNotContain(3, model.Machine.Image.MetadataVoters);

        Array.ForEach([3, 6], model.Start);

        Assert.Contains(RackRisk.Find(model.Machine.Image), static risk =>
            risk is { IsAvoidable: true, IncludesMetadata: true }
        );
        Assert.NotEqual(BalancerStatus.Balancing, model.Converge());
        Assert.Equal([1, 2, 3], model.Machine.Image.MetadataVoters);
    }

    [Fact]
    public void A_majority_in_one_rack_is_not_balanced_while_full_disks_prevent_the_correction()
    {
        var model = new BalancerModel("abca") { Capacities = { [3] = 0 } };
        model.AddTopic(1, 1, 1, 2, 4);

        var (status, started) = model.Step();

        Assert.Equal((BalancerStatus.Constrained, 0), (status.State, started));
        Assert.StartsWith("Rack a", status.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void A_manual_reassignment_into_the_rack_of_the_witness_moves_the_witness()
    {
        var model = new BalancerModel("abcabc");
        model.AddTopic(1, 1, 1, 2);
        var witness = model.Partitions.Single().Assignment[^1].Node.Value;

        model.Run(model.Machine.DecideReassign([new("t0", 0, [1, 9 - witness])], false));
        model.Report();

        AssertSpread(model);
    }

    [Theory]
    [InlineData("---", 3, "")]
    [InlineData("aaa", 3, "")]
    [InlineData("abc", 3, "")]
    [InlineData("abc", 1, "a unavoidable t0-0")]
    [InlineData("aba", 3, "a unavoidable metadata t0-0")]
    [InlineData("abac", 3, "a avoidable metadata t0-0")]
    public void Risks_name_the_rack_and_the_groups(string racks, int replicas, string expected)
    {
        var model = new BalancerModel(racks);
        model.AddTopic(1, 1, [.. Enumerable.Range(1, replicas)]);

        var risks =
            from risk in RackRisk.Find(model.Machine.Image)
            select $"{risk.Rack} {(risk.IsAvoidable ? "" : "un")}avoidable {(risk.IncludesMetadata ? "metadata " : "")}{string.Join(' ', risk.Partitions)}";

        Assert.Equal(expected, string.Join("; ", risks));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void After_any_joins_losses_and_drains_no_rack_holds_a_majority_that_it_need_not_hold(bool usesBalancer) =>
        Assert.All(Enumerable.Range(0, 250), seed =>
        {
            var random = new Random(seed);
            var racks = "abcd"[..random.Next(2, 5)];
            var model = new BalancerModel(random.GetString(racks, random.Next(3, 7)));
            for (var events = 0; events < 8; events++)
            {
                ApplyRandomEvent(model, random, racks, usesBalancer);
                if (random.Next(2) == 0)
                    continue;
                foreach (var broker in model.Capacities.Keys)
                    model.Start(broker);
                if (usesBalancer)
                    Assert.Contains(model.Converge(), (string[])[BalancerStatus.Balanced, BalancerStatus.Constrained]);
                else
                    model.Reassign(Rebalance);
                AssertSpread(model, includesMetadata: usesBalancer);
            }
        });

    [Fact]
    public void No_balancing_step_puts_more_votes_into_one_rack() => Assert.All(Enumerable.Range(0, 250), static seed =>
        {
            var random = new Random(seed);
            var model = new BalancerModel("abc" + random.GetString("abcd", 2));
            for (short replicas = 2; replicas <= 4; replicas++)
                model.AddPlacedTopic(random.Next(1, 9), replicas);
            Array.ForEach([.. random.GetString("abcd", 3)], rack => model.AddBroker(rack));
            model.Capacities[1] = model.Bytes[0];
            model.SwitchOn(1, OperationsConfigs.BalancerExclude);

            while (model.Step().Started > 0)
            {
                Assert.All(model.Partitions, each =>
                    Assert.InRange(
                        FullestRack(model, each.Wanted.Brokers()),
                        1,
                        FullestRack(model, each.Assignment.Brokers())
                    )
                );
                model.Report();
            }
        });

    private static void Rebalance(Placement placement)
    {
        placement.SpreadRacks();
        placement.BalanceReplicas();
        placement.BalanceLeaders();
    }

    private static void ApplyRandomEvent(BalancerModel model, Random random, string racks, bool usesBalancer)
    {
        var usable = UsableBrokers(model);
        var broker = usable[random.Next(usable.Count)];
        var isAllUp = !model.Machine.Image.Brokers.Values.Any(static each => each.IsFenced);
        switch (random.Next(5))
        {
            case 0:
                model.AddBroker(racks[random.Next(racks.Length)]);
                break;
            case 1 when isAllUp && usable.Count > 5:
                model.SwitchOn(broker, OperationsConfigs.BalancerExclude);
                model.Reassign(placement => placement.Drain(broker));
                Assert.All(model.Partitions, each => Assert.False(each.HasReplicaOn(new(broker))));
                break;
            case 2 when isAllUp:
                var lost = usable.FindAll(id => RackOf(model, id) == RackOf(model, broker) && random.Next(4) > 0);
                lost.Take(usable.Count - 1).ToList().ForEach(id => model.Stop(id));
                break;
            default:
                model.AddPlacedTopic(random.Next(1, 7), (short)random.Next(1, Math.Min(5, model.Capacities.Count) + 1));
                break;
        }

        if (usesBalancer && random.Next(2) == 0)
            model.Converge();
    }

    /// <summary>Asserts that every group survives the loss of any rack, if the usable brokers allow that.</summary>
    private static void AssertSpread(BalancerModel model, bool includesMetadata = true)
    {
        var groups = model.Partitions.Select(static each => each.State.Voters.Brokers()).ToList();
        if (includesMetadata)
            groups.Add([.. model.Machine.Image.MetadataVoters]);
        var rackSizes = UsableBrokers(model).CountBy(id => RackOf(model, id)).ToList();
        Assert.All(groups, voters =>
        {
            var minority = (voters.Count - 1) / 2;
            if (rackSizes.Sum(rack => Math.Min(rack.Value, minority)) >= voters.Count)
                Assert.InRange(FullestRack(model, voters), 1, minority);
        });
    }

    private static List<int> UsableBrokers(BalancerModel model) =>
        [
            .. model
                .Machine.Image.Brokers.Values.Where(each =>
                    !each.IsFenced && !model.Machine.Image.IsExcludedFromBalancing(each.Id)
                )
                .Select(static each => each.Id.Value),
        ];

    private static int FullestRack(BalancerModel model, List<int> voters) =>
        voters.CountBy(id => RackOf(model, id)).Max(static rack => rack.Value);

    private static string RackOf(BalancerModel model, int broker) => model.Machine.Image.Brokers[broker].Rack ?? "";
}
