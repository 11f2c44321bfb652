using RaftLog.Client;
using RaftLog.Client.SchemaRegistry;
using RaftLog.Testing;

namespace RaftLog.Server.Tests.SchemaRegistry;

/// <summary>Gives each test an embedded broker of its own, with clients.</summary>
public abstract class BrokerTest : IAsyncLifetime
{
    // InitializeAsync sets these before a test runs.
    private protected EmbeddedBroker Broker { get; private set; } = null!;

    private protected RaftLogClient Kafka { get; private set; } = null!;

    private protected SchemaRegistryClient Registry { get; private set; } = null!;

    private protected Rest Api => new(Broker.SchemaRegistryUrl);

    public async ValueTask InitializeAsync()
    {
        Broker = await EmbeddedBroker.StartAsync(cancellationToken: Cancel);
        (Kafka, Registry) = (new(Broker.BootstrapServers), new(Broker.SchemaRegistryUrl));
    }

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        Registry.Dispose();
        await Kafka.DisposeAsync();
        await Broker.DisposeAsync();
    }

    private protected async Task ProduceAsync<T>(
        string topic,
        ISerializer<T> serializer,
        T value,
        RecordOptions options = default
    )
    {
        await using var producer = Kafka.CreateProducer<string, T>(new() { ValueSerializer = serializer });
        await producer.SendAsync(topic, "key", value, options, Cancel);
    }

    private protected async Task<T> LastAsync<T>(string topic, IDeserializer<T> deserializer)
    {
        await using var reader = Kafka.CreateReader<string, T>(topic, new() { ValueDeserializer = deserializer });
        return Assert.IsType<T>(
            (await reader.ReadAsync(Position.Earliest, Position.End, Cancel).LastAsync(Cancel)).Value,
            exactMatch: false
        );
    }

    private protected async Task<List<T?>> AllAsync<T>(string topic, IDeserializer<T> deserializer)
    {
        await using var reader = Kafka.CreateReader<string, T>(topic, new() { ValueDeserializer = deserializer });
        return await reader
            .ReadAsync(Position.Earliest, Position.End, Cancel)
            .Select(static each => each.Value)
            .ToListAsync(Cancel);
    }

    private protected Task<int> RegisterAsync(
        string subject,
        SchemaFormat format,
        string text,
        params SchemaReference[] references
    ) => Registry.RegisterAsync(subject, new(format, Quoted(text)) { References = references }, ct: Cancel);
}
