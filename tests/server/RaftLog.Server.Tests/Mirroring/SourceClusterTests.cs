using System.Net;
using Microsoft.Extensions.Time.Testing;
using RaftLog.Server.Mirroring.Sources;
using RaftLog.TestKit.Brokers;
using RaftLog.TestKit.Network;

namespace RaftLog.Server.Tests.Mirroring;

/// <summary>Requests to a source that is slow or down.</summary>
public sealed class SourceClusterTests
{
    private readonly FakeTimeProvider _clock = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_metadata_is_read_although_the_first_handshake_takes_three_seconds()
    {
        await using var cluster = await BrokerCluster.FormedAsync(1, isSteady: true);
        var requested = new TaskCompletionSource();
        using var proxy = new TcpProxy(async connection =>
        {
            await requested.Task;
            _clock.Advance(TimeSpan.FromSeconds(3));
            await connection.ConnectAsync(cluster[1].KafkaEndpoints[0]);
            await connection.RelayBytesAsync(static (chunk, to) => to.WriteAsync(chunk, Ct));
        });
        await using var source = SourceAt(proxy.EndPoint);

        var reading = source.ReadMetadataAsync([], Ct);
        requested.SetResult();

        Assert.NotEmpty((await reading.WaitAsync(BrokerCluster.WaitTimeout, Ct)).ClusterId);
    }

    [Fact]
    public async Task A_refused_connection_is_reported_without_a_wait()
    {
        using var closed = HeldPort.Refusing();
        await using var source = SourceAt(closed.EndPoint);

        var failure = await Assert.ThrowsAsync<SourceException>(() =>
            source.ReadMetadataAsync([], Ct).WaitAsync(BrokerCluster.WaitTimeout, Ct)
        );

        Assert.Equal("unreachable", failure.Problem.Code);
    }

    private SourceCluster SourceAt(EndPoint? address) =>
        new("source", new() { BootstrapServers = $"{address}", TimeProvider = _clock }, renewals: []);
}
