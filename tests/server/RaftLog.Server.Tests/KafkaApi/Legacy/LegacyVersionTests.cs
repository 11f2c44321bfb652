using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Legacy;

public sealed class LegacyVersionTests(SharedBroker shared) : IClassFixture<SharedBroker>
{
    private readonly string _topic = shared.NewTopicName();

    [Theory]
    [InlineData(-2, 0)]
    [InlineData(-1, 2)]
    [InlineData(1500, 1)]
    [InlineData(3000, 2)]
    public async Task ListOffsets_v0_lists_the_offset_at_which_to_start(long timestamp, long expected)
    {
        using var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);
        foreach (var ms in (int[])[1000, 2000])
            await client.ProduceAsync(_topic, Batches.At(DateTimeOffset.FromUnixTimeMilliseconds(ms), new(), "a"));
        var request = new ListOffsetsRequest
        {
            Topics =
            [
                new() { Name = _topic, Partitions = [new() { Timestamp = timestamp }, new() { PartitionIndex = 7 }] },
            ],
        };

        var rows = (await client.RoundTripAsync<ListOffsetsRequest, ListOffsetsResponse>(request, 0))
            .Topics[0]
            .Partitions;

        Assert.Equal([expected], rows[0].OldStyleOffsets);
        Assert.Equal((ErrorCode.UnknownTopicOrPartition, 0), (rows[1].ErrorCode, rows[1].OldStyleOffsets.Count));
    }

    [Fact]
    public async Task ListOffsets_v0_ends_a_longer_list_with_the_log_start()
    {
        using var client = await shared.Broker.ConnectAsync();
        await client.CreateTopicAsync(_topic);
        await client.ProduceAsync(_topic, Batches.Of("a", "b"));

        var response = await client.RoundTripAsync<ListOffsetsRequest, ListOffsetsResponse>(
            new() { Topics = [new() { Name = _topic, Partitions = [new() { Timestamp = -1, MaxNumOffsets = 2 }] }] },
            0
        );

        Assert.Equal([2, 0], response.Topics[0].Partitions[0].OldStyleOffsets);
    }

    [Fact]
    public async Task Version_0_creates_describes_and_deletes_a_topic_and_the_client_is_counted()
    {
        using var client = await shared.Broker.ConnectAsync();
        client.ClientId = _topic;
        CreateTopicsRequest.CreatableTopic topic = new()
        {
            Name = _topic,
            NumPartitions = 1,
            ReplicationFactor = 1,
        };
        topic.Configs.Add(new() { Name = "retention.ms", Value = "5" });
        DescribeConfigsRequest describe = new() { Resources = [new() { ResourceType = 2, ResourceName = _topic }] };

        await client.RoundTripAsync<CreateTopicsRequest, CreateTopicsResponse>(new() { Topics = [topic] }, 0);
        var configs = (await client.RoundTripAsync<DescribeConfigsRequest, DescribeConfigsResponse>(describe, 0))
            .Results[0]
            .Configs;
        var deleted = await client.RoundTripAsync<DeleteTopicsRequest, DeleteTopicsResponse>(
            new() { TopicNames = [_topic] },
            0
        );

        Assert.False(configs.Single(static each => each.Name == "retention.ms").IsDefault);
        Assert.True(configs.Single(static each => each.Name == "cleanup.policy").IsDefault);
        Assert.Equal(ErrorCode.None, deleted.Responses.Single().ErrorCode);
        Assert.Equal(3, shared.Broker.Metrics.LegacyClients.Count(each => each.Id == _topic));
    }

    [Fact]
    public async Task Offsets_in_ZooKeeper_get_an_error_for_each_partition_on_an_open_connection()
    {
        using var client = await shared.Broker.ConnectAsync();

        var fetched = await client.RoundTripAsync<OffsetFetchRequest, OffsetFetchResponse>(
            new() { GroupId = "g", Topics = [new() { Name = _topic, PartitionIndexes = [0] }] },
            0
        );
        var committed = await client.RoundTripAsync<OffsetCommitRequest, OffsetCommitResponse>(
            new() { GroupId = "g", Topics = [new() { Name = _topic, Partitions = [new()] }] },
            0
        );

        var row = fetched.Topics[0].Partitions[0];
        Assert.Equal((ErrorCode.UnsupportedVersion, -1), (row.ErrorCode, row.CommittedOffset));
        Assert.Equal(ErrorCode.UnsupportedVersion, committed.Topics[0].Partitions[0].ErrorCode);
    }

    [Fact]
    public async Task Disabled_versions_are_neither_advertised_nor_served_but_Produce_v0_stays_advertised()
    {
        await using var broker = await TestBroker.StartAsync(
            new() { Alter = static each => each.Network.LegacyProtocol = false }
        );
        using var client = await broker.ConnectAsync();

        var apis = (await client.RoundTripAsync<ApiVersionsRequest, ApiVersionsResponse>(new(), 0)).ApiKeys;
        await client.SendAsync(Batches.Produce("t", 0, MessageSets.Of(1, "a")), 2);

        Assert.Equal([0, 4, 1], apis.Take(3).Select(static each => (int)each.MinVersion));
        await client.AssertClosedAsync();
    }
}
