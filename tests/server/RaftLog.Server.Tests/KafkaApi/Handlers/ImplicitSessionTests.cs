using System.Net;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.KafkaApi.Fetch;
using RaftLog.Server.Security;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Handlers;

/// <summary>Repeated full fetches on one connection. The client must not notice the broker's session.</summary>
public sealed class ImplicitSessionTests(SharedBroker shared) : IClassFixture<SharedBroker>
{
    private const int Partitions = 6;

    private readonly string _topic = shared.NewTopicName();

    [Fact]
    public async Task Idle_partitions_are_listed_in_request_order_without_being_looked_up_again()
    {
        var authorizer = new RecordingAuthorizer();
        await using var broker = await TestBroker.StartAsync(new TestBrokerOptions { Authorizer = authorizer });
        using var client = await ConnectIdleAsync(broker);
        authorizer.Checks.Clear();

        var response = await client.RoundTripAsync<FetchRequest, FetchResponse>(AtEnd(3, 4, 5, 0, 1, 2), 11);

        Assert.Empty(authorizer.Checks);
        Assert.Equal(0, response.SessionId);
        Assert.Equal([3, 4, 5, 0, 1, 2], Rows(response).Select(static row => row.PartitionIndex));
        Assert.All(Rows(response), static row => Assert.Equal((1, 0), (row.HighWatermark, row.LogStartOffset)));
    }

    [Fact]
    public async Task A_long_poll_wakes_for_an_idle_partition_and_not_for_one_that_it_left_out()
    {
        using var client = await ConnectIdleAsync(shared.Broker);
        using var producer = await shared.Broker.ConnectAsync();
        var poll = AtEnd(0, 1, 2, 3, 4);
        poll.MaxWaitMs = 3_600_000;

        await client.SendAsync(poll, 11);
        await producer.ProduceAsync(_topic, Batches.Of("left out"), partition: 5);
        await producer.ProduceAsync(_topic, Batches.Of("wanted"), partition: 2);

        Assert.Equal(["wanted"], Values(await client.ReadAsync<FetchResponse>()));
        Assert.Equal(["wanted", "left out"], await FetchAsync(client, AtEnd(0, 1, 2, 3, 4, 5)));
    }

    [Fact]
    public async Task A_seek_on_an_idle_partition_returns_its_records()
    {
        using var client = await ConnectIdleAsync(shared.Broker);
        var seek = AtEnd(0, 1, 2, 3, 4, 5);
        seek.Topics[4].Partitions[0].FetchOffset = 0;

        Assert.Equal(["first of 4"], await FetchAsync(client, seek));
    }

    [Fact]
    public async Task The_first_partition_of_the_request_gets_the_batch_above_the_limit()
    {
        using var client = await ConnectIdleAsync(shared.Broker);
        foreach (var partition in (int[])[1, 4])
            await client.ProduceAsync(_topic, Batches.Of($"second of {partition}"), partition: partition);

        foreach (var first in (int[])[4, 4, 1, 1])
        {
            var request = AtEnd(0, first, 2, 3, 5 - first, 5);
            request.MaxBytes = 1;
            Assert.Equal([$"second of {first}"], await FetchAsync(client, request));
        }
    }

    [Fact]
    public async Task A_partition_that_is_named_twice_is_served_twice()
    {
        using var client = await ConnectIdleAsync(shared.Broker);
        var twice = AtEnd(0, 1, 2, 3, 1);
        twice.Topics[1].Partitions[0].FetchOffset = 0;

        var rows = Rows(await client.RoundTripAsync<FetchRequest, FetchResponse>(twice, 11));

        Assert.Equal([0, 1, 0, 0, 0], rows.Select(static row => row.Values().Count));
        Assert.Empty(await FetchAsync(client, AtEnd(0, 1, 2, 3)));
    }

    [Fact]
    public async Task Pipelined_fetches_keep_their_own_offsets()
    {
        using var client = await ConnectIdleAsync(shared.Broker);
        using var producer = await shared.Broker.ConnectAsync();
        var (poll, seek) = (AtEnd(0, 1, 2, 3), AtEnd(0, 1, 2, 3));
        poll.MaxWaitMs = 3_600_000;
        seek.Topics[0].Partitions[0].FetchOffset = 0;

        await client.SendAsync(poll, 11);
        await client.SendAsync(seek, 11);
        await producer.ProduceAsync(_topic, Batches.Of("new"), partition: 3);

        Assert.Equal(["new"], Values(await client.ReadAsync<FetchResponse>()));
        Assert.Contains("first of 0", Values(await client.ReadAsync<FetchResponse>()));
    }

    [Fact]
    public async Task Idle_partitions_of_a_deleted_topic_get_errors()
    {
        using var client = await ConnectIdleAsync(shared.Broker);

        await client.RoundTripAsync<DeleteTopicsRequest, DeleteTopicsResponse>(
            new DeleteTopicsRequest { TopicNames = [_topic], TimeoutMs = 30_000 },
            4
        );

        Assert.All(Rows(await client.RoundTripAsync<FetchRequest, FetchResponse>(AtEnd(0, 1, 2, 3), 11)), static row =>
            Assert.Equal(ErrorCode.UnknownTopicOrPartition, row.ErrorCode)
        );
    }

    [Fact]
    public void A_closed_connection_makes_room_for_another_session()
    {
        var sessions = new ImplicitSessions(partitionsMax: Partitions);
        var (first, second) = (Connection(), Connection());
        Assert.NotNull(sessions.TryPlan(AtEnd(0, 1, 2, 3), usesTopicIds: false, first));
        Assert.Null(sessions.TryPlan(AtEnd(0, 1, 2, 3), usesTopicIds: false, second));

        first.Disconnected?.Invoke();

        Assert.NotNull(sessions.TryPlan(AtEnd(0, 1, 2, 3), usesTopicIds: false, second));

        static ClientIdentity Connection() => new("test", new IPEndPoint(IPAddress.Loopback, 0));
    }

    /// <summary>Connects a client that has fetched at the end of all partitions. Each has one record.</summary>
    private async Task<RawClient> ConnectIdleAsync(TestBroker broker)
    {
        var client = await broker.ConnectAsync();
        await client.CreateTopicAsync(_topic, Partitions);
        for (var i = 0; i < Partitions; i++)
            await client.ProduceAsync(_topic, Batches.Of($"first of {i}"), partition: i);
        Assert.Empty(await FetchAsync(client, AtEnd(0, 1, 2, 3, 4, 5)));
        return client;
    }

    private FetchRequest AtEnd(params int[] partitions) =>
        new()
        {
            MinBytes = 1,
            MaxBytes = 1 << 20,
            Topics = [.. partitions.Select(partition => Batches.Topic(_topic, partition, offset: 1))],
        };

    private static List<FetchResponse.PartitionData> Rows(FetchResponse response) =>
        [.. response.Responses.SelectMany(static topic => topic.Partitions)];

    private static List<string> Values(FetchResponse response) =>
        [.. Rows(response).SelectMany(static row => row.Values())];

    private static async Task<List<string>> FetchAsync(RawClient client, FetchRequest request) =>
        Values(await client.RoundTripAsync<FetchRequest, FetchResponse>(request, 11));
}
