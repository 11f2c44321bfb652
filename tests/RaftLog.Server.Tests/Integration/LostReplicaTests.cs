using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Integration;

/// <summary>A partition that is replacing lost replicas.</summary>
[Slow(SlowBecause.RealTime)]
public sealed class LostReplicaTests
{
    private static readonly TopicPartition Orders = new("orders", 0);

    [Fact]
    public async Task Min_insync_replicas_holds_until_a_second_replica_is_rebuilt_even_if_the_third_stays_down()
    {
        await using var scene = await RecoveryScenario.StartAsync(7, 8);
        var cluster = scene.Cluster;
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
        await scene.ProduceAsync(Orders.Topic);
        await scene.KillAsync(7, 8);
        await TestCluster.EventuallyAsync(() => cluster.Image(1).Brokers.Values.Count(static b => b.IsFenced) == 2);
        await scene.ElectUncleanAsync(Orders.Topic);
        await scene.PartitionAsync(Orders.Topic, static partition => partition.State.Learners.Length == 2);

        using var client = await RawClient.ConnectAsync(cluster[1].KafkaEndpoints[0]);
        var alone = await client.ProduceAsync(Orders.Topic, Batches.Of("one copy"));
        Assert.Equal(ErrorCode.NotEnoughReplicas, alone.ErrorCode);

        scene.Wipe(7);
        await cluster.StartAsync(7);
        await scene.PartitionAsync(Orders.Topic, static partition => partition.State.InSync.Length == 2);
        await scene.ProduceAsync(Orders.Topic);
    }
}
