using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;
using RaftLog.Client.Connections;
using RaftLog.Client.Tests.Brokers;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Client.Tests.Connections;

public class IdleConnectionTests(RaftLogBroker broker) : IClassFixture<RaftLogBroker>
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly FakeTimeProvider _clock = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private BrokerAddress Address => BrokerAddress.ParseList(broker.Proxy.Address)[0];

    [Fact]
    public async Task An_idle_connection_is_closed_and_the_next_send_succeeds_without_a_backoff()
    {
        await using var admin = broker.Connect();
        var topic = await admin.CreateFilledAsync(1, []);
        await using var client = Connect(Limit);
        await using var producer = client.CreateProducer<string, int>(new() { Linger = TimeSpan.Zero });
        await producer.SendAsync(topic, "k", 0, ct: Ct);
        var connection = await client.Core.ProduceConnections.GetAsync(Address, Ct);

        _clock.Advance(Limit - Second);
        await producer.SendAsync(topic, "k", 1, ct: Ct);
        _clock.Advance(Limit - Second);
        Assert.True(connection.IsOpen);
        _clock.Advance(Second);
        Assert.False(connection.IsOpen);

        // The clock is stopped, so a backoff would never end.
        Assert.Equal(2, (await producer.SendAsync(topic, "k", 2, ct: Ct)).Offset);
        await client.ConnectAsync(Ct);
    }

    [Fact]
    public async Task A_connection_with_a_request_in_flight_stays_open_and_its_idle_time_starts_at_the_response()
    {
        await using var client = Connect(Limit);
        var connection = await client.Core.ProduceConnections.GetAsync(Address, Ct);
        broker.Proxy.Plan(ApiKey.ListGroups, Fault.HoldResponse);
        var call = connection
            .CallAsync<ListGroupsRequest, ListGroupsResponse>(new(), TimeSpan.FromHours(1), Ct)
            .AsTask();

        _clock.Advance((Limit * 10) + Second);
        broker.Proxy.ReleaseHeldResponses();
        using var response = await call;

        _clock.Advance(Limit - Second);
        Assert.True(connection.IsOpen);
        _clock.Advance(Second);
        Assert.False(connection.IsOpen);
    }

    [Fact]
    public async Task Without_a_limit_an_idle_connection_stays_open()
    {
        await using var client = Connect(Timeout.InfiniteTimeSpan);
        var connection = await client.Core.ProduceConnections.GetAsync(Address, Ct);

        _clock.Advance(TimeSpan.FromDays(30));

        Assert.Same(connection, await client.Core.ProduceConnections.GetAsync(Address, Ct));
    }

    [Fact]
    public async Task Keep_alive_is_set_on_the_socket_unless_it_is_disabled()
    {
        await using var on = (SocketStream)
            await BrokerConnector.ConnectAsync(
                Address,
                new() { TcpKeepAlive = TimeSpan.FromSeconds(45) },
                static () => { },
                Ct
            );
        await using var off = (SocketStream)
            await BrokerConnector.ConnectAsync(
                Address,
                new() { TcpKeepAlive = Timeout.InfiniteTimeSpan },
                static () => { },
                Ct
            );

        Assert.NotEqual(0, on.Socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive));
        Assert.Equal(45, on.Socket.GetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime));
        Assert.Equal(10, on.Socket.GetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval));
        Assert.Equal(0, off.Socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive));
    }

    [Fact]
    public void Times_out_of_range_are_rejected()
    {
        var idle = Assert.Throws<ArgumentOutOfRangeException>(() => Connect(TimeSpan.Zero));
        var keepAlive = Assert.Throws<ArgumentOutOfRangeException>(() =>
            broker.Connect(static o => o.TcpKeepAlive = TimeSpan.FromDays(1))
        );

        Assert.StartsWith(
            "ConnectionIdleMax must be between 1 second and 24 days",
            idle.Message,
            StringComparison.Ordinal
        );
        Assert.StartsWith(
            "TcpKeepAlive must be between 1 second and 9 hours",
            keepAlive.Message,
            StringComparison.Ordinal
        );
    }

    private RaftLogClient Connect(TimeSpan limit) =>
        broker.Connect(o => (o.TimeProvider, o.ConnectionIdleMax) = (_clock, limit));
}
