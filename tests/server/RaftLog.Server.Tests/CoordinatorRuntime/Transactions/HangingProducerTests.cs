using System.Diagnostics;
using RaftLog.Coordination.Transactions;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.CoordinatorRuntime.Transactions;

/// <summary>A librdkafka producer whose group coordinator has left the metadata waits for a disconnect.</summary>
[Slow(SlowBecause.RealTime)]
public sealed class HangingProducerTests
{
    [Fact]
    public async Task After_a_restart_only_a_producer_that_is_silent_between_AddOffsetsToTxn_and_EndTxn_is_disconnected()
    {
        await using var cluster = await TransactionCluster.StartAsync(3);
        await RestartAnotherBrokerAsync(cluster);

        using var active = await AddOffsetsAsync(cluster, "active");
        await active.RoundTripAsync(ApiKey.EndTxn, TransactionRequests.End("active", new(0, 0), commits: false), 3);
        using var silent = await AddOffsetsAsync(cluster, "silent");
        await silent.RoundTripAsync(ApiKey.FindCoordinator, TransactionRequests.Find("silent"), 4);

        await silent.AssertClosedAsync();
        await active.RoundTripAsync(ApiKey.FindCoordinator, TransactionRequests.Find("active"), 4);
    }

    [Fact]
    public async Task A_stopping_coordinator_does_not_disconnect_such_a_producer_before_it_can_be_woken()
    {
        await using var cluster = await TransactionCluster.StartAsync(3);
        await RestartAnotherBrokerAsync(cluster);
        using var warmUp = await AddOffsetsAsync(cluster, "warm-up");
        var clock = Stopwatch.StartNew();
        using var silent = await AddOffsetsAsync(cluster, "silent");

        var stopping = cluster.Nodes[await cluster.CoordinatorAsync()].StopAsync(BrokerCluster.WaitTimeout);
        await silent.AssertClosedAsync();

        // Only a lower bound, which a slow machine cannot break.
        Assert.True(clock.Elapsed > TimeSpan.FromSeconds(1.9), $"Disconnected after {clock.Elapsed}.");
        await stopping;
    }

    private static async Task RestartAnotherBrokerAsync(TransactionCluster cluster)
    {
        var coordinator = await cluster.CoordinatorAsync();
        var restarted = (coordinator % 3) + 1;
        await cluster.Nodes.StopAsync(restarted);
        await BrokerCluster.EventuallyAsync(() => cluster.Nodes.Image(coordinator).Brokers[restarted].IsFenced);
        await cluster.StartBrokerAsync(restarted);
    }

    /// <summary>Returns a connection whose last request was a successful AddOffsetsToTxn.</summary>
    private static async Task<RawClient> AddOffsetsAsync(TransactionCluster cluster, string id)
    {
        var init = await cluster.RoundTripAsync<InitProducerIdResponse>(TransactionRequests.Init(id), 4);
        var request = TransactionRequests.AddOffsets(
            id,
            new ProducerIdentity(init.ProducerId, init.ProducerEpoch),
            "g"
        );
        RawClient? client = null;
        await BrokerCluster.EventuallyAsync(async () =>
        {
            client?.Dispose();
            client = await RawClient.ConnectAsync(cluster.Nodes[await cluster.CoordinatorAsync()].KafkaEndpoints[0]);
            return TransactionCluster.ErrorIn(await client.RoundTripAsync(ApiKey.AddOffsetsToTxn, request, 3))
                == ErrorCode.None;
        });
        return client!;
    }
}
