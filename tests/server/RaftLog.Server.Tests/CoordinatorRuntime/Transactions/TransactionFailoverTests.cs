using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Coordination.Transactions;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster.Network;
using RaftLog.TestKit.Brokers;
using static RaftLog.Server.Tests.CoordinatorRuntime.Transactions.TransactionRequests;

namespace RaftLog.Server.Tests.CoordinatorRuntime.Transactions;

/// <summary>Transactions on three brokers that crash, are isolated, or are upgraded.</summary>
public sealed class TransactionFailoverTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_commit_reaches_a_partition_that_was_away_although_its_coordinator_has_died(bool isV2)
    {
        await using var cluster = await TransactionCluster.StartAsync(3);
        var producer = await RawProducer.StartAsync(cluster, isV2);
        var coordinator = await cluster.CoordinatorAsync();
        var away = After(coordinator);
        await cluster.CreateAsync("alone", away);
        await cluster.CreateAsync("everywhere", 1, 2, 3);
        await producer.SendAsync("alone", "1");
        await producer.SendAsync("everywhere", "1");

        await cluster.Nodes.KillAsync(away);
        await producer.EndAsync(commits: true);
        Assert.Equal("1", await cluster.SettledAsync("everywhere"));
        await producer.UntilAsync(TransactionStatus.PrepareCommit);
        await cluster.Nodes.KillAsync(coordinator);
        await cluster.StartBrokerAsync(away);

        Assert.Equal("1", await cluster.SettledAsync("alone"));
        await producer.SendAsync("everywhere", "2");
        await producer.EndAsync(commits: false);
        Assert.Equal("1 (2)", await cluster.SettledAsync("everywhere"));
    }

    [Fact]
    public async Task A_commit_that_reached_no_majority_writes_no_marker_and_the_transaction_goes_on_elsewhere()
    {
        await using var cluster = await TransactionCluster.StartAsync(3);
        var producer = await RawProducer.StartAsync(cluster, isV2: true);
        var coordinator = await cluster.CoordinatorAsync();
        await cluster.CreateAsync("beside", coordinator);
        await producer.SendAsync("beside", "1");
        using var client = await RawClient.ConnectAsync(cluster.Nodes[coordinator].KafkaEndpoints[0]);

        cluster.Nodes.Network.Isolate(coordinator, After(coordinator), After(After(coordinator)));
        var rejected = await client.RoundTripAsync<EndTxnRequest, EndTxnResponse>(
            End(producer.Id, producer.Identity, commits: true),
            5
        );
        await producer.EndAsync(commits: false);
        cluster.Nodes.Network.Heal();

        Assert.True(rejected.ErrorCode.IsRetriable());
        Assert.Equal("(1)", await cluster.SettledAsync("beside"));
    }

    [Fact]
    public async Task A_rollback_that_is_recorded_after_the_coordinator_has_loaded_aborts_the_open_transaction()
    {
        await using var cluster = await TransactionCluster.StartAsync(1);
        var producer = await RawProducer.StartAsync(cluster, isV2: true);
        await cluster.CreateAsync("orders", 1);
        await producer.SendAsync("orders", "1");

        await cluster.Nodes.DecideAsync(static machine =>
            BackupDecisions.RecordRollback(machine.Image, Guid.AllBitsSet, nowMs: 0)
        );

        Assert.Equal("(1)", await cluster.SettledAsync("orders"));
    }

    [Fact]
    public async Task A_partition_asks_the_coordinator_for_the_first_batch_of_a_transaction_only()
    {
        await using var cluster = await TransactionCluster.StartAsync(3);
        var producer = await RawProducer.StartAsync(cluster, isV2: true);
        for (var broker = 1; broker <= 3; broker++)
            await cluster.CreateAsync($"on-{broker}", broker);
        for (var broker = 1; broker <= 3; broker++)
            await producer.SendAsync($"on-{broker}", "first");
        var calls = cluster.Nodes.Network.Calls[PeerCallKind.JoinTransactions];

        for (var broker = 1; broker <= 3; broker++)
            await producer.SendAsync($"on-{broker}", "second");

        Assert.Equal(calls, cluster.Nodes.Network.Calls[PeerCallKind.JoinTransactions]);
    }

    private static int After(int broker) => (broker % 3) + 1;
}
