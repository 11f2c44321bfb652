using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Limits;
using RaftLog.Server.KafkaApi.Fetch;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Handlers;

/// <summary>Incremental fetch sessions (KIP-227).</summary>
public sealed class FetchSessionTests(SharedBroker shared) : IClassFixture<SharedBroker>
{
    private readonly string _topic = shared.NewTopicName();

    [Fact]
    public async Task An_incremental_fetch_mentions_only_partitions_with_news()
    {
        using var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic, partitions: 3);
        var opened = await FetchAsync(client, Request(0, 0, 0, 1, 2));
        Assert.NotEqual(0, opened.SessionId);
        Assert.Equal(3, Partitions(opened).Count);

        var nothingNew = await FetchAsync(client, Request(opened.SessionId, 1));
        await client.ProduceAsync(_topic, Batches.Of("x"), partition: 1);
        var news = await FetchAsync(client, Request(opened.SessionId, 2));

        Assert.Empty(Partitions(nothingNew));
        Assert.Equal([1], Partitions(news).Select(static row => row.PartitionIndex));
        Assert.Equal(["x"], Partitions(news)[0].Values());
    }

    [Fact]
    public async Task Partitions_are_changed_and_forgotten_by_name()
    {
        using var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic, partitions: 3);
        for (var i = 0; i < 3; i++)
            await client.ProduceAsync(_topic, Batches.Of($"{i}"), partition: i);
        var opened = await FetchAsync(client, Request(0, 0, 0, 1));

        var change = Request(opened.SessionId, 1, 2);
        change.ForgottenTopicsData.Add(new FetchRequest.ForgottenTopic { Topic = _topic, Partitions = [0] });
        var changed = await FetchAsync(client, change);

        Assert.Equal([1, 2], Partitions(changed).Select(static row => row.PartitionIndex).Order());
    }

    [Fact]
    public async Task Unknown_sessions_wrong_epochs_and_mixed_names_are_distinguished()
    {
        using var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);
        var opened = await FetchAsync(client, Request(0, 0, 0));

        Assert.Equal(
            ErrorCode.FetchSessionIdNotFound,
            (await FetchAsync(client, Request(opened.SessionId ^ 1, 1))).ErrorCode
        );
        Assert.Equal(
            ErrorCode.InvalidFetchSessionEpoch,
            (await FetchAsync(client, Request(opened.SessionId, 5))).ErrorCode
        );
        var mixed = await client.RoundTripAsync<FetchRequest, FetchResponse>(Request(opened.SessionId, 1), 13);
        Assert.Equal(ErrorCode.FetchSessionTopicIdError, mixed.ErrorCode);

        // None of that harmed the session.
        Assert.Equal(ErrorCode.None, (await FetchAsync(client, Request(opened.SessionId, 1))).ErrorCode);
    }

    [Fact]
    public async Task A_full_cache_serves_newcomers_without_a_session()
    {
        await using var broker = await TestBroker.StartAsync(
            new TestBrokerOptions
            {
                Handlers = static services => services with { Fetch = services.Fetch with { SessionsMax = 1 } },
            }
        );
        using var client = await broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);
        var first = await FetchAsync(client, Request(0, 0, 0));

        var second = await FetchAsync(client, Request(0, 0, 0));

        Assert.NotEqual(0, first.SessionId);
        Assert.Equal((0, ErrorCode.None), (second.SessionId, second.ErrorCode));
        Assert.Single(Partitions(second));

        // Closing the first makes room.
        await FetchAsync(client, Request(first.SessionId, -1));
        Assert.NotEqual(0, (await FetchAsync(client, Request(0, 0, 0))).SessionId);
    }

    [Fact]
    public async Task A_partition_with_an_error_is_mentioned_every_time()
    {
        using var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);
        var opened = await FetchAsync(client, Request(0, 0, 9));

        for (var epoch = 1; epoch < 3; epoch++)
        {
            var response = await FetchAsync(client, Request(opened.SessionId, epoch));
            Assert.Equal(ErrorCode.UnknownTopicOrPartition, Assert.Single(Partitions(response)).ErrorCode);
        }
    }

    [Fact]
    public async Task A_bound_on_bytes_starves_no_partition_of_a_session()
    {
        using var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic, partitions: 3);
        for (var i = 0; i < 3; i++)
            await client.ProduceAsync(_topic, Batches.Of(new string('x', 500)), partition: i);
        var open = Request(0, 0, 0, 1, 2);
        open.MaxBytes = 1;
        var seen = new HashSet<int>();

        var response = await FetchAsync(client, open);
        for (var epoch = 1; epoch <= 3; epoch++)
        {
            foreach (var row in Partitions(response).Where(static row => row.Records.Length > 0))
                seen.Add(row.PartitionIndex);
            var next = Request(response.SessionId, epoch);
            next.MaxBytes = 1;
            response = await FetchAsync(client, next);
        }

        Assert.Equal([0, 1, 2], seen.Order());
    }

    [Fact]
    public async Task A_batch_above_the_limit_between_two_busy_partitions_comes_with_the_second_response()
    {
        using var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic, partitions: 3);
        for (var i = 0; i < 3; i++)
            await client.ProduceAsync(_topic, Batches.Of(new string('x', i == 1 ? 5000 : 10)), partition: i);
        var open = Request(0, 0, 0, 1, 2);
        open.MaxBytes = 1000;
        var first = await FetchAsync(client, open);
        var next = Request(first.SessionId, 1);
        next.MaxBytes = 1000;

        var second = await FetchAsync(client, next);

        Assert.Equal(
            [0, 2],
            Partitions(first).Where(static row => row.Records.Length > 0).Select(static row => row.PartitionIndex)
        );
        Assert.Equal(
            [1],
            Partitions(second).Where(static row => row.Records.Length > 0).Select(static row => row.PartitionIndex)
        );
    }

    [Fact]
    public void A_session_is_closed_while_its_fetch_waits()
    {
        var cache = new FetchSessionCache(new FetchOptions(), TimeProvider.System, RandomSource.System);
        var waiting = cache.Plan(Request(0, 0, 0), version: 12).Session!;

        cache.Plan(Request(waiting.Id, -1), version: 12);
        cache.Return(waiting);

        Assert.Equal(0, cache.Count);
    }

    [Theory]
    [InlineData(1, 1, 1)]
    [InlineData(2, 1, 0)]
    [InlineData(1, 250, 0)]
    public void An_incremental_fetch_cannot_grow_a_session_beyond_the_limits(
        int addedPartitions,
        int nameLength,
        int sessionsLeft
    )
    {
        var cache = new FetchSessionCache(
            new FetchOptions { SessionPartitionsMax = 3 },
            TimeProvider.System,
            RandomSource.System
        );
        var session = cache.Plan(Request(0, 0, 0, 1), 11).Session!;
        cache.Return(session);
        var growth = Request(session.Id, 1, [.. Enumerable.Range(2, addedPartitions)]);
        growth.Topics[0].Topic = new string('x', nameLength);

        cache.Plan(growth, 11);

        Assert.Equal(sessionsLeft, cache.Count);
    }

    [Fact]
    public async Task Idle_partitions_are_skipped_until_another_connection_uses_the_session()
    {
        var authorizer = new RecordingAuthorizer();
        await using var broker = await TestBroker.StartAsync(new TestBrokerOptions { Authorizer = authorizer });
        using var client = await broker.ConnectAsync();
        using var other = await broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);
        await client.ProduceAsync(_topic, Batches.Of("x"));
        var atEnd = Request(0, 0, 0);
        atEnd.Topics[0].Partitions[0].FetchOffset = 1;
        var opened = await FetchAsync(client, atEnd);
        authorizer.Checks.Clear();

        await FetchAsync(client, Request(opened.SessionId, 1));
        Assert.Empty(authorizer.Checks);

        authorizer.Forbids = static (_, _) => true;
        var denied = await FetchAsync(other, Request(opened.SessionId, 2));
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, Assert.Single(Partitions(denied)).ErrorCode);
    }

    [Fact]
    public async Task A_long_poll_collects_records_of_partitions_that_were_idle()
    {
        using var client = await shared.Broker.ConnectAsync();
        using var producer = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic, partitions: 3);
        var batch = Batches.Of("x");
        var poll = Request((await FetchAsync(client, Request(0, 0, 0, 1, 2))).SessionId, 1);
        (poll.MaxWaitMs, poll.MinBytes) = (3_600_000, 3 * batch.Length);

        await client.SendAsync(poll, 11);
        for (var i = 0; i < 3; i++)
            await producer.ProduceAsync(_topic, batch, partition: i % 2);

        Assert.Equal(
            ["x", "x", "x"],
            Partitions(await client.ReadAsync<FetchResponse>()).SelectMany(static row => row.Values())
        );
    }

    private FetchRequest Request(int sessionId, int epoch, params int[] partitions) =>
        new()
        {
            MaxWaitMs = 0,
            MinBytes = 1,
            MaxBytes = 1 << 20,
            ReplicaId = -1,
            SessionId = sessionId,
            SessionEpoch = epoch,
            Topics = [.. partitions.Select(partition => Batches.Topic(_topic, partition, 0))],
        };

    private static List<FetchResponse.PartitionData> Partitions(FetchResponse response) =>
        [.. response.Responses.SelectMany(static topic => topic.Partitions)];

    private static Task<FetchResponse> FetchAsync(RawClient client, FetchRequest request) =>
        client.RoundTripAsync<FetchRequest, FetchResponse>(request, 11);
}
