using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.KafkaApi.Fetch;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Handlers;

public sealed class FetchTests(SharedBroker shared) : IClassFixture<SharedBroker>
{
    private readonly string _topic = shared.NewTopicName();

    [Fact]
    public async Task Produced_records_are_fetched_starting_at_offset_0()
    {
        using var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync("orders");

        await client.ProduceAsync("orders", Batches.Of("a", "b"));
        await client.ProduceAsync("orders", Batches.Of("c"));
        var fetched = (await FetchAsync(client, Batches.Fetch("orders", 0, 0))).Only();

        Assert.Equal(["a", "b", "c"], fetched.Values());
        Assert.Equal((3L, 3L, 0L), (fetched.HighWatermark, fetched.LastStableOffset, fetched.LogStartOffset));
        Assert.Null(fetched.AbortedTransactions);
    }

    [Fact]
    public async Task An_offset_inside_a_batch_returns_the_whole_batch_and_the_end_returns_nothing()
    {
        using var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);
        await client.ProduceAsync(_topic, Batches.Of("a", "b", "c"));

        Assert.Equal(["a", "b", "c"], (await FetchAsync(client, Batches.Fetch(_topic, 0, 2))).Only().Values());
        var atEnd = (await FetchAsync(client, Batches.Fetch(_topic, 0, 3))).Only();
        Assert.Equal((ErrorCode.None, 0), (atEnd.ErrorCode, atEnd.Records.Length));
    }

    [Theory]
    [InlineData(4)]
    [InlineData(-1)]
    [InlineData(long.MaxValue)]
    public async Task An_offset_outside_the_log_is_out_of_range_and_answered_at_once(long offset)
    {
        using var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);
        await client.ProduceAsync(_topic, Batches.Of("a", "b", "c"));

        var fetched = (await FetchAsync(client, Batches.Fetch(_topic, 0, offset, maxWaitMs: 3_600_000))).Only();

        Assert.Equal(ErrorCode.OffsetOutOfRange, fetched.ErrorCode);
        Assert.Equal((-1L, -1L, -1L), (fetched.HighWatermark, fetched.LastStableOffset, fetched.LogStartOffset));
    }

    [Fact]
    public async Task While_responses_hold_too_much_memory_each_is_small()
    {
        await using var broker = await TestBroker.StartAsync(
            new TestBrokerOptions { Connections = static limits => limits with { UnsentBytesTotalMax = -1 } }
        );
        using var client = await broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);
        for (var i = 0; i < 4; i++)
            await client.ProduceAsync(_topic, Batches.Of($"{i}".PadRight(30_000)));

        var fetched = (
            await FetchAsync(client, Batches.Fetch(_topic, 0, 1, maxWaitMs: 3_600_000, minBytes: 1 << 20))
        ).Only();

        Assert.Equal(["1", "2"], fetched.Values().Select(static value => value.TrimEnd()));
    }

    [Theory]
    [InlineData(50, 55, 256, 12)]
    [InlineData(4, 55, 256, 4)]
    [InlineData(50, 5, 256, 5)]
    [InlineData(50, 55, 24, 6)]
    [InlineData(50, 55, 1, 2)]
    public async Task A_response_is_limited_by_the_client_the_config_and_the_free_memory(
        int clientMiB,
        int configMiB,
        int memoryMiB,
        int expectedBatches
    )
    {
        await using var broker = await TestBroker.StartAsync(
            new TestBrokerOptions
            {
                Alter = options => options.Network.FetchBytesMax = configMiB << 20,
                Connections = limits => limits with { UnsentBytesTotalMax = memoryMiB << 20 },
            }
        );
        using var client = await broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);
        for (var i = 0; i < 12; i++)
            await client.ProduceAsync(_topic, Batches.Of(new string('x', 1_000_000)));
        await broker.EvictTailCacheAsync();
        var request = Batches.Fetch(_topic, 0, 0);
        (request.MaxBytes, request.Topics) = (clientMiB << 20, [Batches.Topic(_topic, 0, 0, int.MaxValue)]);

        Assert.Equal(expectedBatches, (await FetchAsync(client, request)).Only().Values().Count);
    }

    [Fact]
    public async Task A_long_poll_waits_until_the_sum_over_its_partitions_reaches_min_bytes()
    {
        using var client = await shared.Broker.ConnectAsync();
        using var producer = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic, partitions: 2);
        var batch = Batches.Of(new string('x', 100));
        var request = Batches.Fetch(_topic, 0, 0, maxWaitMs: 3_600_000, minBytes: batch.Length * 3);
        request.Topics.Add(Batches.Topic(_topic, 1, 0));

        await client.SendAsync(request, 11);
        for (var i = 0; i < 3; i++)
            await producer.ProduceAsync(_topic, batch, partition: i % 2);

        var fetched = await client.ReadAsync<FetchResponse>();
        Assert.Equal(
            batch.Length * 3,
            fetched.Responses.Sum(static topic => topic.Partitions.Sum(static row => row.Records.Length))
        );
    }

    [Fact]
    public async Task A_long_poll_does_not_wait_for_more_than_its_response_has_room_for()
    {
        using var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);
        var batch = Batches.Of(new string('x', 100));
        for (var i = 0; i < 3; i++)
            await client.ProduceAsync(_topic, batch);
        var bytesMax = batch.Length + (batch.Length / 2);
        var request = Batches.Fetch(_topic, 0, 0, maxWaitMs: 3_600_000, minBytes: bytesMax);
        request.Topics = [Batches.Topic(_topic, 0, 0, bytesMax)];

        Assert.Equal(batch.Length, (await FetchAsync(client, request)).Only().Records.Length);
    }

    [Fact]
    public async Task A_long_poll_that_sees_nothing_ends_after_max_wait()
    {
        await using var broker = await TestBroker.StartAsync();
        using var client = await broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);

        var fetched = (await FetchAsync(client, Batches.Fetch(_topic, 0, 0, maxWaitMs: 30))).Only();

        Assert.Equal((ErrorCode.None, 0), (fetched.ErrorCode, fetched.Records.Length));
        Assert.Equal(0, broker.Handlers.Deadlines.Count);
    }

    [Fact]
    public async Task A_disconnect_cancels_the_long_poll()
    {
        await using var broker = await TestBroker.StartAsync();
        using var other = await broker.ConnectAsync();
        await other.CreateTopicAsync(_topic);
        using (var client = await broker.ConnectAsync())
        {
            // Once the broker reacts to the second request, it has also read the first.
            await client.SendAsync(Batches.Fetch(_topic, 0, 0, maxWaitMs: 3_600_000), 11);
            await client.SendAsync(Batches.Produce("none", 0, Batches.Of("x"), acks: 0), 9, expectsAnswer: false);
        }

        await broker.Metrics.WaitForAsync(static metrics => !metrics.Ends.IsEmpty);
        await other.ProduceAsync(_topic, Batches.Of("x"));
        Assert.Equal(0, broker.Handlers.Deadlines.Count);
    }

    [Fact]
    public async Task The_first_batch_comes_whatever_its_size_and_what_does_not_fit_behind_it_is_left_out()
    {
        using var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic, partitions: 2);
        for (var i = 0; i < 4; i++)
            await client.ProduceAsync(_topic, Batches.Of(new string('x', 1000)), partition: i % 2);
        var request = Batches.Fetch(_topic, 0, 0);
        request.MaxBytes = 10;
        request.Topics.Add(Batches.Topic(_topic, 1, 0));

        var fetched = await FetchAsync(client, request);

        // Consecutive entries for the same topic are merged in the response.
        var partitions = Assert.Single(fetched.Responses).Partitions;
        Assert.Single(partitions[0].Values());
        Assert.Equal(0, partitions[1].Records.Length);
        Assert.Equal(2, partitions[1].HighWatermark);
    }

    [Fact]
    public async Task A_leader_that_does_not_know_the_high_watermark_yet_does_not_name_one()
    {
        var broker = shared.Broker;
        using var client = await broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);
        await client.ProduceAsync(_topic, Batches.Of("a", "b", "c"));
        var status = broker.PartitionOf(_topic).Status;
        var target = new FetchTarget(new FetchQuery(_topic, Guid.Empty, 0, -1, 3, -1, 1000));
        target.Begin(ErrorCode.None, status);
        target.MarkSent();

        // As after a restart: the replica's known commit point is below the high watermark that clients have seen.
        target.Begin(
            ErrorCode.None,
            status with
            {
                CanServe = false,
                HighWatermark = new Offset(1),
                LastStableOffset = new Offset(1),
            }
        );
        Assert.False(target.HasChanges);
        Assert.Equal((-1L, -1L, -1L), Told(broker, target));
        target.MarkSent();

        target.Begin(ErrorCode.None, status);
        Assert.True(target.HasChanges);
        Assert.Equal((3L, 3L, 0L), Told(broker, target));
    }

    [Fact]
    public async Task Epochs_are_compared_and_a_missing_one_is_not()
    {
        using var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);
        var epoch = shared.Broker.PartitionOf(_topic).Status.LeaderEpoch.Value;

        Assert.Equal(ErrorCode.None, await ErrorWithEpochAsync(-1));
        Assert.Equal(ErrorCode.None, await ErrorWithEpochAsync(epoch));
        Assert.Equal(ErrorCode.FencedLeaderEpoch, await ErrorWithEpochAsync(epoch - 1));
        Assert.Equal(ErrorCode.UnknownLeaderEpoch, await ErrorWithEpochAsync(epoch + 1));

        async Task<ErrorCode> ErrorWithEpochAsync(int claimed)
        {
            var request = Batches.Fetch(_topic, 0, 0);
            request.Topics[0].Partitions[0].CurrentLeaderEpoch = claimed;
            return (await FetchAsync(client, request)).Only().ErrorCode;
        }
    }

    [Fact]
    public async Task A_client_that_impersonates_a_replica_gets_nothing()
    {
        using var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);
        var request = Batches.Fetch(_topic, 0, 0);
        request.ReplicaId = 2;

        Assert.Equal(ErrorCode.TopicAuthorizationFailed, (await FetchAsync(client, request)).Only().ErrorCode);
    }

    [Fact]
    public async Task Topics_go_by_id_from_version_13_on()
    {
        using var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);
        await client.ProduceAsync(_topic, Batches.Of("a"));
        Assert.True(shared.Broker.Cluster.Image.TryGetTopic(_topic, out var topic));
        var request = Batches.Fetch("", 0, 0);
        request.Topics[0].TopicId = topic.Id;
        var unknown = Batches.Fetch("", 0, 0);
        unknown.Topics[0].TopicId = Guid.NewGuid();

        Assert.Equal(["a"], (await FetchAsync(client, request, 16)).Only().Values());
        Assert.Equal(ErrorCode.UnknownTopicId, (await FetchAsync(client, unknown, 16)).Only().ErrorCode);
    }

    [Fact]
    public async Task Data_evicted_from_memory_is_read_from_disk()
    {
        await using var broker = await TestBroker.StartAsync();
        using var client = await broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);
        for (var i = 0; i < 30; i++)
            await client.ProduceAsync(_topic, Batches.Of($"{i}"));
        await broker.EvictTailCacheAsync();

        Assert.Equal(
            Enumerable.Range(0, 30).Select(static i => $"{i}"),
            (await FetchAsync(client, Batches.Fetch(_topic, 0, 0))).Only().Values()
        );
    }

    /// <summary>
    /// A disk read for the last sixteenth of a response would usually return a batch that does not fit.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_response_that_is_almost_full_leaves_batches_on_disk_for_the_next(bool isAlmostFull)
    {
        await using var broker = await TestBroker.StartAsync();
        using var client = await broker.ConnectAsync();
        await client.CreateTopicAsync(_topic, partitions: 2);
        var large = Batches.Of(new string('x', 20_000));
        var small = Batches.Of("y");
        await client.ProduceAsync(_topic, large);
        for (var i = 0; i < 2; i++)
            await client.ProduceAsync(_topic, small, partition: 1);
        await broker.EvictTailCacheAsync();
        var request = Batches.Fetch(_topic, 0, 0, maxWaitMs: 3_600_000);
        request.MaxBytes = large.Length + (isAlmostFull ? large.Length / 32 : large.Length / 8);
        request.Topics.Add(Batches.Topic(_topic, 1, 0));

        var rows = (await FetchAsync(client, request)).Responses.SelectMany(static topic => topic.Partitions).ToList();

        Assert.Equal(
            [large.Length, isAlmostFull ? 0 : small.Length * 2],
            rows.Select(static row => row.Records.Length)
        );
        Assert.Equal((ErrorCode.None, 2L), (rows[1].ErrorCode, rows[1].HighWatermark));
    }

    [Fact]
    public async Task A_deleted_topic_ends_its_long_polls()
    {
        using var client = await shared.Broker.ConnectAsync();
        using var admin = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);
        await client.SendAsync(Batches.Fetch(_topic, 0, 0, maxWaitMs: 3_600_000), 11);

        await admin.RoundTripAsync<DeleteTopicsRequest, DeleteTopicsResponse>(
            new DeleteTopicsRequest
            {
                TimeoutMs = 10_000,
                Topics = [new DeleteTopicsRequest.DeleteTopicState { Name = _topic }],
            },
            6
        );

        Assert.Equal(ErrorCode.UnknownTopicOrPartition, (await client.ReadAsync<FetchResponse>()).Only().ErrorCode);
    }

    private static (long HighWatermark, long LastStableOffset, long LogStartOffset) Told(
        TestBroker broker,
        FetchTarget target
    )
    {
        var response = new FetchResponseBuilder(
            broker.Handlers.Leadership,
            broker.Handlers.Metrics,
            TestClusterMetadata.Listener,
            11,
            onlyStable: false,
            expectedRows: 1
        );
        response.Add(target);
        var row = response.Response.Only();
        return (row.HighWatermark, row.LastStableOffset, row.LogStartOffset);
    }

    private static Task<FetchResponse> FetchAsync(RawClient client, FetchRequest request, short version = 11) =>
        client.RoundTripAsync<FetchRequest, FetchResponse>(request, version);
}
