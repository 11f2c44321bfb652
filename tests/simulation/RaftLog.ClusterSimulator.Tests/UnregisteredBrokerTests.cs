using RaftLog.Primitives;

namespace RaftLog.ClusterSimulator.Tests;

/// <summary>A lost broker is unregistered while the metadata still assigns it replicas or a vote.</summary>
public sealed class UnregisteredBrokerTests
{
    [Fact]
    public Task An_empty_broker_with_the_same_id_is_refilled() =>
        SimulateAsync(async () =>
        {
            var cluster = new ScenarioCluster(3);
            await cluster.StartAllAsync(1, 2, 3, 4);
            await cluster.CreateAsync("orders", 1, 2, 4);
            cluster.Kill(4);
            await cluster.DecideAsync(static machine => machine.DecideUnregisterBroker(new NodeId(4)));

            cluster.Wipe(4);
            await cluster.StartAsync(4);

            await cluster.EverywhereAsync("orders", partition =>
                partition.State.InSync.Length == 3 && partition.State.Voters.All(cluster.Image(4).IsReplicaLive)
            );
        });

    [Fact]
    public Task After_a_metadata_recovery_the_other_voters_do_not_wait_for_it() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            await cluster.CreateAsync("orders", 1);
            cluster.Kill(1, 2, 3);
            cluster.Wipe(2);
            cluster.Recover(1);
            await cluster.StartAllAsync(1);
            await cluster.StartAllAsync(2);

            await cluster.DecideAsync(static machine => machine.DecideUnregisterBroker(new NodeId(3)));

            await EventuallyAsync(() =>
                cluster[1].Member.Metadata.Status.Configuration is { Voters.Count: 2, Learners.Count: 0 }
            );
        });
}
