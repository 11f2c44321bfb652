using RaftLog.Cli.Clusters;
using RaftLog.Primitives;

namespace RaftLog.Cli.Tests.Operating;

/// <summary>
/// Plans for one partition of 400 bytes on brokers 1 and 2. Each volume has 1000 bytes, and is low below 100.
/// </summary>
public class ReassignmentPlanTests
{
    private static readonly TopicPartition Orders = new("orders", 0);

    [Theory]
    [InlineData(499, 800, 4)]
    [InlineData(800, 499, 3)]
    public void A_new_replica_goes_to_a_broker_with_room(long thirdFree, long fourthFree, int receiver)
    {
        var runner = PlanThirdReplica(Snapshot(thirdFree, fourthFree));

        Assert.Equal([1, 2, receiver], Assert.Single(runner.Reassignments).To);
    }

    [Fact]
    public void A_plan_that_does_not_fit_is_rejected_with_the_sizes()
    {
        var rejection = Assert.Throws<CliException>(static () => PlanThirdReplica(Snapshot(499)));

        Assert.Contains("broker 3 needs 400 B, and has room for 399 B", rejection.Reason, StringComparison.Ordinal);
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task Replacing_a_witness_warns_before_the_confirmation()
    {
        await using var own = await LiveCluster.StartAsync(3, isSteady: true);
        var shell = own.Administrator();
        await shell.DoAsync("topic create orders -p 1 -r 2");

        await shell.UntilAsync("cluster rebalance --topic orders --replicas 3 --dry-run", static outcome =>
            outcome.Error.Contains("a new replica replaces the witness of orders-0", StringComparison.Ordinal)
        );
    }

    private static ReassignmentRunner PlanThirdReplica(ClusterStateSnapshot snapshot)
    {
        var placement = snapshot.NewPlacement();
        Assert.True(placement.TrySetReplicationFactor(3));
        return new(snapshot, placement.Reassignments);
    }

    private static ClusterStateSnapshot Snapshot(params long[] freeOfOthers)
    {
        var holder = new LogDirDescription
        {
            TotalBytes = 1000,
            UsableBytes = 600,
            Replicas = new Dictionary<TopicPartition, ReplicaDescription> { [Orders] = new() { Bytes = 400 } },
        };
        LogDirDescription[] disks =
        [
            holder,
            holder,
            .. freeOfOthers.Select(static free => new LogDirDescription { TotalBytes = 1000, UsableBytes = free }),
        ];
        return new(
            new ClusterDescription
            {
                Brokers = [.. disks.Select(static (_, i) => new BrokerDescription { Id = i + 1 })],
            },
            [new TopicDescription { Name = Orders.Topic, Partitions = [new() { Leader = 1, Replicas = [1, 2] }] }],
            null,
            null,
            disks
                .Index()
                .ToDictionary(
                    static each => each.Index + 1,
                    static IReadOnlyList<LogDirDescription> (each) => [each.Item]
                )
        );
    }
}
