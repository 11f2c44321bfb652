using RaftLog.Client.Tests.Brokers;

namespace RaftLog.Client.Tests.Serialization;

public abstract class NullableTypeTests(BrokerUnderTest broker)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Nullable_value_types_keep_null_apart_from_the_default_value()
    {
        await using var client = broker.Connect();

        await RoundTripAsync<int>(client);
        await RoundTripAsync<long>(client);
        await RoundTripAsync<double>(client);
        await RoundTripAsync<Guid>(client);
        await RoundTripAsync<ReadOnlyMemory<byte>>(client);
    }

    /// <summary>The compiler checks the annotation: a nullability warning fails the build.</summary>
    [Fact]
    public async Task A_missing_key_can_be_passed_on_to_a_producer_of_non_nullable_keys()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(partitions: 1, []);
        await using var producer = client.CreateProducer<string, string>();
        await using var reader = client.CreateReader<string, string>(topic);
        await producer.SendAsync(topic, null, "original", ct: Ct);

        var record = await reader.ReadAsync(Position.Earliest, Position.End, Ct).SingleAsync(Ct);
        await producer.SendAsync(topic, record.Key, "copy", ct: Ct);

        Assert.Equal(
            [null, null],
            await reader.ReadAsync(Position.Earliest, Position.End, Ct).Select(static r => r.Key).ToListAsync(Ct)
        );
    }

    [Fact]
    public async Task The_error_for_a_nullable_type_without_a_format_names_the_type()
    {
        await using var client = broker.Connect();

        var failure = Assert.Throws<ArgumentException>(() => client.CreateProducer<decimal?, string>());

        Assert.StartsWith(
            "There is no default serde for Decimal?: set KeySerializer",
            failure.Message,
            StringComparison.Ordinal
        );
    }

    private static async Task RoundTripAsync<T>(RaftLogClient client)
        where T : struct
    {
        var topic = await client.CreateFilledAsync(partitions: 1, []);
        await using var producer = client.CreateProducer<T?, T?>();
        await producer.EnqueueAsync(topic, null, default(T), ct: Ct);
        await producer.EnqueueAsync(topic, default(T), null, ct: Ct);
        await producer.FlushAsync(Ct);

        await using var reader = client.CreateReader<T?, T?>(topic);
        var records = await reader.ReadAsync(Position.Earliest, Position.End, Ct).ToListAsync(Ct);
        Assert.Equal(
            [(false, true, false), (true, false, true)],
            records.Select(static r => (r.Key.HasValue, r.Value.HasValue, r.IsTombstone))
        );
    }
}

public class NullableTypeTestsOnRaftLog(RaftLogBroker broker) : NullableTypeTests(broker), IClassFixture<RaftLogBroker>;

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class NullableTypeTestsOnKafka(KafkaBroker broker) : NullableTypeTests(broker);
