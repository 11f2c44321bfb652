using Microsoft.Extensions.Time.Testing;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.KafkaApi.Handlers;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Handlers;

/// <summary>Broker 1 has stopped leading "lost", and knows of no successor. Broker 2 leads "led".</summary>
public sealed class StaleMetadataTests : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private GroupCoordinator? _groups;

    public void Dispose() => _groups?.Dispose();

    [Fact]
    public async Task Isolated_broker_names_no_leader_and_disconnects_a_client_that_keeps_asking()
    {
        await using var broker = await StartAsync(isStale: true);
        using var client = await broker.ConnectAsync();

        var first = await PartitionAsync(client, "lost");
        Assert.Equal((ErrorCode.LeaderNotAvailable, -1, 4), (first.ErrorCode, first.LeaderId, first.LeaderEpoch));
        _time.Advance(StaleMetadata.CloseAfter / 2);
        await PartitionAsync(client, "lost");
        _time.Advance(StaleMetadata.CloseAfter / 2);
        await PartitionAsync(client, "lost");

        await client.AssertClosedAsync();
    }

    [Fact]
    public async Task Isolated_broker_disconnects_a_client_that_keeps_asking_for_a_coordinator()
    {
        await using var broker = await StartAsync(isStale: true);
        broker.Cluster.Unavailable = ErrorCode.NotController;
        using var client = await broker.ConnectAsync();

        for (var i = 0; i < 2; i++)
        {
            var response = await client.RoundTripAsync<FindCoordinatorRequest, FindCoordinatorResponse>(
                new FindCoordinatorRequest { Key = "group" },
                3
            );
            Assert.Equal(ErrorCode.CoordinatorNotAvailable, response.ErrorCode);
            _time.Advance(StaleMetadata.CloseAfter);
        }

        await client.AssertClosedAsync();
    }

    [Theory]
    [InlineData(true, "led", 2)]
    [InlineData(false, "lost", 1)]
    [InlineData(false, "leaderless", -1)]
    public async Task Connection_stays_if_the_client_has_a_leader_or_the_metadata_is_current(
        bool isStale,
        string topic,
        int leader
    )
    {
        await using var broker = await StartAsync(isStale);
        using var client = await broker.ConnectAsync();

        for (var i = 0; i < 3; i++)
        {
            Assert.Equal(leader, (await PartitionAsync(client, topic)).LeaderId);
            _time.Advance(StaleMetadata.CloseAfter);
        }
    }

    private static async Task<MetadataResponse.Partition> PartitionAsync(RawClient client, string topic)
    {
        var response = await client.RoundTripAsync<MetadataRequest, MetadataResponse>(
            new MetadataRequest { Topics = [new MetadataRequest.Topic { Name = topic }] },
            13
        );
        return Assert.Single(Assert.Single(response.Topics).Partitions);
    }

    private async Task<TestBroker> StartAsync(bool isStale)
    {
        var broker = await TestBroker.StartAsync(
            new TestBrokerOptions
            {
                RequestTime = _time,
                Handlers = services => services with { Groups = _groups = TestGroups.CoordinatorOf(services) },
            }
        );
        for (var id = 2; id <= 3; id++)
            await broker.RegisterAsync(id);
        await broker.CreateOnAsync("lost", [1, 2]);
        await broker.ReportAsync("lost", 0, leader: 1, epoch: 4);
        await broker.CreateOnAsync("led", [2, 3]);
        await broker.ReportAsync("led", 0, leader: 2, epoch: 1);
        await broker.CreateOnAsync("leaderless", [2, 3]);
        broker.Cluster.IsIsolated = isStale;
        return broker;
    }
}
