namespace RaftLog.ClusterSimulator.Tests;

/// <summary>The link between one broker and the controller fails, and all other links work.</summary>
public sealed class ControllerLinkTests
{
    [Fact]
    public Task A_broker_that_only_the_controller_cannot_reach_transfers_its_leaderships_until_the_link_is_back() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3, hasLongTimeouts: true);
            var controller = await cluster.ControllerAsync();
            var cutOff = (controller % 3) + 1;
            var bystander = (cutOff % 3) + 1;
            await cluster.CreateAsync("orders", cutOff, bystander, controller);
            await cluster.EverywhereAsync("orders", partition => partition.Leader.Value == cutOff);

            cluster.Network.Isolate(cutOff, controller);
            await EventuallyAsync(() =>
                cluster.Image(controller).TopicsByName["orders"].Partitions[0].Leader.Value == bystander
            );

            cluster.Network.Heal();
            await cluster.EverywhereAsync("orders", partition => partition.Leader.Value == cutOff);
        });
}
