using System.Net;
using System.Net.Sockets;
using System.Text;

namespace RaftLog.Server.Tests.AdminApi;

public sealed class BulkLimitsTests
{
    [Fact]
    public async Task A_small_change_does_not_wait_for_bulk_requests()
    {
        await using var broker = new OidcBroker();
        await broker.StartAsync(static options => options.Memory = 512 << 20);
        var api = broker.As("root");
        await api.CreateAsync("t");
        using var first = await BeginLargeRequestAsync(broker);
        using var second = await BeginLargeRequestAsync(broker);
        var read = api.SendAsync("topics/t/records");

        var change = await api.SendAsync(
            "quotas",
            """{"entity":[{"type":"user","name":"anna"}],"set":{"consumer_byte_rate":1}}"""
        );

        Assert.Equal(HttpStatusCode.OK, change.Status);
        Assert.False(read.IsCompleted);
        first.Close();
        Assert.Equal(HttpStatusCode.OK, (await read).Status);
    }

    /// <summary>Withholds most of the body. The broker asks for it once the request counts towards the limit.</summary>
    private static async Task<StreamReader> BeginLargeRequestAsync(OidcBroker broker)
    {
        var ct = TestContext.Current.CancellationToken;
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, broker.Server.AdminEndpoint.Port, ct);
        var response = new StreamReader(new NetworkStream(socket, ownsSocket: true));
        string[] head =
        [
            "POST /api/v1/acls HTTP/1.1",
            "Host: localhost",
            $"Authorization: Bearer {broker.Issuer.TokenFor("root")}",
            "Content-Type: application/json",
            "Content-Length: 1000000",
            "Expect: 100-continue",
        ];
        await socket.SendAsync(Encoding.ASCII.GetBytes($"{string.Join("\r\n", head)}\r\n\r\n"), ct);
        Assert.Equal("HTTP/1.1 100 Continue", await response.ReadLineAsync(ct));

        // Kestrel would end a request without any body after 5 s, for its low data rate.
        await response.BaseStream.WriteAsync(new byte[100_000], ct);
        return response;
    }
}
