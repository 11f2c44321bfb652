using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using RaftLog.Net;

namespace RaftLog.Server.Tests.Net;

public sealed class SocketTransportTests
{
    [Fact]
    public async Task Connections_receive_into_our_blocks_and_not_into_those_of_Kestrel()
    {
        var stop = TestContext.Current.CancellationToken;
        var blockBytes = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        ListenOptions? listening = null;
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder
            .WebHost.UseSocketTransport()
            .ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen =>
                {
                    listening = listen;
                    listen.Run(connection =>
                    {
                        // Every Kestrel connection has this feature.
                        blockBytes.SetResult(connection.Features.Get<IMemoryPoolFeature>()!.MemoryPool.MaxBufferSize);
                        return Task.CompletedTask;
                    });
                }));
        await using var server = builder.Build();
        await server.StartAsync(stop);
        using var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(listening!.IPEndPoint!, stop); // bound

        Assert.Equal(SocketBlockPool.BlockBytes, await blockBytes.Task.WaitAsync(stop));
    }
}
