using Microsoft.Extensions.Time.Testing;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Handlers;

public sealed class MetadataTests
{
    [Fact]
    public async Task Cluster_operations_are_reported_only_with_Describe_on_the_cluster()
    {
        var authorizer = new RecordingAuthorizer
        {
            Forbids = static (check, _) => check.Operation == AclOperation.Describe,
        };
        await using var broker = await TestBroker.StartAsync(new TestBrokerOptions { Authorizer = authorizer });
        using var client = await broker.ConnectAsync();

        var response = await client.RoundTripAsync<MetadataRequest, MetadataResponse>(
            new() { IncludeClusterAuthorizedOperations = true },
            10
        );

        Assert.Equal(0, response.ClusterAuthorizedOperations);
    }

    [Fact]
    public async Task A_response_that_is_built_on_the_thread_pool_is_complete_and_keeps_its_place()
    {
        await using var broker = await TestBroker.StartAsync();
        using var client = await broker.ConnectAsync();
        await client.CreateTopicAsync("large", partitions: 2001);
        await client.CreateTopicAsync("small");

        await client.SendAsync(Named("large"), 9);
        await client.SendAsync(Named("small"), 9);

        var partitions = Assert.Single((await client.ReadAsync<MetadataResponse>()).Topics).Partitions;
        Assert.Equal(Enumerable.Range(0, 2001), partitions.Select(static row => row.PartitionIndex));
        Assert.All(partitions, static row => Assert.Equal((1, 0), (row.ReplicaNodes.Count, row.OfflineReplicas.Count)));
        Assert.Equal(["small"], Names(await client.ReadAsync<MetadataResponse>()));
    }

    [Fact]
    public async Task Null_is_all_topics_and_empty_is_none_but_in_version_0_empty_is_all()
    {
        await using var broker = await TestBroker.StartAsync();
        using var client = await broker.ConnectAsync();
        await client.CreateTopicAsync("a");
        await client.CreateTopicAsync("b");

        Assert.Equal(["a", "b"], Names(await AskAsync(client, new MetadataRequest { Topics = [] }, 0)));
        Assert.Equal([], Names(await AskAsync(client, new MetadataRequest { Topics = [] }, 1)));
        Assert.Equal(["a", "b"], Names(await AskAsync(client, new MetadataRequest { Topics = null }, 1)));
        Assert.Equal(["b", "a"], Names(await AskAsync(client, Named("b", "a"), 4)));
    }

    [Fact]
    public async Task Brokers_are_advertised_for_the_listener_that_received_the_request()
    {
        await using var broker = await TestBroker.StartAsync(
            new TestBrokerOptions
            {
                Alter = static options =>
                    (options.Listeners[0].Advertised, options.Node.Rack) = ("broker.test:19092", "r1"),
            }
        );
        using var client = await broker.ConnectAsync();
        await client.CreateTopicAsync("t", partitions: 2);

        var response = await AskAsync(client, Named("t"), 13);

        var only = Assert.Single(response.Brokers);
        Assert.Equal((1, "broker.test", 19092, "r1"), (only.NodeId, only.Host, only.Port, only.Rack));
        Assert.Equal((broker.Cluster.ClusterId, 1), (response.ClusterId, response.ControllerId));
        var topic = Assert.Single(response.Topics);
        Assert.NotEqual(Guid.Empty, topic.TopicId);
        Assert.Equal(int.MinValue, topic.TopicAuthorizedOperations);
        Assert.All(topic.Partitions, row =>
        {
            Assert.Equal((ErrorCode.None, 1), (row.ErrorCode, row.LeaderId));
            Assert.Equal(broker.PartitionOf("t").Status.LeaderEpoch.Value, row.LeaderEpoch);
            Assert.Equal([1], row.ReplicaNodes);
            Assert.Equal([1], row.IsrNodes);
        });
    }

    [Fact]
    public async Task The_broker_list_is_not_empty_when_all_brokers_are_fenced()
    {
        await using var broker = await TestBroker.StartAsync();
        using var client = await broker.ConnectAsync();
        await client.CreateTopicAsync("t");
        await broker.FenceAsync(1);

        var response = await AskAsync(client, Named("t"), 13);

        Assert.Equal(1, Assert.Single(response.Brokers).NodeId);
    }

    [Theory]
    [InlineData("librdkafka", "2.16.0", 13, true)]
    [InlineData("confluent-kafka-dotnet", "2.16.0", 13, true)]
    [InlineData("waterdrop", "v2.8.4-librdkafka-v2.11.0", 13, true)]
    [InlineData("librdkafka", "2.8.0", 12, false)]
    [InlineData("apache-kafka-java", "4.3.1", 13, false)]
    public async Task A_fenced_broker_is_listed_only_for_a_librdkafka_that_names_topics(
        string software,
        string softwareVersion,
        short version,
        bool isListed
    )
    {
        await using var broker = await TestBroker.StartAsync();
        using var client = await ConnectAsAsync(broker, software, softwareVersion);
        await client.CreateTopicAsync("t");
        await broker.RegisterAsync(2);
        await broker.FenceAsync(2);

        Assert.Equal(isListed ? [1, 2] : [1], BrokerIds(await AskAsync(client, Named("t"), version)));
        Assert.Equal([1], BrokerIds(await AskAsync(client, new MetadataRequest { Topics = [] }, version)));
        Assert.Equal([1], BrokerIds(await AskAsync(client, new MetadataRequest { Topics = null }, version)));
    }

    [Fact]
    public async Task A_removed_broker_is_listed_for_as_long_as_librdkafka_caches_a_coordinator()
    {
        var clock = new FakeTimeProvider();
        await using var broker = await TestBroker.StartAsync();
        broker.Cluster.RecentBrokers = new RecentBrokers(clock);
        broker.Server.Member.Applying += broker.Cluster.RecentBrokers.Apply;
        using var client = await ConnectAsAsync(broker, "librdkafka", "2.16.0");
        await client.CreateTopicAsync("t");
        await broker.RegisterAsync(2);
        clock.Advance(RecentBrokers.Memory);
        await broker.FenceAsync(2);
        await broker.UnregisterAsync(2);

        clock.Advance(RecentBrokers.Memory - TimeSpan.FromSeconds(1));
        await broker.RegisterAsync(3);
        Assert.Equal([1, 3, 2], BrokerIds(await AskAsync(client, Named("t"), 13)));

        clock.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal([1, 3], BrokerIds(await AskAsync(client, Named("t"), 13)));
    }

    [Fact]
    public async Task A_partition_without_a_known_leader_says_so_and_keeps_its_replicas()
    {
        await using var broker = await TestBroker.StartAsync();
        using var client = await broker.ConnectAsync();
        await client.CreateTopicAsync("t");
        broker.Partitions.Hidden = broker.PartitionOf("t", 0);

        var row = Assert.Single(Assert.Single((await AskAsync(client, Named("t"), 9)).Topics).Partitions);

        Assert.Equal((ErrorCode.LeaderNotAvailable, -1), (row.ErrorCode, row.LeaderId));
        Assert.Equal([1], row.ReplicaNodes);
    }

    [Fact]
    public async Task An_unknown_topic_is_created_when_broker_and_request_allow_it()
    {
        await using var broker = await TestBroker.StartAsync();
        using var client = await broker.ConnectAsync();
        var no = Named("new");
        no.AllowAutoTopicCreation = false;

        Assert.Equal(
            ErrorCode.UnknownTopicOrPartition,
            Assert.Single((await AskAsync(client, no, 9)).Topics).ErrorCode
        );
        var created = Assert.Single((await AskAsync(client, Named("new"), 9)).Topics);
        Assert.Equal(ErrorCode.None, created.ErrorCode);
        Assert.Equal(1, Assert.Single(created.Partitions).LeaderId);
        Assert.Equal(ErrorCode.None, Assert.Single((await AskAsync(client, Named("old"), 1)).Topics).ErrorCode);
    }

    [Fact]
    public async Task A_broker_without_auto_creation_returns_unknown_topic()
    {
        var options = new TestBrokerOptions { Alter = static options => options.AutoCreateTopics = false };
        await using var broker = await TestBroker.StartAsync(options);
        using var client = await broker.ConnectAsync();

        Assert.Equal(
            ErrorCode.UnknownTopicOrPartition,
            Assert.Single((await AskAsync(client, Named("new"), 9)).Topics).ErrorCode
        );
    }

    [Theory]
    [InlineData("")]
    [InlineData(".")]
    [InlineData("a/b")]
    [InlineData("ü")]
    public async Task A_name_that_cannot_be_is_an_invalid_topic(string name)
    {
        await using var broker = await TestBroker.StartAsync();
        using var client = await broker.ConnectAsync();

        Assert.Equal(
            ErrorCode.InvalidTopicException,
            Assert.Single((await AskAsync(client, Named(name), 9)).Topics).ErrorCode
        );
    }

    [Fact]
    public async Task Topics_are_found_by_id_from_version_12_on()
    {
        await using var broker = await TestBroker.StartAsync();
        using var client = await broker.ConnectAsync();
        await client.CreateTopicAsync("t");
        Assert.True(broker.Cluster.Image.TryGetTopic("t", out var topic));
        var request = new MetadataRequest
        {
            Topics =
            [
                new MetadataRequest.Topic { TopicId = topic.Id, Name = null },
                new MetadataRequest.Topic { TopicId = Guid.NewGuid(), Name = null },
            ],
        };

        var response = await AskAsync(client, request, 12);

        Assert.Equal(["t", null], response.Topics.Select(static row => row.Name));
        Assert.Equal([ErrorCode.None, ErrorCode.UnknownTopicId], response.Topics.Select(static row => row.ErrorCode));
    }

    [Fact]
    public async Task A_topic_one_may_not_see_is_refused_by_name_and_left_out_of_all()
    {
        var authorizer = new RecordingAuthorizer
        {
            Forbids = static (check, name) => check.Resource == AclResource.Topic && name == "secret",
        };
        await using var broker = await TestBroker.StartAsync(new TestBrokerOptions { Authorizer = authorizer });
        using var client = await broker.ConnectAsync();
        await client.CreateTopicAsync("open");
        authorizer.Forbids = static (_, _) => false;
        await client.CreateTopicAsync("secret");
        authorizer.Forbids = static (check, name) => check.Resource == AclResource.Topic && name == "secret";

        Assert.Equal(["open"], Names(await AskAsync(client, new MetadataRequest { Topics = null }, 9)));
        Assert.Equal(
            ErrorCode.TopicAuthorizationFailed,
            Assert.Single((await AskAsync(client, Named("secret"), 9)).Topics).ErrorCode
        );
    }

    private static async Task<RawClient> ConnectAsAsync(TestBroker broker, string software, string version)
    {
        var client = await broker.ConnectAsync();
        var request = new ApiVersionsRequest { ClientSoftwareName = software, ClientSoftwareVersion = version };
        await client.RoundTripAsync(ApiKey.ApiVersions, request, 3);
        return client;
    }

    private static List<int> BrokerIds(MetadataResponse response) => [.. response.Brokers.Select(static b => b.NodeId)];

    private static MetadataRequest Named(params string[] names) =>
        new()
        {
            AllowAutoTopicCreation = true,
            Topics = [.. names.Select(static name => new MetadataRequest.Topic { Name = name })],
        };

    private static IEnumerable<string?> Names(MetadataResponse response) =>
        response.Topics.Select(static topic => topic.Name);

    private static Task<MetadataResponse> AskAsync(RawClient client, MetadataRequest request, short version) =>
        client.RoundTripAsync<MetadataRequest, MetadataResponse>(request, version);
}
