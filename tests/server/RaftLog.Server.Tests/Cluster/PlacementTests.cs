using RaftLog.Admin.Planning;
using RaftLog.Primitives;

namespace RaftLog.Server.Tests.Cluster;

public class PlacementTests
{
    [Fact]
    public void A_new_broker_gets_its_share_of_each_topic_and_no_more_is_copied()
    {
        var partitions = Topic("small", 48, [1, 2, 3]).Concat(Topic("large", 4, [1, 2, 3])).ToList();
        var placement = new Placement(Brokers(4), partitions);

        placement.BalanceReplicas();

        Assert.Equal(39, placement.Reassignments.Sum(static move => move.Copies));
        Assert.Equal(3, placement.Reassignments.Count(static move => move.Partition.Topic == "large"));
    }

    [Fact]
    public void Leaders_are_balanced_without_copying_data()
    {
        var partitions = Topic("t", 9, [1, 2, 3]).ToList();
        var placement = new Placement(Brokers(3), partitions);

        placement.BalanceLeaders();

        Assert.Equal(
            [3, 3, 3],
            After(placement, partitions).CountBy(static p => p.Replicas[0]).Select(static led => led.Value)
        );
        Assert.All(placement.Reassignments, static move => Assert.Equal(0, move.Copies));
    }

    [Fact]
    public void A_replica_goes_to_a_rack_that_has_none_before_it_goes_to_an_empty_broker()
    {
        PlacementBroker[] brokers = [new(1, "a"), new(2, "b"), new(3, "a"), new(4, "b")];
        var placement = new Placement(brokers, Topic("t", 1, [1, 2]).Concat(Topic("other", 5, [4])));

        placement.Drain(2);

        Assert.Equal([1, 4], Assert.Single(placement.Reassignments).To);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_replica_goes_to_a_rack_mate_of_the_witness_and_not_to_its_broker(bool raisesFactor)
    {
        PlacementBroker[] brokers = [new(1, "a"), new(2, "b"), new(3, "c"), new(4, "c")];
        var partitions = Topic("t", 8, [1, 2]).Select(static each => each with { Witness = 3 });
        var placement = new Placement(brokers, partitions);

        if (raisesFactor)
            placement.TrySetReplicationFactor(3);
        else
            placement.BalanceReplicas();

        Assert.Contains(placement.Reassignments, static move => move.To.Contains(4));
        Assert.DoesNotContain(placement.Reassignments, static move => move.To.Contains(3));
    }

    [Fact]
    public void Draining_a_broker_never_reduces_the_replication_factor()
    {
        var placement = new Placement(Brokers(3), Topic("t", 1, [1, 2, 3]));

        Assert.Single(placement.Drain(3));
        Assert.Empty(placement.Reassignments);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public void Partitions_keep_their_preferred_leader_with_more_replicas_or_fewer(int replicas)
    {
        var placement = new Placement(Brokers(4), Topic("t", 4, [2, 1]));

        Assert.True(placement.TrySetReplicationFactor(replicas));

        Assert.Equal(
            Enumerable.Repeat((2, replicas), 4),
            placement.Reassignments.Select(static move => (move.To[0], move.To.Distinct().Count()))
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Any_cluster_keeps_its_replicas_and_racks_and_needs_no_second_plan(bool hasRacks)
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            List<PlacementBroker> brokers =
            [
                .. Brokers(random.Next(1, 8))
                    .Select(broker => broker with { Rack = hasRacks ? $"{random.Next(3)}" : null }),
            ];
            var used = brokers.Take(random.Next(1, brokers.Count + 1)).Select(static broker => broker.Id).ToList();
            var before = Enumerable
                .Range(0, random.Next(40))
                .Select(i => new PlacementPartition(
                    Name: new TopicPartition($"t{i % 3}", i),
                    Replicas: [.. used.OrderBy(_ => random.Next()).Take(1 + (i % 3))]
                ))
                .ToList();

            var plan = Balance(before);
            var after = After(plan, before);

            Assert.All(plan.Reassignments, move =>
                Assert.True(
                    move.To.Distinct().Count() == move.From.Count && RacksOf(move.To) >= RacksOf(move.From),
                    $"seed {seed}"
                )
            );
            var loads = brokers.ConvertAll(broker => after.Count(p => p.Replicas.Contains(broker.Id)));
            Assert.True(hasRacks || loads.Max() - loads.Min() <= 1, $"seed {seed}");
            Assert.False(Balance(after).Reassignments.Any(), $"seed {seed}");

            int RacksOf(IReadOnlyList<int> replicas) => replicas.DistinctBy(id => brokers[id - 1].Rack).Count();

            Placement Balance(List<PlacementPartition> partitions)
            {
                var placement = new Placement(brokers, partitions);
                placement.BalanceReplicas();
                placement.BalanceLeaders();
                return placement;
            }
        }
    }

    private static IEnumerable<PlacementBroker> Brokers(int count) =>
        Enumerable.Range(1, count).Select(static id => new PlacementBroker(id));

    private static IEnumerable<PlacementPartition> Topic(string name, int partitions, IReadOnlyList<int> replicas) =>
        Enumerable
            .Range(0, partitions)
            .Select(index => new PlacementPartition(new TopicPartition(name, index), replicas));

    private static List<PlacementPartition> After(Placement placement, List<PlacementPartition> before) =>
        before.ConvertAll(p => new PlacementPartition(
            p.Name,
            placement.Reassignments.FirstOrDefault(move => move.Partition == p.Name)?.To ?? p.Replicas
        ));
}
