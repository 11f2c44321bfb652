using System.Buffers;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using RaftLog.Client.Hosting;

namespace RaftLog.Client.Tests.Hosting;

/// <summary>Handlers use the same serializers, headers and partitioners as plain producers and consumers.</summary>
public sealed class SerializationTests
{
    [Fact]
    public async Task Output_of_a_derived_type_uses_the_producer_of_its_base_type_whose_problems_are_reported()
    {
        await using var broker = await Records.StartBrokerAsync("coffee");

        await using var application = await Application.StartAsync(
            broker.BootstrapServers,
            shutdownTime: null,
            static raftLog =>
                raftLog
                    .AddProducer<string, Payment>(static o => o.ValueSerializer = Serdes.Json<Payment>())
                    .AddExactlyOnceHandler<Pay, string, string>(static o => Application.Configure(o, null))
        );

        await Waiting.UntilAsync(async () => await broker.ReadAsync("invoices") is ["""{"$type":"paid"}"""]);
        await application.UntilHealthAsync(HealthStatus.Degraded, "Producer<String, Payment>: Paid.Cents is a field");
    }

    [Fact]
    public async Task Exactly_once_handler_awaits_its_deserializer_and_uses_the_producer_s_serializer_and_partitioner()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var broker = await Records.StartBrokerAsync();
        await broker.CreateTopicAsync("receipts", partitions: 3, cancellationToken: ct);
        await using var client = new RaftLogClient(broker.BootstrapServers);
        await using var producer = client.CreateProducer<string, string>();
        await producer.SendAsync(
            "orders",
            "key",
            "coffee",
            new() { Headers = [RecordHeaders.Text("size", "large")] },
            ct
        );

        await using var application = await Application.StartAsync(
            broker.BootstrapServers,
            shutdownTime: null,
            static raftLog =>
                raftLog
                    .AddProducer<string, string>(static o =>
                        (o.ValueSerializer, o.CustomPartitioner) = (new Sizes(), static (_, _, _, _) => 2)
                    )
                    .AddExactlyOnceHandler<Copy, string, string>(static o =>
                        Application.Configure(o, static o => o.ValueDeserializer = new Sizes())
                    )
        );

        await using var reader = client.CreateReader<string, string>("receipts");
        var receipt = await reader
            .ReadAsync(Position.Earliest, ct: ct)
            .FirstAsync(ct)
            .AsTask()
            .WaitAsync(TimeSpan.FromMinutes(1), ct);
        Assert.Equal((2, "large coffee", "12"), (receipt.Partition, receipt.Value, receipt.Headers.GetText("size")));
    }

    [Fact]
    public async Task Producer_is_injected_by_its_interface()
    {
        var services = new ServiceCollection();
        services.AddRaftLog(static o => o.BootstrapServers = "node1:9092").AddProducer<string, string>();
        await using var provider = services.BuildServiceProvider();

        Assert.Same(
            provider.GetRequiredService<Producer<string, string>>(),
            provider.GetRequiredService<IRaftLogProducer<string, string>>()
        );
    }

    private sealed class Copy : IExactlyOnceHandler<string, string>
    {
        public ValueTask HandleAsync(ConsumedRecord<string, string> record, IRecordOutput output, CancellationToken ct)
        {
            output.Add("receipts", record.Key, record.Value);
            return ValueTask.CompletedTask;
        }
    }

    private sealed class Sizes : ISerializer<string>, IAsyncRecordDeserializer<string>
    {
        public void Serialize(string value, IBufferWriter<byte> writer, in SerializationContext context)
        {
            context.AddHeader(RecordHeaders.Text("size", $"{value.Length}"));
            Serdes.String.Serialize(value, writer, context);
        }

        public async ValueTask<string> DeserializeAsync(
            ReadOnlyMemory<byte> data,
            SerializationContext context,
            CancellationToken ct
        )
        {
            await Task.Yield();
            return $"{context.Headers.GetText("size")} {Serdes.String.Deserialize(data.Span, context)}";
        }

        string IDeserializer<string>.Deserialize(ReadOnlySpan<byte> data, in SerializationContext context) =>
            throw new NotSupportedException();
    }

    [JsonDerivedType(typeof(Paid), "paid")]
    private abstract class Payment;

    private sealed class Paid : Payment
    {
        public int Cents = 5;
    }

    private sealed class Pay : IExactlyOnceHandler<string, string>
    {
        public ValueTask HandleAsync(ConsumedRecord<string, string> record, IRecordOutput output, CancellationToken ct)
        {
            output.Add("invoices", record.Key, new Paid());
            return default;
        }
    }
}
