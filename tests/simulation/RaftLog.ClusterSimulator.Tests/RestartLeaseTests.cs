using System.Net;
using RaftLog.Server.Cluster.Controller;
using RaftLog.Server.Cluster.Health;
using RaftLog.Server.Observability;

namespace RaftLog.ClusterSimulator.Tests;

/// <summary><c>/restartz</c> in a cluster: GET checks, and PUT acquires the restart lease.</summary>
public sealed class RestartLeaseTests
{
    private const string Ok = "ok\n";

    private static readonly int[] Ids = [1, 2, 3];

    [Fact]
    public Task Of_brokers_that_request_the_lease_together_one_gets_it_until_it_has_restarted() =>
        SimulateAsync(async () =>
        {
            var cluster = await RestartableClusterAsync();

            var responses = await Task.WhenAll(Ids.Select(id => PutAsync(cluster[id])));

            var holder = Assert.Single(Ids, id => responses[id - 1] == Ok);
            var other = (holder % 3) + 1;
            Assert.Equal(HeldBy(holder), responses[other - 1]);
            await EventuallyAsync(async () => await GetAsync(cluster[other]) == HeldBy(holder));
            Assert.Equal(Ok, await PutAsync(cluster[holder]));

            await cluster.StopAsync(holder);
            await cluster.StartAsync(holder);
            await EventuallyAsync(async () => await PutAsync(cluster[other]) == Ok);
        });

    [Fact]
    public Task The_lease_outlasts_the_controller_that_granted_it() =>
        SimulateAsync(async () =>
        {
            var cluster = await RestartableClusterAsync();
            var controller = await cluster.ControllerAsync();
            var holder = (controller % 3) + 1;
            Assert.Equal(Ok, await PutAsync(cluster[holder]));

            await cluster.StopAsync(controller);
            await cluster.StartAsync(controller);

            await EventuallyAsync(async () => await GetAsync(cluster[holder]) == Ok);
            await EventuallyAsync(async () => await PutAsync(cluster[controller]) == HeldBy(holder));
        });

    [Fact]
    public Task A_lease_whose_holder_keeps_running_expires() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            await EventuallyAsync(async () => await PutAsync(cluster[1]) == Ok);
            Assert.NotEqual(Ok, await PutAsync(cluster[2]));

            await EventuallyAsync(
                async () => await PutAsync(cluster[2]) == Ok,
                new SessionOptions().RestartLeaseDuration + WaitTimeout
            );

            await EventuallyAsync(() => cluster.Log.HasMessage("Restart lease expired: broker 1 did not register"));
        });

    [Fact]
    public Task A_broker_that_is_not_ready_blocks_only_the_restarts_of_ready_brokers() =>
        SimulateAsync(async () =>
        {
            var cluster = await RestartableClusterAsync();

            cluster[1].Node.ListenersWithoutKeys = cluster[2].Node.ListenersWithoutKeys = static () => ["oauth"];

            Assert.StartsWith(
                "not now\nbroker 1 is not ready: signingKeys: listener oauth has no OAuth signing keys",
                await PutAsync(cluster[3]),
                StringComparison.Ordinal
            );
            Assert.Equal(Ok, await PutAsync(cluster[1]));
        });

    [Fact]
    public Task A_draining_broker_blocks_the_other_restarts_before_it_is_fenced() =>
        SimulateAsync(async () =>
        {
            var cluster = await RestartableClusterAsync();

            ((BrokerHealth)cluster[1].Health).State = BrokerState.Draining;

            Assert.Equal("not now\nbroker 1 is not ready: draining\n", await GetAsync(cluster[2]));
        });

    [Fact]
    public Task An_isolated_broker_may_stop_and_the_majority_may_not() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            await cluster.CreateAsync("orders", 1, 2, 3);

            cluster.Network.Isolate(3, 1, 2);

            await EventuallyAsync(() => !IsolationCheck.Run(cluster[3].Node, cluster[3].Member).IsPassed);
            Assert.Equal((Ok, Ok), (await GetAsync(cluster[3]), await PutAsync(cluster[3])));
            Assert.NotEqual(Ok, await PutAsync(cluster[1]));
        });

    private static string HeldBy(int id) => $"not now\nbroker {id} holds the restart lease, and may stop at any time\n";

    /// <summary>Every broker passes its check, which shows that a GET reserves nothing.</summary>
    private static async Task<ScenarioCluster> RestartableClusterAsync()
    {
        var cluster = await ScenarioCluster.FormedAsync(3, hasLongTimeouts: true);
        foreach (var id in Ids)
            await EventuallyAsync(async () => await GetAsync(cluster[id]) == Ok);
        return cluster;
    }

    private static async Task<string> GetAsync(ScenarioBroker broker) => (await broker.GetAsync("/restartz")).Text;

    private static async Task<string> PutAsync(ScenarioBroker broker)
    {
        var (status, text, _) = await broker.SendAsync(HttpMethod.Put, "/restartz");
        Assert.Equal(text == Ok ? HttpStatusCode.OK : HttpStatusCode.ServiceUnavailable, status);
        return text;
    }
}
