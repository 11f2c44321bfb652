using System.Buffers;
using RaftLog.Client.Tests.Brokers;
using RaftLog.Records;

namespace RaftLog.Client.Tests.Serialization;

public abstract class SerializerHeaderTests(BrokerUnderTest broker)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Serializers_add_headers_to_their_own_record_and_deserializers_read_them()
    {
        await using var admin = broker.Connect();
        var topic = await admin.CreateFilledAsync(partitions: 1, []);

        // The first record waits for the topic's metadata; the others are appended at once.
        await using var client = broker.Connect();
        var serde = new HeaderSerde();
        await using var producer = client.CreateProducer<string, string>(
            new() { KeySerializer = serde, ValueSerializer = serde }
        );
        List<RecordHeader> shared = [RecordHeaders.Text("from", "test")];
        await producer.SendAsync(topic, "k1", "v1", new() { Headers = shared }, Ct);
        await producer.SendAsync(topic, null, "v2", new() { Headers = shared }, Ct);
        await producer.SendTombstoneAsync(topic, "k3", ct: Ct);
        await producer.SendTombstoneAsync(topic, null, ct: Ct);

        await using var reader = client.CreateReader<string, string>(
            topic,
            new() { KeyDeserializer = serde, ValueDeserializer = serde }
        );
        var records = await reader.ReadAsync(Position.Earliest, Position.End, Ct).ToListAsync(Ct);
        Assert.Equal(
            [("k1", "v1"), (null, "v2"), ("k3", null), (null, null)],
            records.Select(static r => (r.Key, r.Value))
        );
        Assert.Equal(
            ["from key value", "from value", "key", ""],
            records.Select(static r => string.Join(' ', r.Headers.Select(static h => h.Key)))
        );
        Assert.Single(shared);
    }

    [Fact]
    public void A_unit_test_can_give_a_serializer_a_list_of_headers()
    {
        var plain = new SerializationContext("orders", IsKey: false);
        var context = plain with { Headers = new List<RecordHeader>() };

        new HeaderSerde().Serialize("v", new ArrayBufferWriter<byte>(), context);

        Assert.Equal("v", context.Headers.GetText("value"));
        Assert.Equal(plain, context);
        Assert.Empty(plain.Headers);
        Assert.Throws<InvalidOperationException>(() => plain.AddHeader(RecordHeaders.Text("a", "b")));
        Assert.Throws<ArgumentException>(() => context.AddHeader(default));
    }

    /// <summary>Stores the text in a header, and writes no bytes.</summary>
    private sealed class HeaderSerde : ISerde<string>
    {
        public void Serialize(string value, IBufferWriter<byte> writer, in SerializationContext context) =>
            context.AddHeader(RecordHeaders.Text(context.IsKey ? "key" : "value", value));

        public string Deserialize(ReadOnlySpan<byte> data, in SerializationContext context) =>
            context.Headers.GetText(context.IsKey ? "key" : "value") ?? "";
    }
}

public class SerializerHeaderTestsOnRaftLog(RaftLogBroker broker)
    : SerializerHeaderTests(broker),
        IClassFixture<RaftLogBroker>;

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class SerializerHeaderTestsOnKafka(KafkaBroker broker) : SerializerHeaderTests(broker);
