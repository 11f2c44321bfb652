using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;
using RaftLog.Client.Tests.Brokers;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Client.Tests;

public abstract class RaftLogClientTests(BrokerUnderTest broker)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_client_bootstraps_from_any_address_that_responds()
    {
        using var deaf = HeldPort.Refusing();
        await using var client = broker.Connect(o => o.BootstrapServers = $"{deaf.EndPoint}, {broker.Proxy.Address}");

        await client.ConnectAsync(Ct);

        Assert.NotNull(client.ClusterId);
    }

    [Fact]
    public async Task An_address_where_no_broker_listens_is_named()
    {
        using var deaf = HeldPort.Refusing();
        await using var client = new RaftLogClient($"{deaf.EndPoint}");

        var failure = await Assert.ThrowsAsync<RaftLogException>(() => client.ConnectAsync(Ct));

        Assert.Equal(ErrorCode.NetworkException, failure.ErrorCode);
        Assert.StartsWith(
            $"Connecting to {deaf.EndPoint} failed at {deaf.EndPoint}",
            failure.Message,
            StringComparison.Ordinal
        );
        Assert.EndsWith("Check the address, and that a broker runs there.", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Requests_on_one_connection_do_not_wait_for_responses()
    {
        await using var client = broker.Connect();
        await client.ConnectAsync(Ct);
        broker.Proxy.Plan(ApiKey.Metadata, Fault.HoldResponse);
        var before = broker.Proxy.Requests[ApiKey.Metadata];

        var calls = Enumerable
            .Range(0, 3)
            .Select(_ =>
                client.Core.Calls.RequestAnyAsync<MetadataRequest, MetadataResponse>(
                    client.Core.Metadata.View,
                    new MetadataRequest { Topics = [] },
                    TimeSpan.FromMinutes(1),
                    Ct
                )
            )
            .ToList();
        while (broker.Proxy.Requests[ApiKey.Metadata] < before + 3)
            await Task.Yield();

        Assert.DoesNotContain(calls, static c => c.IsCompleted);
        broker.Proxy.ReleaseHeldResponses();
        foreach (var response in await Task.WhenAll(calls))
            response.Dispose();
    }

    [Fact]
    public async Task A_connection_whose_handshake_gets_no_response_is_replaced()
    {
        await using var client = broker.Connect(static o =>
            (o.ConnectTimeout, o.RequestTimeout) = (TimeSpan.FromSeconds(1), TimeSpan.FromHours(1))
        );
        broker.Proxy.Plan(ApiKey.ApiVersions, Fault.HoldResponse);

        await client.Admin.CreateTopicAsync(new NewTopic(BrokerUnderTest.NewTopic()) { Partitions = 1 }, ct: Ct);

        Assert.NotNull(client.ClusterId);
        broker.Proxy.ReleaseHeldResponses();
    }

    [Fact]
    public async Task A_timed_out_call_tries_no_further_broker()
    {
        using var silent = Silent();
        using var next = Silent();
        await using var client = new RaftLogClient(
            new RaftLogClientOptions
            {
                BootstrapServers = $"{silent.LocalEndpoint},{next.LocalEndpoint}",
                CallTimeout = TimeSpan.FromMilliseconds(100),
            }
        );

        foreach (
            var call in (Func<Task>[])
                [
                    () => client.Admin.ListGroupOffsetsAsync("g", Ct),
                    () => client.Admin.ListOffsetsAsync("t", Position.End, Ct),
                ]
        )
            Assert.Equal(ErrorCode.NetworkException, (await Assert.ThrowsAsync<RaftLogException>(call)).ErrorCode);

        Assert.False(next.Pending());
    }

    [Fact]
    public async Task A_port_that_accepts_connections_but_never_responds_is_reported()
    {
        using var silent = Silent();
        var clock = new FakeTimeProvider();
        // The socket is bound, so it has a local endpoint.
        await using var client = new RaftLogClient(
            new RaftLogClientOptions { BootstrapServers = silent.LocalEndpoint.ToString()!, TimeProvider = clock }
        );
        var connecting = client.ConnectAsync(Ct);
        using var connection = await silent.AcceptTcpClientAsync(Ct);
        await connection.GetStream().ReadExactlyAsync(new byte[1], Ct);
        clock.Advance(client.Options.ConnectTimeout);

        var failure = await Assert.ThrowsAsync<RaftLogException>(() => connecting);

        Assert.Contains(
            ": The broker accepted the connection but did not respond within 10 s.",
            failure.Message,
            StringComparison.Ordinal
        );
        Assert.Equal(ErrorCode.NetworkException, failure.ErrorCode);
    }

    [Fact]
    public async Task An_unresponsive_broker_is_skipped_quickly_but_the_last_broker_gets_more_time()
    {
        using var silent = Silent();
        var clock = new FakeTimeProvider();
        await using var client = broker.Connect(o =>
            (o.BootstrapServers, o.TimeProvider) = ($"{silent.LocalEndpoint},{broker.Proxy.Address}", clock)
        );
        var before = broker.Proxy.Requests.GetValueOrDefault(ApiKey.ApiVersions);
        broker.Proxy.Plan(ApiKey.ApiVersions, Fault.HoldResponse);

        var connecting = client.ConnectAsync(Ct);
        clock.Advance(TimeSpan.FromSeconds(2));
        await BrokerCluster.EventuallyAsync(() => broker.Proxy.Requests.GetValueOrDefault(ApiKey.ApiVersions) > before);
        clock.Advance(TimeSpan.FromSeconds(9));
        broker.Proxy.ReleaseHeldResponses();
        await connecting;

        Assert.NotNull(client.ClusterId);
    }

    [Fact]
    public async Task Dispose_ends_every_child_and_may_be_called_twice()
    {
        var client = broker.Connect();
        var producer = client.CreateProducer<string, string>();

        await client.DisposeAsync();
        await client.DisposeAsync();

        var late = await Assert.ThrowsAsync<ObjectDisposedException>(() =>
            producer.SendAsync("t", "k", "v", ct: Ct).AsTask()
        );
        Assert.StartsWith(
            "This object, or the RaftLogClient that created it, was disposed.",
            late.Message,
            StringComparison.Ordinal
        );
        await Assert.ThrowsAsync<ObjectDisposedException>(() => client.ConnectAsync(Ct));
        Assert.Throws<ObjectDisposedException>(() => client.CreateReader<string, string>("t"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("localhost:x")]
    [InlineData("http://localhost:9092")]
    [InlineData("localhost:99999")]
    public void Invalid_bootstrap_servers_are_rejected_immediately(string servers) =>
        Assert.Contains(
            "host:port",
            Assert.Throws<ArgumentException>(() => new RaftLogClient(servers)).Message,
            StringComparison.Ordinal
        );

    /// <summary>A listener that accepts connections and never responds.</summary>
    private static TcpListener Silent()
    {
        var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return listener;
    }
}

public class RaftLogClientTestsOnRaftLog(RaftLogBroker broker)
    : RaftLogClientTests(broker),
        IClassFixture<RaftLogBroker>;

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class RaftLogClientTestsOnKafka(KafkaBroker broker) : RaftLogClientTests(broker);
