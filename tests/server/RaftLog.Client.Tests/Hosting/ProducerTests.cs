using System.Buffers;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RaftLog.Testing;

namespace RaftLog.Client.Tests.Hosting;

public sealed class ProducerTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_second_AddProducer_adds_to_the_options_of_the_first()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 1 } }, Cancel);
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder
            .Services.AddRaftLog(o => o.BootstrapServers = broker.BootstrapServers)
            .AddProducer<Uri, string>(static o => o.KeySerializer = new Address())
            .AddProducer<Uri, string>(static o => o.Linger = TimeSpan.Zero);
        using var host = builder.Build();
        await host.StartAsync(Cancel);

        await host
            .Services.GetRequiredService<Producer<Uri, string>>()
            .SendAsync("orders", new Uri("shop:7"), "tea", ct: Cancel);

        Assert.Equal("shop:7", Assert.Single(await broker.ReadRecordsAsync("orders")).Key);
        await host.StopAsync(Cancel);
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_producer_without_records_stops_requesting_a_denied_producer_id()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 1 } }, Cancel);
        broker.Faults.FailNext("InitProducerId", "CLUSTER_AUTHORIZATION_FAILED", times: 1_000_000);
        var backoff = TimeSpan.FromMilliseconds(1);
        await using var client = new RaftLogClient(
            new RaftLogClientOptions { BootstrapServers = broker.BootstrapServers, RetryBackoff = backoff }
        );
        await using var producer = client.CreateProducer<string, string>();

        await Assert.ThrowsAsync<RaftLogException>(() => producer.SendAsync("orders", "k", "v", ct: Cancel).AsTask());

        // One request may still be in flight. The other calls take many backoffs.
        var left = broker.Faults.CountLeft("InitProducerId");
        for (var i = 0; i < 100; i++)
            await client.ConnectAsync(Cancel);
        Assert.InRange(broker.Faults.CountLeft("InitProducerId"), left - 1, left);
    }

    [Fact]
    public async Task Shutdown_without_a_broker_respects_its_timeout_and_logs_the_lost_record_count()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new() { Topics = { ["orders"] = 1 } }, Cancel);
        var logs = new RecordingLogs();
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.Configure<HostOptions>(static o => o.ShutdownTimeout = TimeSpan.FromMilliseconds(100));
        builder
            .Services.AddRaftLog(o => (o.BootstrapServers, o.LoggerFactory) = (broker.BootstrapServers, logs))
            .AddProducer<string, string>(static o =>
                (o.DeliveryTimeout, o.DisposeTimeout) = (TimeSpan.FromHours(1), TimeSpan.FromHours(1))
            );
        var host = builder.Build();
        await host.StartAsync(Cancel);
        var producer = host.Services.GetRequiredService<Producer<string, string>>();
        await producer.SendAsync("orders", "o-1", "tea", ct: Cancel);
        await broker.StopAsync();

        for (var i = 0; i < 3; i++)
            await producer.EnqueueAsync("orders", "o-2", "coffee", ct: Cancel);
        await host.StopAsync(Cancel);
        await ((IAsyncDisposable)host).DisposeAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1), Cancel);

        Assert.StartsWith(
            "3 enqueued records were not delivered before the producer was disposed. First failure: Sending to orders-0 failed",
            Assert.Single(logs.Of(LogLevel.Error)),
            StringComparison.Ordinal
        );
    }

    private sealed class Address : ISerializer<Uri>
    {
        public void Serialize(Uri value, IBufferWriter<byte> writer, in SerializationContext context) =>
            writer.Write(Encoding.UTF8.GetBytes(value.ToString()));
    }
}
