using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Handlers;

/// <summary>
/// Responses about remote leaders. Requests go to broker 1; the other brokers exist only in its metadata.
/// </summary>
public sealed class LeadershipTests
{
    [Fact]
    public async Task A_reported_leader_is_returned_with_its_epoch_and_the_ISR_holds_the_live_replicas()
    {
        await using var broker = await StartAsync();
        await broker.CreateOnAsync("t", [2, 3, 4]);
        await broker.ReportAsync("t", 0, leader: 3, epoch: 7, inSync: [2, 3, 4]);
        await broker.FenceAsync(4);

        var response = await MetadataAsync(broker, 13);
        var row = Assert.Single(Assert.Single(response.Topics).Partitions);

        Assert.Equal((ErrorCode.None, 3, 7), (row.ErrorCode, row.LeaderId, row.LeaderEpoch));
        Assert.Equal([2, 3, 4], row.ReplicaNodes);
        Assert.Equal([2, 3], row.IsrNodes);
        Assert.Equal([4], row.OfflineReplicas);
        Assert.Equal([1, 2, 3], response.Brokers.Select(static b => b.NodeId));
    }

    [Fact]
    public async Task An_unadvertised_leader_counts_as_no_leader_and_its_epoch_stays_known()
    {
        await using var broker = await StartAsync();
        await broker.CreateOnAsync("t", [2, 3]);
        await broker.ReportAsync("t", 0, leader: 2, epoch: 7);
        await broker.FenceAsync(2);

        var row = await PartitionAsync(broker, 13);

        Assert.Equal((ErrorCode.LeaderNotAvailable, -1, 7), (row.ErrorCode, row.LeaderId, row.LeaderEpoch));
        Assert.Equal([2, 3], row.ReplicaNodes);
    }

    [Fact]
    public async Task Before_anybody_has_led_no_epoch_is_invented()
    {
        await using var broker = await StartAsync();
        await broker.CreateOnAsync("t", [2, 3]);

        var row = await PartitionAsync(broker, 13);

        Assert.Equal((ErrorCode.LeaderNotAvailable, -1, -1), (row.ErrorCode, row.LeaderId, row.LeaderEpoch));
        Assert.Equal([2, 3], row.IsrNodes);
    }

    [Theory]
    [InlineData(5, ErrorCode.LeaderNotAvailable)]
    [InlineData(6, ErrorCode.ListenerNotFound)]
    public async Task A_leader_without_the_clients_listener_cannot_be_named(short version, ErrorCode error)
    {
        await using var broker = await StartAsync();
        await broker.RegisterAsync(5, listener: "elsewhere");
        await broker.CreateOnAsync("t", [5]);
        await broker.ReportAsync("t", 0, leader: 5, epoch: 2);

        var row = await PartitionAsync(broker, version);

        Assert.Equal((error, -1), (row.ErrorCode, row.LeaderId));
    }

    [Fact]
    public async Task The_oldest_version_lists_only_reachable_replicas_and_returns_an_error()
    {
        await using var broker = await StartAsync();
        await broker.CreateOnAsync("t", [2, 3]);
        await broker.ReportAsync("t", 0, leader: 2, epoch: 2);

        Assert.Equal(ErrorCode.None, (await PartitionAsync(broker, 0)).ErrorCode);
        await broker.FenceAsync(3);
        var row = await PartitionAsync(broker, 0);

        Assert.Equal((ErrorCode.ReplicaNotAvailable, 2), (row.ErrorCode, row.LeaderId));
        Assert.Equal([2], row.ReplicaNodes);
    }

    [Fact]
    public async Task A_leader_deposed_without_knowing_it_names_its_successor()
    {
        await using var broker = await StartAsync();
        await broker.CreateOnAsync("t", [1]);
        Assert.True(broker.PartitionOf("t").Status.IsLeader);

        await broker.ReportAsync("t", 0, leader: 2, epoch: broker.PartitionOf("t").Status.LeaderEpoch.Value + 3);

        Assert.Equal(
            (2, broker.PartitionOf("t").Status.LeaderEpoch.Value + 3),
            LeaderOf(await PartitionAsync(broker, 13))
        );
    }

    [Fact]
    public async Task A_local_leader_is_named_before_the_controller_knows()
    {
        await using var broker = await StartAsync();
        await broker.CreateOnAsync("t", [1]);

        Assert.Equal((1, broker.PartitionOf("t").Status.LeaderEpoch.Value), LeaderOf(await PartitionAsync(broker, 13)));
    }

    [Fact]
    public async Task A_leader_that_is_lost_is_named_until_another_is_known()
    {
        await using var broker = await StartAsync();
        // The second voter is unreachable, so the local replica is not leader, and has campaigned in newer epochs.
        await broker.CreateOnAsync("t", [1, 2]);
        await broker.ReportAsync("t", 0, leader: 1, epoch: 4);

        Assert.Equal((1, 4), LeaderOf(await PartitionAsync(broker, 13)));
        await broker.ReportAsync("t", 0, leader: 2, epoch: 6);
        Assert.Equal((2, 6), LeaderOf(await PartitionAsync(broker, 13)));
    }

    [Fact]
    public async Task A_response_that_waited_behind_others_names_the_leaders_of_the_moment_it_leaves()
    {
        await using var broker = await StartAsync();
        await broker.CreateOnAsync("t", [2, 3]);
        using var client = await broker.ConnectAsync();
        using var other = await broker.ConnectAsync();
        broker.Cluster.HoldDecisions();
        var fetch = Batches.Fetch("t", 0, 0);
        fetch.Topics[0].TopicId = broker.Cluster.Image.TopicsByName["t"].Id;

        await client.SendAsync(
            new MetadataRequest
            {
                Topics = [new MetadataRequest.Topic { Name = "created-on-demand" }],
                AllowAutoTopicCreation = true,
            },
            9
        );
        await client.SendAsync(new MetadataRequest { Topics = [new MetadataRequest.Topic { Name = "t" }] }, 9);
        await client.SendAsync(
            new DescribeTopicPartitionsRequest
            {
                Topics = [new DescribeTopicPartitionsRequest.TopicRequest { Name = "t" }],
                ResponsePartitionLimit = 10,
            },
            0
        );
        await client.SendAsync(Batches.Produce("t", 0, Batches.Of("a")), 10);
        await client.SendAsync(fetch, 16);

        // After a round trip on another connection, the requests above have been processed.
        await other.RoundTripAsync<MetadataRequest, MetadataResponse>(new MetadataRequest { Topics = [] }, 9);
        await broker.ReportAsync("t", 0, leader: 3, epoch: 2);
        broker.Cluster.ReleaseDecisions();

        Assert.Equal(ErrorCode.None, Assert.Single((await client.ReadAsync<MetadataResponse>()).Topics).ErrorCode);
        Assert.Equal(
            (3, 2),
            LeaderOf(Assert.Single(Assert.Single((await client.ReadAsync<MetadataResponse>()).Topics).Partitions))
        );
        var described = Assert.Single(
            Assert.Single((await client.ReadAsync<DescribeTopicPartitionsResponse>()).Topics).Partitions
        );
        Assert.Equal((3, 2), (described.LeaderId, described.LeaderEpoch));
        var produced = (await client.ReadAsync<ProduceResponse>()).Only().CurrentLeader;
        Assert.Equal((3, 2), (produced.LeaderId, produced.LeaderEpoch));
        var fetched = (await client.ReadAsync<FetchResponse>()).Only().CurrentLeader;
        Assert.Equal((3, 2), (fetched.LeaderId, fetched.LeaderEpoch));
    }

    [Fact]
    public async Task All_replicas_are_listed_during_a_reassignment()
    {
        await using var broker = await StartAsync();
        await broker.CreateOnAsync("t", [2, 3]);
        await broker.ReportAsync("t", 0, leader: 2, epoch: 1);
        await broker.Cluster.DecideAsync(
            static machine => machine.DecideReassign([new("t", 0, [4, 3])], false),
            CancellationToken.None
        );

        Assert.Equal([4, 3, 2], (await PartitionAsync(broker, 13)).ReplicaNodes);
    }

    [Theory]
    [InlineData(9, false)]
    [InlineData(10, true)]
    public async Task A_producer_at_the_wrong_broker_is_redirected_to_the_leader(short version, bool isTold)
    {
        await using var broker = await StartAsync();
        await broker.CreateOnAsync("t", [2, 3]);
        await broker.ReportAsync("t", 0, leader: 3, epoch: 9);
        using var client = await broker.ConnectAsync();

        var response = await client.RoundTripAsync<ProduceRequest, ProduceResponse>(
            Batches.Produce("t", 0, Batches.Of("a")),
            version
        );

        var row = response.Only();
        Assert.Equal(ErrorCode.NotLeaderOrFollower, row.ErrorCode);
        Assert.Equal(isTold ? (3, 9) : (-1, -1), (row.CurrentLeader.LeaderId, row.CurrentLeader.LeaderEpoch));
        Assert.Equal(
            isTold ? [(3, "broker3.test", 19093)] : [],
            response.NodeEndpoints.Select(static n => (n.NodeId, n.Host, n.Port))
        );
    }

    [Theory]
    [InlineData(15, false)]
    [InlineData(16, true)]
    public async Task A_consumer_at_the_wrong_broker_is_redirected_to_the_leader(short version, bool isTold)
    {
        await using var broker = await StartAsync();
        await broker.CreateOnAsync("t", [2, 3]);
        await broker.ReportAsync("t", 0, leader: 3, epoch: 9);
        using var client = await broker.ConnectAsync();
        var request = Batches.Fetch("t", 0, 0);
        request.Topics[0].TopicId = broker.Cluster.Image.TopicsByName["t"].Id;

        var response = await client.RoundTripAsync<FetchRequest, FetchResponse>(request, version);

        var row = response.Only();
        Assert.Equal(ErrorCode.NotLeaderOrFollower, row.ErrorCode);
        Assert.Equal(isTold ? (3, 9) : (-1, -1), (row.CurrentLeader.LeaderId, row.CurrentLeader.LeaderEpoch));
        Assert.Equal(
            isTold ? [(3, "broker3.test", 19093)] : [],
            response.NodeEndpoints.Select(static n => (n.NodeId, n.Host, n.Port))
        );
    }

    [Fact]
    public async Task A_broker_wrongly_listed_as_leader_does_not_redirect_clients_to_itself()
    {
        await using var broker = await StartAsync();
        await broker.CreateOnAsync("t", [2, 3]);
        await broker.ReportAsync("t", 0, leader: 1, epoch: 4);
        using var client = await broker.ConnectAsync();
        var fetch = Batches.Fetch("t", 0, 0);
        fetch.Topics[0].TopicId = broker.Cluster.Image.TopicsByName["t"].Id;

        var produced = await client.RoundTripAsync<ProduceRequest, ProduceResponse>(
            Batches.Produce("t", 0, Batches.Of("a")),
            10
        );
        var fetched = await client.RoundTripAsync<FetchRequest, FetchResponse>(fetch, 16);

        Assert.Equal(
            (ErrorCode.NotLeaderOrFollower, -1, -1),
            (
                produced.Only().ErrorCode,
                produced.Only().CurrentLeader.LeaderId,
                produced.Only().CurrentLeader.LeaderEpoch
            )
        );
        Assert.Equal(
            (ErrorCode.NotLeaderOrFollower, -1, -1),
            (fetched.Only().ErrorCode, fetched.Only().CurrentLeader.LeaderId, fetched.Only().CurrentLeader.LeaderEpoch)
        );
        Assert.Empty(produced.NodeEndpoints);
        Assert.Empty(fetched.NodeEndpoints);
        Assert.Equal((1, 4), LeaderOf(await PartitionAsync(broker, 13)));
    }

    [Fact]
    public async Task A_leader_names_itself_to_a_consumer_with_an_older_epoch()
    {
        await using var broker = await StartAsync();
        await broker.CreateOnAsync("t", [1]);
        using var client = await broker.ConnectAsync();
        var epoch = broker.PartitionOf("t").Status.LeaderEpoch.Value;
        var fetch = Batches.Fetch("t", 0, 0);
        fetch.Topics[0].TopicId = broker.Cluster.Image.TopicsByName["t"].Id;
        fetch.Topics[0].Partitions[0].CurrentLeaderEpoch = epoch - 1;

        var row = (await client.RoundTripAsync<FetchRequest, FetchResponse>(fetch, 16)).Only();

        Assert.Equal(
            (ErrorCode.FencedLeaderEpoch, 1, epoch),
            (row.ErrorCode, row.CurrentLeader.LeaderId, row.CurrentLeader.LeaderEpoch)
        );
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Nobody_is_sent_to_a_broker_that_is_not_there(bool isKnown)
    {
        await using var broker = await StartAsync();
        await broker.CreateOnAsync("t", [2, 3]);
        if (isKnown)
            await broker.ReportAsync("t", 0, leader: 3, epoch: 9);
        await broker.FenceAsync(3);
        using var client = await broker.ConnectAsync();

        var response = await client.RoundTripAsync<ProduceRequest, ProduceResponse>(
            Batches.Produce("t", 0, Batches.Of("a")),
            10
        );

        Assert.Equal(
            (ErrorCode.NotLeaderOrFollower, -1),
            (response.Only().ErrorCode, response.Only().CurrentLeader.LeaderId)
        );
        Assert.Empty(response.NodeEndpoints);
    }

    private static async Task<TestBroker> StartAsync()
    {
        var broker = await TestBroker.StartAsync();
        for (var id = 2; id <= 4; id++)
            await broker.RegisterAsync(id);
        return broker;
    }

    private static (int Leader, int Epoch) LeaderOf(MetadataResponse.Partition row) => (row.LeaderId, row.LeaderEpoch);

    private static async Task<MetadataResponse.Partition> PartitionAsync(TestBroker broker, short version) =>
        Assert.Single(Assert.Single((await MetadataAsync(broker, version)).Topics).Partitions);

    private static async Task<MetadataResponse> MetadataAsync(TestBroker broker, short version)
    {
        using var client = await broker.ConnectAsync();
        return await client.RoundTripAsync<MetadataRequest, MetadataResponse>(
            new MetadataRequest { Topics = [new MetadataRequest.Topic { Name = "t" }] },
            version
        );
    }
}
