using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.KafkaApi.Requests;

namespace RaftLog.Server.Tests.KafkaApi.Handlers;

/// <summary>The limit on a request's elements, and resources that are named several times.</summary>
public sealed class RequestLimitTests
{
    [Theory]
    [InlineData(1, 99, true)]
    [InlineData(1, 100, false)]
    [InlineData(249, 96, true)]
    [InlineData(249, 97, false)]
    [InlineData(256, 47, true)]
    [InlineData(256, 48, false)]
    public async Task A_request_with_too_many_elements_closes_the_connection(
        int nameLength,
        int partitions,
        bool isServed
    )
    {
        await using var broker = await TestBroker.StartAsync(
            new TestBrokerOptions { Connections = static limits => limits with { RequestElementsMax = 100 } }
        );
        using var client = await broker.ConnectAsync();

        await client.SendAsync(
            new DescribeProducersRequest
            {
                Topics =
                [
                    new() { Name = new('n', nameLength), PartitionIndexes = [.. Enumerable.Range(0, partitions)] },
                ],
            },
            0
        );

        Assert.Equal(isServed, await client.ReadFrameAsync() is not null);
    }

    [Fact]
    [Slow(SlowBecause.Exhaustive)]
    public async Task The_default_limit_allows_50000_topics_of_one_partition()
    {
        await using var broker = await TestBroker.StartAsync();
        using var client = await broker.ConnectAsync();
        List<string> names = [.. Enumerable.Range(0, 50_000).Select(static i => $"{i}".PadLeft(100, 'n'))];
        var commit = new OffsetCommitRequest
        {
            GroupId = "g",
            Topics = names.ConvertAll(static name => new OffsetCommitRequest.Topic
            {
                Name = name,
                Partitions = [new()],
            }),
        };
        // Must not make the later partitions count more.
        commit.Topics[0].Partitions[0].CommittedMetadata = new('m', 4096);
        var fetch = new FetchRequest();
        foreach (var name in names)
            fetch.Topics.Add(new() { Topic = name, Partitions = [new()] });
        var metadata = new MetadataRequest
        {
            AllowAutoTopicCreation = false,
            Topics = names.ConvertAll(static name => new MetadataRequest.Topic { Name = name }),
        };

        Assert.Equal(
            names.Count,
            (await client.RoundTripAsync<OffsetCommitRequest, OffsetCommitResponse>(commit, 8)).Topics.Count
        );
        Assert.Equal(
            names.Count,
            (await client.RoundTripAsync<FetchRequest, FetchResponse>(fetch, 12)).Responses.Count
        );
        Assert.Equal(
            names.Count,
            (await client.RoundTripAsync<MetadataRequest, MetadataResponse>(metadata, 12)).Topics.Count
        );
    }

    [Fact]
    [Slow(SlowBecause.Exhaustive)]
    public async Task Topics_beyond_the_limit_of_one_request_are_created_by_the_next()
    {
        await using var broker = await TestBroker.StartAsync(
            new TestBrokerOptions { Alter = static options => options.TopicDefaults["num.partitions"] = "501" }
        );
        using var client = await broker.ConnectAsync();

        for (var requests = 1; requests <= 2; requests++)
        {
            await client.RoundTripAsync(
                ApiKey.Metadata,
                new MetadataRequest { Topics = [new() { Name = "a" }, new() { Name = "b" }] },
                12
            );
            Assert.Equal(requests, broker.Cluster.Image.TopicsByName.Count);
        }
    }

    [Fact]
    public async Task A_repeated_resource_is_described_once_with_all_keys_that_were_requested()
    {
        await using var broker = await TestBroker.StartAsync();
        using var client = await broker.ConnectAsync();
        var request = new DescribeConfigsRequest
        {
            Resources =
            [
                new()
                {
                    ResourceType = 4,
                    ResourceName = "1",
                    ConfigurationKeys = ["num.partitions"],
                },
                new()
                {
                    ResourceType = 4,
                    ResourceName = "+01",
                    ConfigurationKeys = ["message.max.bytes"],
                },
            ],
        };

        var configs = await client.RoundTripAsync<DescribeConfigsRequest, DescribeConfigsResponse>(request, 4);
        var groups = await client.RoundTripAsync<DescribeGroupsRequest, DescribeGroupsResponse>(
            new() { Groups = ["b", "a", "b"] },
            5
        );

        Assert.Equal(2, Assert.Single(configs.Results).Configs.Count);
        Assert.Equal(["b", "a"], groups.Groups.Select(static group => group.GroupId));
    }

    [Fact]
    public void A_large_commit_keeps_the_last_offset_of_each_partition()
    {
        var rows = Enumerable
            .Range(0, 2000)
            .Select(static i => new OffsetCommitRequest.Partition { PartitionIndex = i % 2, CommittedOffset = i });
        var request = new OffsetCommitRequest { Topics = [new() { Name = "t", Partitions = [.. rows] }] };

        DuplicateResources.RemoveFrom(request);

        Assert.Equal([1998L, 1999L], request.Topics[0].Partitions.Select(static row => row.CommittedOffset));
    }
}
