using Microsoft.Extensions.Time.Testing;
using RaftLog.Client.Connections;
using RaftLog.Client.Tests.Brokers;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Client.Tests.Metadata;

public class ClusterMetadataTests(RaftLogBroker broker) : IClassFixture<RaftLogBroker>
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_topic_unknown_to_one_broker_is_kept_and_another_broker_is_asked()
    {
        await using var second = new FaultProxy { Broker = broker.Proxy.Broker };
        await using var client = broker.Connect(o =>
            (o.BootstrapServers, o.TimeProvider) = (second.Address, new StoppedClock())
        );
        var topic = BrokerUnderTest.NewTopic();
        await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 1 }, ct: Ct);
        var before = second.Requests[ApiKey.Metadata];
        broker.Proxy.Plan(ApiKey.Metadata, Fault.RespondUnknownTopic);

        await client.Core.Metadata.RefreshAsync();

        Assert.True(client.Core.Metadata.TryGetTopic(topic, out _));
        Assert.Equal(before + 1, second.Requests[ApiKey.Metadata]);
    }

    [Fact]
    public async Task A_topic_that_no_broker_knows_any_more_is_forgotten_after_a_while_and_found_when_it_is_back()
    {
        var clock = new StoppedClock();
        await using var client = broker.Connect(o => o.TimeProvider = clock);
        await using var other = broker.Connect();
        var topic = BrokerUnderTest.NewTopic();
        await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 1 }, ct: Ct);
        await other.Admin.DeleteTopicAsync(topic, Ct);

        await client.Core.Metadata.RefreshAsync();
        Assert.True(client.Core.Metadata.TryGetTopic(topic, out _));
        clock.Elapsed = TimeSpan.FromMinutes(1);
        Assert.False(client.Core.Metadata.TryGetTopic(topic, out _));

        await other.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 2 }, ct: Ct);
        await client.Core.Metadata.RefreshAsync();
        Assert.True(client.Core.Metadata.TryGetTopic(topic, out var found));
        Assert.Equal(2, found.Partitions.Length);
    }

    [Fact]
    public async Task A_metadata_timeout_does_not_fail_other_requests_and_the_next_attempt_has_more_time()
    {
        var clock = new FakeTimeProvider();
        await using var client = broker.Connect(o => o.TimeProvider = clock);
        await client.ConnectAsync(Ct);
        broker.Proxy.Plan(ApiKey.ListGroups, Fault.HoldResponse);
        broker.Proxy.Plan(ApiKey.Metadata, Fault.HoldResponse, Fault.HoldResponse);
        var slow = client.Core.Calls.RequestAnyAsync<ListGroupsRequest, ListGroupsResponse>(
            client.Core.Metadata.View,
            new(),
            TimeSpan.FromSeconds(30),
            Ct
        );
        await Waiting.UntilAsync(() => broker.Proxy.Requests.ContainsKey(ApiKey.ListGroups));

        var first = await AskForThreeSecondsAsync();
        await Assert.ThrowsAsync<CallFailedException>(() => first);
        var second = await AskForThreeSecondsAsync();
        broker.Proxy.ReleaseHeldResponses();

        Assert.NotEmpty((await second).Brokers);
        using var response = await slow;
        Assert.Equal(ErrorCode.None, response.Body.ErrorCode);

        async Task<Task<MetadataResponse>> AskForThreeSecondsAsync()
        {
            var before = broker.Proxy.Requests[ApiKey.Metadata];
            var asking = client.Core.Metadata.RequestAsync([], mayCreate: false, Ct);
            await Waiting.UntilAsync(() => broker.Proxy.Requests[ApiKey.Metadata] > before);
            clock.Advance(TimeSpan.FromSeconds(3));
            return asking;
        }
    }
}
