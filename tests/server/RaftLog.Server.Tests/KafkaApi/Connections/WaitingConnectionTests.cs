using RaftLog.Server.Cluster.Health;
using RaftLog.Server.Cluster.Limits;
using RaftLog.Server.Configuration;
using RaftLog.Server.Hosting;
using RaftLog.Server.Observability;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Connections;

/// <summary>Connections to a broker that listens and still waits for its cluster.</summary>
public sealed class WaitingConnectionTests
{
    [Fact]
    public async Task The_connection_limit_applies_before_the_broker_is_ready()
    {
        var options = new BrokerOptions
        {
            Listeners = [new() { Port = 0 }],
            Admin = { Port = 0 },
            Network = { ConnectionsMax = 1 },
        };
        using var log = new RecordedLog();
        var metrics = new BrokerMetrics(options.Metrics, Names.ForMetrics());
        await using var unbound = new UnboundEndpoints(
            options,
            ResourceLimits.Detect(options, brokersInProcess: 1),
            listensToPeers: false,
            metrics,
            new BrokerHealth(),
            TimeProvider.System,
            log
        );
        await using var endpoints = await unbound.BindAsync(network: null, TestContext.Current.CancellationToken);

        using var first = await RawClient.ConnectAsync(endpoints.Kafka[0]);
        _ = await Record.ExceptionAsync(async () =>
        {
            // The broker may reset the connection before the connect call returns.
            using var second = await RawClient.ConnectAsync(endpoints.Kafka[0]);
            await Task.WhenAny(first.ReadFrameAsync(), second.ReadFrameAsync());
        });

        Assert.True(log.HasMessage("connection limit reached (connectionsMax is 1)"));
    }
}
