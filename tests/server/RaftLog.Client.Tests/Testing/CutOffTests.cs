using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Testing;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Client.Tests.Testing;

/// <summary>One client that is cut off from one broker.</summary>
public sealed class CutOffTests
{
    private const short Version = 4;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_disconnected_client_loses_only_the_named_APIs_until_it_is_healed()
    {
        await using var broker = await EmbeddedBroker.StartAsync(cancellationToken: Ct);
        broker.Faults.DisconnectClient("cut", "CreateTopics");
        broker.Faults.LoseNextAnswer("CreateTopics");

        Assert.False(await RespondsAsync(broker, "cut", Creation()));
        Assert.True(await RespondsAsync(broker, "cut", new MetadataRequest()));
        Assert.Equal(1, broker.Faults.CountLeft("CreateTopics"));
        await using var other = new RaftLogClient(broker.BootstrapServers);
        Assert.Empty(await other.Admin.ListTopicsAsync(Ct).ToListAsync(Ct));

        await broker.Faults.HealAsync();

        Assert.True(await RespondsAsync(broker, "cut", Creation()));

        static CreateTopicsRequest Creation() =>
            new()
            {
                TimeoutMs = 30_000,
                Topics =
                [
                    new()
                    {
                        Name = "orders",
                        NumPartitions = 1,
                        ReplicationFactor = 1,
                    },
                ],
            };
    }

    [Fact]
    public async Task A_client_is_cut_off_from_one_broker_of_a_cluster()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2, cancellationToken: Ct);

        cluster[1].Faults.DisconnectClient("cut");

        Assert.False(await RespondsAsync(cluster[1], "cut", new MetadataRequest()));
        Assert.True(await RespondsAsync(cluster[1], "other", new MetadataRequest()));
        Assert.True(await RespondsAsync(cluster[2], "cut", new MetadataRequest()));
    }

    [Fact]
    public async Task A_silenced_connection_stays_open_until_the_client_is_healed()
    {
        await using var broker = await EmbeddedBroker.StartAsync(cancellationToken: Ct);
        broker.Faults.SilenceClient("cut", "Metadata");
        using var connection = await SendAsync(broker, "cut", new MetadataRequest());
        var response = connection.ReadFrameAsync();
        await AwaitHandlingAsync(broker, connection);

        Assert.False(response.IsCompleted);

        broker.Faults.HealClient("cut");

        Assert.Null(await response);
        Assert.True(await RespondsAsync(broker, "cut", new MetadataRequest()));
    }

    [Fact]
    public async Task A_waiting_fetch_gets_no_response_and_does_not_keep_the_broker_from_restarting()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 1 } }, Ct);
        var fetch = new FetchRequest
        {
            MaxWaitMs = 60_000,
            MinBytes = 1,
            Topics = [new() { Topic = "orders", Partitions = [new() { PartitionMaxBytes = 1000 }] }],
        };
        using var connection = await SendAsync(broker, "cut", fetch);
        await AwaitHandlingAsync(broker, connection);

        broker.Faults.SilenceClient("cut");
        await broker.SendAsync("orders", "unseen");
        await broker.CrashAsync();
        await broker.StartAgainAsync(Ct);

        await connection.AssertClosedAsync();
        Assert.Equal(["unseen"], await broker.ReadAsync("orders"));
    }

    [Fact]
    public async Task A_producer_that_was_cut_off_delivers_its_record_once()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 1 } }, Ct);
        await using var client = new RaftLogClient(
            new RaftLogClientOptions { BootstrapServers = broker.BootstrapServers, ClientId = "cut" }
        );
        broker.Faults.SilenceClient("cut", "Produce");
        var delivery = await client.CreateProducer<string, string>().EnqueueAsync("orders", "key", "late", ct: Ct);
        await broker.SendAsync("orders", "early");

        broker.Faults.HealClient("cut");
        await delivery;

        Assert.Equal(["early", "late"], await broker.ReadAsync("orders"));
    }

    [Fact]
    public async Task A_misspelt_API_is_refused()
    {
        await using var broker = await EmbeddedBroker.StartAsync(cancellationToken: Ct);

        var rejection = Assert.Throws<ArgumentException>(() => broker.Faults.SilenceClient("cut", "Hartbeat"));

        Assert.Contains("Did you mean 'Heartbeat'?", rejection.Message, StringComparison.Ordinal);
    }

    /// <summary>
    /// Waits until the broker has dispatched the earlier requests of a connection, by sending one behind them that uses
    /// up a fault.
    /// </summary>
    private static async Task AwaitHandlingAsync(EmbeddedBroker broker, RawClient connection)
    {
        broker.Faults.DelayNext("ListGroups", TimeSpan.Zero);
        await connection.SendAsync(new ListGroupsRequest(), Version);
        await Waiting.UntilAsync(() => broker.Faults.CountLeft("ListGroups") == 0);
    }

    private static async Task<bool> RespondsAsync<TRequest>(EmbeddedBroker broker, string clientId, TRequest request)
        where TRequest : class, IKafkaMessage<TRequest>
    {
        using var connection = await SendAsync(broker, clientId, request);
        return await connection.ReadFrameAsync() is not null;
    }

    private static async Task<RawClient> SendAsync<TRequest>(EmbeddedBroker broker, string clientId, TRequest request)
        where TRequest : class, IKafkaMessage<TRequest>
    {
        var connection = await RawClient.OpenAsync(broker.BootstrapServers, Ct);
        connection.ClientId = clientId;
        await connection.SendAsync(request, Version);
        return connection;
    }
}
