using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Integration;

/// <summary>The link between one broker and the controller fails, and all other links work.</summary>
[Slow(SlowBecause.RealTime)]
public sealed class ControllerLinkTests
{
    [Fact]
    public async Task A_broker_that_only_the_controller_cannot_reach_transfers_its_leaderships_until_the_link_is_back()
    {
        await using var cluster = await BrokerCluster.FormedAsync(3, isSteady: true);
        var controller = await cluster.ControllerAsync();
        var cutOff = (controller % 3) + 1;
        var bystander = (cutOff % 3) + 1;
        await cluster.CreateAsync("orders", cutOff, bystander, controller);
        await cluster.EverywhereAsync("orders", partition => partition.Leader.Value == cutOff);

        cluster.Network.Isolate(cutOff, controller);
        await BrokerCluster.EventuallyAsync(() =>
            cluster.Image(controller).TopicsByName["orders"].Partitions[0].Leader.Value == bystander
        );

        cluster.Network.Heal();
        await cluster.EverywhereAsync("orders", partition => partition.Leader.Value == cutOff);
    }
}
