using System.Net;
using System.Net.Sockets;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Configuration;
using RaftLog.Server.Tests.Net;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Integration;

/// <summary>Listener addresses and bind errors.</summary>
public sealed class ListeningTests
{
    [Fact]
    public async Task A_broker_is_found_at_both_addresses_of_localhost()
    {
        Loopback.NeedsIPv6();
        await using var broker = await StartAsync(new BrokerOptions { Listeners = [new ListenerOptions { Port = 0 }] });

        var kafka = Assert.Single(broker.KafkaEndpoints);
        Assert.Equal(IPAddress.Loopback, kafka.Address);
        foreach (var address in (IPAddress[])[IPAddress.Loopback, IPAddress.IPv6Loopback])
        {
            using var client = await RawClient.ConnectAsync(new IPEndPoint(address, kafka.Port));
            var metadata = await client.RoundTripAsync<MetadataRequest, MetadataResponse>(
                new MetadataRequest { Topics = [] },
                9
            );
            Assert.Equal(("127.0.0.1", kafka.Port), (metadata.Brokers[0].Host, metadata.Brokers[0].Port));

            using var http = new HttpClient();
            var health = await http.GetAsync(
                new Uri($"http://{new IPEndPoint(address, broker.AdminEndpoint.Port)}/healthz"),
                TestContext.Current.CancellationToken
            );
            Assert.Equal(HttpStatusCode.OK, health.StatusCode);
        }
    }

    [Fact]
    public async Task Listeners_that_name_each_address_of_localhost_share_a_port()
    {
        Loopback.NeedsIPv6();
        using var held = Loopback.HoldPort(out var port);
        await using var broker = await StartAsync(
            new BrokerOptions
            {
                Listeners =
                [
                    new ListenerOptions { Port = port },
                    new ListenerOptions
                    {
                        Name = "six",
                        Address = "::1",
                        Port = port,
                    },
                ],
            }
        );

        Assert.Equal([IPAddress.Loopback, IPAddress.IPv6Loopback], broker.KafkaEndpoints.Select(e => e.Address));
    }

    [Fact]
    public async Task A_port_in_use_on_the_other_localhost_address_is_a_warning()
    {
        Loopback.NeedsIPv6();
        using var held = Loopback.HoldPort(out var port);
        using var taken = new TcpListener(IPAddress.IPv6Loopback, port);
        taken.Start();
        var log = new RecordedLog();

        await using var broker = await StartAsync(
            new BrokerOptions { Listeners = [new ListenerOptions { Port = port }] },
            log
        );

        using var client = await RawClient.ConnectAsync(new IPEndPoint(IPAddress.Loopback, port));
        await client.RoundTripAsync<MetadataRequest, MetadataResponse>(new MetadataRequest { Topics = [] }, 9);
        Assert.True(
            log.HasMessage(
                $"Port {port} on ::1 is in use by another process, so listeners.0 listens on 127.0.0.1 only."
            ),
            string.Join('\n', log.Lines)
        );
    }

    [Theory]
    [InlineData(
        "localhost",
        "port {0} on 127.0.0.1 is already in use (listeners.0): stop the process that uses it, or choose another port with listeners.0.port"
    )]
    [InlineData(
        "127.0.0.1",
        "port {0} on 127.0.0.1 is already in use (listeners.0): stop the process that uses it, or choose another port with listeners.0.port"
    )]
    [InlineData(
        "203.0.113.9",
        "203.0.113.9 is not an address of this machine (listeners.0.address): 0.0.0.0 listens on all interfaces, and 'advertised' sets the address to connect to"
    )]
    public async Task A_bind_failure_gives_one_error_message_and_no_log_line(string address, string message)
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var port = ((IPEndPoint)taken.LocalEndpoint).Port;
        var log = new RecordedLog();

        var rejection = await Assert.ThrowsAsync<BrokerStartException>(() =>
            StartAsync(new BrokerOptions { Listeners = [new ListenerOptions { Address = address, Port = port }] }, log)
        );

        Assert.Equal(
            string.Format(System.Globalization.CultureInfo.InvariantCulture, message, port),
            rejection.Message
        );
        Assert.Empty(log.Lines);
    }

    private static Task<BrokerServer> StartAsync(BrokerOptions options, RecordedLog? log = null)
    {
        options.Node.DataDir = NodeOptions.InMemoryDataDir;
        options.Admin.Port = 0;
        return BrokerServer.StartAsync(
            options,
            new BrokerDependencies { LoggerFactory = log },
            TestContext.Current.CancellationToken
        );
    }
}
