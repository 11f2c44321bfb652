using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.ClusterSimulator.Tests;

/// <summary>A partition that is replacing lost replicas.</summary>
public sealed class LostReplicaTests
{
    private static readonly TopicPartition Orders = new("orders", 0);

    [Fact]
    public Task Min_insync_replicas_holds_until_a_second_replica_is_rebuilt_even_if_the_third_stays_down() =>
        SimulateAsync(async () =>
        {
            var cluster = new ScenarioCluster(3);
            await cluster.StartAllAsync(1, 2, 3, 7, 8);
            await cluster.CreateAsync(Orders.Topic, 1, 7, 8);
            await cluster.DecideAsync(static machine =>
                machine.DecideIncrementalAlterConfigs(
                    [
                        new(
                            new(ConfigResourceType.Topic, Orders.Topic),
                            [new(ConfigOperation.Set, "min.insync.replicas", "2")]
                        ),
                    ],
                    validateOnly: false
                )
            );
            await cluster.ProduceAsync(Orders.Topic);
            cluster.Kill(7, 8);
            await EventuallyAsync(() => cluster.Image(1).Brokers.Values.Count(static b => b.IsFenced) == 2);
            await cluster.ElectUncleanAsync(Orders.Topic);
            await cluster.EverywhereAsync(Orders.Topic, static partition => partition.State.Learners.Length == 2);

            using var client = cluster[1].Connect();
            var alone = await client.ProduceAsync(Orders.Topic, BatchOf("one copy"));
            Assert.Equal(ErrorCode.NotEnoughReplicas, alone.ErrorCode);

            cluster.Wipe(7);
            await cluster.StartAsync(7);
            await cluster.EverywhereAsync(Orders.Topic, static partition => partition.State.InSync.Length == 2);
            await cluster.ProduceAsync(Orders.Topic);
        });
}
