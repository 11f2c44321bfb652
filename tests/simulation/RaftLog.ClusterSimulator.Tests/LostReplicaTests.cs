using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Tests.KafkaApi.Handlers.Admin;
using RaftLog.Simulation;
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
        await BrokerCluster.EventuallyAsync(() => cluster.Image(1).Brokers.Values.Count(static b => b.IsFenced) == 2);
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

    [Fact]
    public async Task An_unclean_election_waits_for_a_broker_that_is_opening_its_replicas()
    {
        await using var scene = await RecoveryScenario.StartAsync(7, 8);
        var cluster = scene.Cluster;
        await cluster.CreateAsync(Orders.Topic, 1, 7, 8);
        await scene.ProduceAsync(Orders.Topic);
        await scene.KillAsync(7, 8);
        await BrokerCluster.EventuallyAsync(() =>
            cluster.Brokers.All(static broker =>
                broker.Member.Metadata.Image.Brokers.Values.Count(static b => b.IsFenced) == 2
            )
        );
        var opening = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var resume = new ManualResetEventSlim();
        scene.Disk(7).Inject(new SimulatedFault(DiskOperation.Open, "orders-0.") { IsArmed = Stall });
        var starting = Task.Run(() => cluster.StartAsync(7), TestContext.Current.CancellationToken);
        await opening.Task.WaitAsync(BrokerCluster.WaitTimeout, TestContext.Current.CancellationToken);

        var request = AdminRequests.Elect(1, Orders.Topic, 0);
        request.TimeoutMs = 20_000;
        using var client = await RawClient.ConnectAsync(cluster[1].KafkaEndpoints[0]);
        var response = await client.RoundTripAsync<ElectLeadersRequest, ElectLeadersResponse>(request, 2);
        resume.Set();
        await starting;
        scene.Disk(7).HealFaults();

        var row = Assert.Single(Assert.Single(response.ReplicaElectionResults).PartitionResult);
        Assert.StartsWith("Brokers 7 are alive but have not reported", row.ErrorMessage, StringComparison.Ordinal);
        await scene.ProduceAsync(Orders.Topic);

        bool Stall()
        {
            opening.TrySetResult();
            resume.Wait(BrokerCluster.WaitTimeout, CancellationToken.None);
            return false;
        }
    }
}
