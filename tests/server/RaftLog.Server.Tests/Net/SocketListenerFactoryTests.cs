using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using RaftLog.Net;

namespace RaftLog.Server.Tests.Net;

public sealed class SocketListenerFactoryTests
{
    [Fact]
    public async Task Connections_beyond_those_that_keep_a_block_are_served_alike()
    {
        var stop = TestContext.Current.CancellationToken;
        var factory = new SocketListenerFactory(
            new OptionsFactory<SocketTransportOptions>([], []),
            NullLoggerFactory.Instance
        );
        await using var listener = await factory.BindAsync(new IPEndPoint(IPAddress.Loopback, 0), stop);
        var ends = new List<IAsyncDisposable>();
        for (var i = 0; i < SocketListenerFactory.EagerMax + 2; i++)
        {
            var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await client.ConnectAsync(listener.EndPoint, stop);
            var connection = await listener.AcceptAsync(stop);
            Assert.NotNull(connection);
            Assert.Equal((byte)i, await ReceiveAsync(client, connection, (byte)i));
            client.Dispose();
            ends.Add(connection);
        }

        foreach (var end in ends)
            await end.DisposeAsync();
        await listener.UnbindAsync(stop);
        Assert.Null(await listener.AcceptAsync(stop));
    }

    [Fact]
    public async Task An_address_in_use_is_reported_as_Kestrel_reports_it()
    {
        var stop = TestContext.Current.CancellationToken;
        var factory = new SocketListenerFactory(
            new OptionsFactory<SocketTransportOptions>([], []),
            NullLoggerFactory.Instance
        );
        await using var first = await factory.BindAsync(new IPEndPoint(IPAddress.Loopback, 0), stop);

        await Assert.ThrowsAsync<AddressInUseException>(async () => await factory.BindAsync(first.EndPoint, stop));
    }

    private static async Task<byte> ReceiveAsync(Socket client, ConnectionContext connection, byte sent)
    {
        var stop = TestContext.Current.CancellationToken;
        await client.SendAsync(new[] { sent }, stop);
        var read = await connection.Transport.Input.ReadAsync(stop);
        var received = read.Buffer.FirstSpan[0];
        connection.Transport.Input.AdvanceTo(read.Buffer.End);
        return received;
    }
}
