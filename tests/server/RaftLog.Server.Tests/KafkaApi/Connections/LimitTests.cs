using Microsoft.Extensions.Time.Testing;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Configuration;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Tests.Security.Tls;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Connections;

public sealed class LimitTests
{
    [Fact]
    public async Task One_connection_too_many_is_refused_and_a_closed_one_makes_room()
    {
        await using var broker = await TestBroker.StartAsync(
            new TestBrokerOptions { Alter = static options => options.Network.ConnectionsMax = 2 }
        );
        using var first = await broker.ConnectAsync();
        using var second = await broker.ConnectAsync();
        await AskAsync(first);
        await AskAsync(second);

        await RawClient.AssertRefusedAsync(broker.EndPoint);
        Assert.Equal(["connectionsMax"], broker.Metrics.Refusals);

        first.Dispose();
        await broker.Metrics.WaitForAsync(static metrics => metrics.Ends.Count == 1);
        using var fourth = await broker.ConnectAsync();
        await AskAsync(fourth);
    }

    [Fact]
    public async Task Connections_are_limited_per_address()
    {
        await using var broker = await TestBroker.StartAsync(
            new TestBrokerOptions { Alter = static options => options.Network.ConnectionsPerIpMax = 1 }
        );
        using var first = await broker.ConnectAsync();
        await AskAsync(first);

        await RawClient.AssertRefusedAsync(broker.EndPoint);

        Assert.Equal(["connectionsPerIpMax"], broker.Metrics.Refusals);
    }

    [Fact]
    public async Task The_idle_timeout_applies_before_the_first_request()
    {
        var (broker, time) = await StartWithFakeTimeAsync();
        await using var _ = broker;
        using var client = await broker.ConnectAsync();
        // The idle timer starts once the connection is registered.
        await BrokerCluster.EventuallyAsync(() => broker.Connections.Connections.Count == 1);

        time.Advance(TimeSpan.FromMinutes(9));
        Assert.Empty(broker.Metrics.Ends);
        time.Advance(TimeSpan.FromMinutes(2));

        await client.AssertEndedAsync();
        await broker.Metrics.WaitForAsync(static metrics => metrics.Ends.Contains(ConnectionCloseReason.Idle));
    }

    [Fact]
    public async Task A_silent_connection_is_closed_after_the_idle_timeout_and_not_before()
    {
        var (broker, time) = await StartWithFakeTimeAsync();
        await using var _ = broker;
        using var client = await broker.ConnectAsync();
        await AskAsync(client);

        time.Advance(TimeSpan.FromMinutes(9));
        await AskAsync(client);
        time.Advance(TimeSpan.FromMinutes(9));
        await AskAsync(client);
        time.Advance(TimeSpan.FromMinutes(11));

        await client.AssertEndedAsync();
        await broker.Metrics.WaitForAsync(static metrics => metrics.Ends.Contains(ConnectionCloseReason.Idle));
    }

    [Fact]
    public async Task A_request_that_arrives_too_slowly_times_out()
    {
        var (broker, time) = await StartWithFakeTimeAsync();
        await using var _ = broker;
        using var client = await broker.ConnectAsync();

        // The response to the first request shows that the broker has read the beginning of the second.
        byte[] incomplete = [0, 0, 1, 0, 0, 3];
        await client.SendRawAsync((byte[])[.. client.Encode(new ApiVersionsRequest(), 0).Span, .. incomplete]);
        await client.ReadAsync<ApiVersionsResponse>();
        await AdvanceUntilAsync(time, broker, ConnectionCloseReason.Idle, atMost: TimeSpan.FromMinutes(2));

        await client.AssertClosedAsync();
    }

    [Fact]
    public async Task A_large_request_may_arrive_slowly_but_loses_its_memory_when_its_client_falls_silent()
    {
        var (broker, time) = await StartWithFakeTimeAsync();
        await using var _ = broker;
        using var client = await broker.ConnectAsync();
        var memory = broker.Connections.RequestMemory;

        // The length prefix announces 64 MiB, which may take 17 minutes.
        await client.SendRawAsync(new byte[] { 4, 0, 0, 0 });
        for (var pieces = 1; pieces <= 3; pieces++)
        {
            await client.SendRawAsync(new byte[1000]);
            await BrokerCluster.EventuallyAsync(() => memory.HeldBytes >= pieces * 1000);
            time.Advance(TimeSpan.FromSeconds(20));
        }

        Assert.Empty(broker.Metrics.Ends);
        time.Advance(TimeSpan.FromSeconds(20));

        await client.AssertClosedAsync();
        await BrokerCluster.EventuallyAsync(() => memory.HeldBytes == 0);
    }

    [Fact]
    public async Task A_stalled_tls_handshake_occupies_a_slot_until_it_times_out()
    {
        using var folder = new TlsFolder();
        using var authority = new TestAuthority("ours");
        var time = new FakeTimeProvider();
        var options = new TestBrokerOptions
        {
            RequestTime = time,
            Alter = options =>
            {
                options.Listeners[0].Security = ListenerSecurity.Tls;
                options.Listeners[0].Tls = folder.WriteForClients("broker", authority);
                options.Network.ConnectionsMax = 1;
            },
        };
        await using var broker = await TestBroker.StartAsync(options);
        using var client = await broker.ConnectAsync();
        await broker.Metrics.WaitForAsync(static metrics => metrics.Opened == 1);

        await RawClient.AssertRefusedAsync(broker.EndPoint);
        while (!broker.Metrics.Ends.Contains(ConnectionCloseReason.Idle))
        {
            time.Advance(TimeSpan.FromSeconds(10));
            await Task.Yield();
        }

        await client.AssertEndedAsync();
    }

    [Fact]
    public async Task A_long_poll_does_not_count_as_idle()
    {
        var (broker, time) = await StartWithFakeTimeAsync();
        await using var _ = broker;
        using var client = await broker.ConnectAsync();
        using var producer = await broker.ConnectAsync();
        await client.CreateTopicAsync("t");
        await client.SendAsync(Batches.Fetch("t", 0, 0, maxWaitMs: 3_600_000), 11);
        await AskAsync(producer);

        time.Advance(TimeSpan.FromMinutes(9));
        await producer.ProduceAsync("t", Batches.Of("x"));

        Assert.Equal(["x"], (await client.ReadAsync<FetchResponse>()).Only().Values());
    }

    [Fact]
    public async Task Requests_over_the_memory_budget_wait_and_are_all_served()
    {
        await using var broker = await TestBroker.StartAsync(
            new TestBrokerOptions { Connections = static limits => limits with { RequestMemoryBytesMax = 200_000 } }
        );
        using var setUp = await broker.ConnectAsync();
        await setUp.CreateTopicAsync("t");
        var clients = new List<RawClient>();
        for (var i = 0; i < 8; i++)
            clients.Add(await broker.ConnectAsync());

        // Each frame alone exceeds the budget. All frames are half sent before any is complete.
        var frames = clients
            .Select(client => client.Encode(Batches.Produce("t", 0, Batches.Of(new string('x', 300_000))), 9))
            .ToList();
        for (var i = 0; i < clients.Count; i++)
            await clients[i].SendRawAsync(frames[i][..150_000]);
        for (var i = 0; i < clients.Count; i++)
            await clients[i].SendRawAsync(frames[i][150_000..]);

        var offsets = new List<long>();
        foreach (var client in clients)
            offsets.Add((await client.ReadAsync<ProduceResponse>()).Only().BaseOffset);
        Assert.Equal(Enumerable.Range(0, 8).Select(static i => (long)i), offsets.Order());
        Assert.Equal(0, broker.Connections.RequestMemory.HeldBytes);
        foreach (var client in clients)
            client.Dispose();
    }

    [Fact]
    public async Task Small_requests_are_served_while_others_hold_all_request_memory()
    {
        await using var broker = await TestBroker.StartAsync(
            new TestBrokerOptions { Connections = static limits => limits with { RequestMemoryBytesMax = 200_000 } }
        );
        broker.Connections.RequestMemory.Take(300_000);
        using var client = await broker.ConnectAsync();
        await client.CreateTopicAsync("t");

        await client.SendAsync(Batches.Produce("t", 0, Batches.Of("x")), 9);

        Assert.Equal(0, (await client.ReadAsync<ProduceResponse>()).Only().BaseOffset);
    }

    [Fact]
    public async Task A_request_with_acks_0_is_stored_if_its_client_closes_while_it_waits_for_memory()
    {
        var (broker, _) = await StartWithFakeTimeAsync();
        await using var stopped = broker;
        using var consumer = await broker.ConnectAsync();
        await consumer.CreateTopicAsync("t");
        await ProduceAndCloseWithoutMemoryAsync(broker);
        await AskAsync(consumer);

        broker.Connections.RequestMemory.Return(this, int.MaxValue);

        await consumer.SendAsync(Batches.Fetch("t", 0, 0, maxWaitMs: 20_000), 11);
        Assert.Single((await consumer.ReadAsync<FetchResponse>()).Only().Values());
    }

    [Fact]
    public async Task A_closed_connection_stops_waiting_for_memory_after_the_frame_timeout()
    {
        var (broker, time) = await StartWithFakeTimeAsync();
        await using var _ = broker;
        await ProduceAndCloseWithoutMemoryAsync(broker);

        await BrokerCluster.EventuallyAsync(() =>
        {
            time.Advance(TimeSpan.FromSeconds(10));
            return broker.Metrics.Ends.Count == 1;
        });

        Assert.Equal(int.MaxValue, broker.Connections.RequestMemory.HeldBytes);
    }

    [Fact]
    public async Task A_stopping_broker_responds_to_long_polls_at_once_and_closes()
    {
        var authorizer = new RecordingAuthorizer();
        await using var broker = await TestBroker.StartAsync(new TestBrokerOptions { Authorizer = authorizer });
        using var client = await broker.ConnectAsync();
        await client.CreateTopicAsync("t");
        await client.SendAsync(Batches.Fetch("t", 0, 0, maxWaitMs: 3_600_000), 11);
        await authorizer.WaitForAsync(ApiKey.Fetch);

        var stopping = broker.Server.StopAsync(drain: TimeSpan.FromMinutes(2));

        Assert.Empty((await client.ReadAsync<FetchResponse>()).Only().Values());
        await client.AssertClosedAsync();
        await stopping;
        Assert.Equal([ConnectionCloseReason.Drained], broker.Metrics.Ends);
    }

    private static async Task ProduceAndCloseWithoutMemoryAsync(TestBroker broker)
    {
        broker.Connections.RequestMemory.Take(int.MaxValue);
        using var producer = await broker.ConnectAsync();
        await AskAsync(producer);

        // Too large for one receive, but small enough for the kernel's buffers.
        var batch = Batches.Of(new string('x', 70_000));
        await producer.SendAsync(Batches.Produce("t", 0, batch, acks: 0), 9, expectsAnswer: false);
    }

    private static async Task<(TestBroker Broker, FakeTimeProvider Time)> StartWithFakeTimeAsync()
    {
        var time = new FakeTimeProvider();
        return (await TestBroker.StartAsync(new TestBrokerOptions { RequestTime = time }), time);
    }

    private static async Task AskAsync(RawClient client) =>
        Assert.NotNull(
            await client.RoundTripAsync<MetadataRequest, MetadataResponse>(new MetadataRequest { Topics = [] }, 9)
        );

    /// <summary>
    /// Advances time until the broker reacts, because the test cannot tell when the broker read the last bytes.
    /// </summary>
    private static async Task AdvanceUntilAsync(
        FakeTimeProvider time,
        TestBroker broker,
        ConnectionCloseReason end,
        TimeSpan atMost
    )
    {
        using var other = await broker.ConnectAsync();
        for (
            var passed = TimeSpan.Zero;
            passed < atMost && !broker.Metrics.Ends.Contains(end);
            passed += TimeSpan.FromSeconds(5)
        )
        {
            time.Advance(TimeSpan.FromSeconds(5));
            await AskAsync(other);
        }

        await broker.Metrics.WaitForAsync(metrics => metrics.Ends.Contains(end));
    }
}
