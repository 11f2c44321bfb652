using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using RaftLog.Net;

namespace RaftLog.Server.Tests.Net;

public sealed class ListenEndPointTests
{
    /// <summary>A TEST-NET-3 address, which is not assigned to any machine.</summary>
    private static readonly IPAddress Nowhere = IPAddress.Parse("203.0.113.9");

    [Fact]
    public async Task Localhost_accepts_connections_on_both_addresses_with_one_port()
    {
        Loopback.NeedsIPv6();
        var stop = TestContext.Current.CancellationToken;
        await using var listener = await Factory().BindAsync(ListenEndPoint.Localhost(0), stop);
        var port = ((IPEndPoint)listener.EndPoint).Port;

        foreach (
            var address in (IPAddress[])
                [IPAddress.IPv6Loopback, IPAddress.IPv6Loopback, IPAddress.Loopback, IPAddress.IPv6Loopback]
        )
        {
            using var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await client.ConnectAsync(new IPEndPoint(address, port), stop);
            await using var connection = await listener.AcceptAsync(stop);
            Assert.Equal(address, Assert.IsType<IPEndPoint>(connection?.LocalEndPoint).Address);
        }

        var last = listener.AcceptAsync(stop);
        await listener.UnbindAsync(stop);
        Assert.Null(await last);
        Assert.Null(await listener.AcceptAsync(stop));
    }

    [Fact]
    public void A_port_conflict_on_the_second_localhost_address_keeps_the_first_bound()
    {
        Loopback.NeedsIPv6();
        using var held = Loopback.HoldPort(out var port);
        using var taken = Listen(IPAddress.IPv6Loopback, port);
        using var both = ListenEndPoint.Localhost(port);

        both.Open();

        Assert.Equal(1, both.OpenCount);
    }

    [Fact]
    public void A_port_that_is_taken_on_the_first_address_of_localhost_is_refused_with_that_address()
    {
        using var taken = Listen(IPAddress.Loopback);
        var port = ((IPEndPoint)taken.LocalEndPoint!).Port;
        using var both = ListenEndPoint.Localhost(port);

        var rejection = Assert.Throws<ListenException>(both.Open);

        Assert.Equal(
            (new IPEndPoint(IPAddress.Loopback, port), SocketError.AddressAlreadyInUse),
            (rejection.Address, rejection.Error)
        );
        Assert.Equal(0, both.OpenCount);
    }

    [Fact]
    public void A_nonlocal_address_is_skipped_among_several_and_rejected_alone()
    {
        using var several = new ListenEndPoint([Nowhere, IPAddress.Loopback], 0);
        several.Open();
        Assert.Equal(1, several.OpenCount);

        using var alone = new ListenEndPoint(Nowhere, 0);
        Assert.Equal(SocketError.AddressNotAvailable, Assert.Throws<ListenException>(alone.Open).Error);
    }

    private static SocketListenerFactory Factory() =>
        new(new OptionsFactory<SocketTransportOptions>([], []), NullLoggerFactory.Instance);

    private static Socket Listen(IPAddress address, int port = 0)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(address, port));
        socket.Listen();
        return socket;
    }
}
