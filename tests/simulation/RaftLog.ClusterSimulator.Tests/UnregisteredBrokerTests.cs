using RaftLog.Primitives;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Integration;

/// <summary>A lost broker is unregistered while the metadata still assigns it replicas or a vote.</summary>
[Slow(SlowBecause.RealTime)]
public sealed class UnregisteredBrokerTests
{
    [Fact]
    public async Task An_empty_broker_with_the_same_id_is_refilled()
    {
        await using var scene = await RecoveryScenario.StartAsync(4);
        var cluster = scene.Cluster;
        await cluster.CreateAsync("orders", 1, 2, 4);
        await scene.KillAsync(4);
        await cluster.DecideAsync(static machine => machine.DecideUnregisterBroker(new NodeId(4)));

        scene.Wipe(4);
        await cluster.StartAsync(4);

        await scene.PartitionAsync("orders", partition =>
            partition.State.InSync.Length == 3 && partition.State.Voters.All(cluster.Image(4).IsReplicaLive)
        );
    }

    [Fact]
    public async Task After_a_metadata_recovery_the_other_voters_do_not_wait_for_it()
    {
        await using var scene = await RecoveryScenario.StartAsync();
        var cluster = scene.Cluster;
        await cluster.CreateAsync("orders", 1);
        await scene.KillAsync(1, 2, 3);
        scene.Wipe(2);
        scene.Recover(1);
        await cluster.StartAllAsync(1);
        await cluster.StartAllAsync(2);

        await cluster.DecideAsync(static machine => machine.DecideUnregisterBroker(new NodeId(3)));

        await BrokerCluster.EventuallyAsync(() =>
            cluster[1].Member.Metadata.Status.Configuration is { Voters.Count: 2, Learners.Count: 0 }
        );
    }
}
