using RaftLog.ClusterSimulator.Scale;

namespace RaftLog.ClusterSimulator.Tests;

/// <summary>The work of routine events follows the partitions that they affect.</summary>
public sealed class ScaleTests
{
    private const int Brokers = 6;
    private const int Partitions = 60;

    [Fact]
    public Task Idle_partitions_send_nothing_and_a_death_costs_a_few_messages_for_each_lost_replica() =>
        SimulateAsync(async () =>
        {
            var costs = await new ScaleRun(CurrentWorld, Brokers, Partitions)
                .RunAsync()
                .ToDictionaryAsync(static each => each.Step, static each => each.Cost);

            Assert.Equal((0, 0), (costs[ScaleStep.Idling].PartitionMessages, costs[ScaleStep.Idling].MetadataEntries));
            Assert.InRange(costs[ScaleStep.BrokerDeath].PartitionMessages, 1, 10 * (3 * Partitions / Brokers));
            Assert.InRange(costs[ScaleStep.RackDeath].PartitionMessages, 1, 10 * Partitions);
        });
}
