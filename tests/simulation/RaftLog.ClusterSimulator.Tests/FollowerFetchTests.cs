using System.Net;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.ClusterSimulator.Tests;

/// <summary>KIP-392 on the wire. Broker N is in rack rN, and broker 1 leads the topic.</summary>
public sealed class FollowerFetchTests
{
    [Fact]
    public Task The_leader_redirects_to_the_follower_in_the_clients_rack_which_serves_only_that_rack() =>
        SimulateAsync(async () =>
        {
            var cluster = await StartAsync(brokers: 3);

            var redirect = await FetchAsync(cluster, 1, "r2", 0, maxWaitMs: int.MaxValue);
            Assert.Equal((ErrorCode.None, 2), (redirect.ErrorCode, redirect.PreferredReadReplica));
            Assert.Empty(redirect.Values());
            foreach (var rack in (string[])["", "r1", "elsewhere"])
            {
                Assert.Equal(["a"], (await FetchAsync(cluster, 1, rack, 0)).Values());
                Assert.Equal(ErrorCode.NotLeaderOrFollower, (await FetchAsync(cluster, 2, rack, 0)).ErrorCode);
            }

            Assert.Equal(ErrorCode.OffsetOutOfRange, (await FetchAsync(cluster, 1, "r2", 99)).ErrorCode);
            Assert.Equal(ErrorCode.NotLeaderOrFollower, (await FetchAsync(cluster, 2, "r2", 99)).ErrorCode);
            var waiting = FetchAsync(cluster, 2, "r2", 1, maxWaitMs: int.MaxValue);
            await ProduceAsync(cluster, "b");
            Assert.Equal(["b"], (await waiting).Values());
        });

    [Fact]
    public Task A_follower_that_does_not_serve_a_consumer_with_a_rack_redirects_it_to_the_leader() =>
        SimulateAsync(async () =>
        {
            var cluster = await StartAsync(brokers: 3);

            var withRack = await FetchAsync(cluster, 2, "r3", 0);
            var withoutRack = await FetchAsync(cluster, 2, "", 0);

            Assert.Equal((ErrorCode.NotLeaderOrFollower, 1), (withRack.ErrorCode, withRack.PreferredReadReplica));
            Assert.Equal(
                (ErrorCode.NotLeaderOrFollower, -1),
                (withoutRack.ErrorCode, withoutRack.PreferredReadReplica)
            );
        });

    [Fact]
    public Task A_follower_withholds_a_record_that_it_has_but_that_is_not_committed() =>
        SimulateAsync(async () =>
        {
            var cluster = await StartAsync(brokers: 5);
            cluster.Network.Isolate(1, 3, 4, 5);
            using var producer = cluster[1].Connect();

            await producer.SendAsync(Batches.Produce("t", 0, BatchOf("uncommitted")), 9);
            await EventuallyAsync(() => cluster[2].Node.Host.Partitions.Single().Status.LogEndOffset.Value == 2);

            Assert.Equal(["a"], (await FetchAsync(cluster, 2, "r2", 0)).Values());
            var ahead = await FetchAsync(cluster, 2, "r2", 2);
            Assert.Equal((ErrorCode.None, -1), (ahead.ErrorCode, ahead.HighWatermark));
        });

    [Fact]
    public Task An_isolated_follower_sheds_its_consumers_and_is_unready_until_it_reconnects() =>
        SimulateAsync(async () =>
        {
            var cluster = await StartAsync(brokers: 3);

            cluster.Network.Isolate(2, 1, 3);
            await EventuallyAsync(async () =>
                (await FetchAsync(cluster, 2, "r2", 0)).ErrorCode == ErrorCode.NotLeaderOrFollower
            );
            await ServesAsync(cluster, 1, "r2");
            await EventuallyAsync(async () => !await IsReadyAsync(2));
            Assert.True(await IsReadyAsync(1) && await IsReadyAsync(3));

            cluster.Network.Heal();
            await ServesAsync(cluster, 2, "r2");
            await EventuallyAsync(() => IsReadyAsync(2));

            // The last running broker has no controller either, but it is not isolated.
            cluster.Kill(1, 3);
            await EventuallyAsync(() =>
                cluster[2].Member.Metadata.IsStale && cluster[2].Node.Host.Peers.Alive.Count == 0
            );
            Assert.True(await IsReadyAsync(2));

            async Task<bool> IsReadyAsync(int id) =>
                (await cluster[id].GetAsync("/readyz")).Status == HttpStatusCode.OK;
        });

    [Fact]
    public Task The_leader_serves_a_consumer_that_keeps_returning_without_progress() =>
        SimulateAsync(async () =>
        {
            var cluster = await StartAsync(brokers: 3);
            using var client = cluster[1].Connect();

            Assert.Equal(2, (await FetchAsync(client, "r2", 0)).PreferredReadReplica);
            await EventuallyAsync(async () => (await FetchAsync(client, "r2", 0)).Values() is ["a"]);
        });

    [Fact]
    public Task A_follower_in_maintenance_mode_sheds_the_consumers_of_an_idle_session() =>
        SimulateAsync(async () =>
        {
            var cluster = await StartAsync(brokers: 3);
            using var client = cluster[2].Connect();
            var request = Batches.Fetch("t", 0, 1, 0);
            (request.RackId, request.SessionEpoch) = ("r2", 0);
            request.SessionId = (await NextAsync()).SessionId;
            request.Topics.Clear();
            Assert.Empty((await NextAsync()).Responses);

            await cluster.DecideAsync(static machine =>
                machine.DecideIncrementalAlterConfigs(
                    [
                        new(
                            new(ConfigResourceType.Broker, "2"),
                            [new(ConfigOperation.Set, OperationsConfigs.MaintenanceMode, "true")]
                        ),
                    ],
                    validateOnly: false
                )
            );

            await EventuallyAsync(async () =>
                (await NextAsync()).Responses is [{ Partitions: [{ ErrorCode: ErrorCode.NotLeaderOrFollower }] }]
            );
            await ServesAsync(cluster, 1, "r2");

            async Task<FetchResponse> NextAsync()
            {
                var response = await client.RoundTripAsync<FetchRequest, FetchResponse>(request, 12);
                request.SessionEpoch++;
                return response;
            }
        });

    private static async Task<ScenarioCluster> StartAsync(int brokers)
    {
        var cluster = new ScenarioCluster(brokers, hasLongTimeouts: true);
        int[] ids = [.. Enumerable.Range(1, brokers)];
        await Task.WhenAll(ids.Select(StartInRackAsync));
        await cluster.CreateAsync("t", ids);
        await cluster.EverywhereAsync("t", partition =>
            partition.Leader.Value == 1 && partition.State.InSync.Length == brokers
        );
        await ProduceAsync(cluster, "a");
        await ServesAsync(cluster, 2, "r2");
        return cluster;

        Task StartInRackAsync(int id) => cluster.StartAsync(id, options => options.Node.Rack = $"r{id}");
    }

    private static Task ServesAsync(ScenarioCluster cluster, int broker, string rack) =>
        EventuallyAsync(async () => (await FetchAsync(cluster, broker, rack, 0)).Values() is ["a"]);

    private static async Task ProduceAsync(ScenarioCluster cluster, string value)
    {
        using var client = cluster[1].Connect();
        Assert.Equal(ErrorCode.None, (await client.ProduceAsync("t", BatchOf(value))).ErrorCode);
    }

    private static async Task<FetchResponse.PartitionData> FetchAsync(
        ScenarioCluster cluster,
        int broker,
        string rack,
        long offset,
        int maxWaitMs = 0
    )
    {
        using var client = cluster[broker].Connect();
        return await FetchAsync(client, rack, offset, maxWaitMs).WithTimeoutAsync();
    }

    private static async Task<FetchResponse.PartitionData> FetchAsync(
        RawClient client,
        string rack,
        long offset,
        int maxWaitMs = 0
    )
    {
        var request = Batches.Fetch("t", 0, offset, maxWaitMs);
        request.RackId = rack;
        return (await client.RoundTripAsync<FetchRequest, FetchResponse>(request, 12)).Only();
    }
}
