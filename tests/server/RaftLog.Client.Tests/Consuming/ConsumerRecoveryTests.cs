using System.Text;
using Microsoft.Extensions.Time.Testing;
using RaftLog.Client.Tests.Brokers;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Records;

namespace RaftLog.Client.Tests.Consuming;

/// <summary>Poison records, invalid offsets and outages.</summary>
public abstract class ConsumerRecoveryTests(BrokerUnderTest broker)
{
    private const int ReadFailedEvent = 132;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("ReadAsync")]
    [InlineData("ReadBatchesAsync")]
    [InlineData("RunAsync")]
    [InlineData("RunBatchesAsync")]
    public async Task Poison_records_are_passed_to_the_callback_and_skipped(string call)
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, "bad", "good", "worse", "worst", "fine", "end");
        var (skipped, read) = (new List<ConsumedRecord<byte[], byte[]>>(), new List<long>());
        await using var consumer = client.CreateConsumer(
            Options(topic) with
            {
                OnDeserializationError = (failure, _) =>
                {
                    skipped.Add(failure.Record);
                    return ValueTask.CompletedTask;
                },
            }
        );

        await using (
            new Background(ct =>
                Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
                    ConsumeAsync(consumer, call, r => read.Add(r.Offset), ct)
                )
            )
        )
            await Waiting.UntilAsync(() => consumer.GetPosition(new(topic, 0)) == 6);

        Assert.Equal([1, 4], read);
        Assert.Equal(["bad", "worse", "worst", "end"], skipped.Select(static r => Encoding.UTF8.GetString(r.Value!)));
        Assert.All(skipped, static r =>
            Assert.Equal(("k", "origin"), (Encoding.UTF8.GetString(r.Key!), r.Headers.Single().Key))
        );
        await consumer.CommitAsync(Ct);
        Assert.Equal(6, (await client.Admin.ListGroupOffsetsAsync(topic, Ct))[new(topic, 0)]);
    }

    [Theory]
    [InlineData("ReadAsync")]
    [InlineData("RunAsync")]
    [InlineData("RunBatchesAsync")]
    public async Task A_callback_that_throws_stops_at_the_poison_record(string call)
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, "good", "bad", "fine");
        await using var consumer = client.CreateConsumer(
            Options(topic) with
            {
                OnDeserializationError = static (_, _) => throw new TimeoutException(),
            }
        );

        await Assert.ThrowsAsync<TimeoutException>(() =>
            ConsumeAsync(consumer, call, static r => Assert.Equal(0, r.Offset), Ct)
        );

        await consumer.CommitAsync(Ct);
        Assert.Equal(1, (await client.Admin.ListGroupOffsetsAsync(topic, Ct))[new(topic, 0)]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_consumer_waits_for_a_deserializer_that_fails_with_an_unknown_exception(bool isOfClient)
    {
        Exception failure = isOfClient
            ? new RaftLogException(ErrorCode.RequestTimedOut)
            : new InvalidOperationException("The token issuer is down.");
        await using var client = broker.Connect();
        var topic = await FillAsync(client, "good");
        await using var consumer = client.CreateConsumer(
            Options(topic) with
            {
                ValueDeserializer = new FailsTwice(failure),
                OnDeserializationError = static (_, _) => throw new NotSupportedException(),
            }
        );

        Assert.Equal(0, (await consumer.ReadAsync(Ct).FirstAsync(Ct)).Offset);
    }

    [Fact]
    public async Task A_record_is_not_skipped_when_the_outage_of_its_deserializer_outlasts_the_call_timeout()
    {
        await using var admin = broker.Connect();
        var topic = await FillAsync(admin, "good");
        await using var client = broker.Connect(static o => o.CallTimeout = TimeSpan.FromSeconds(3));
        await using var consumer = client.CreateConsumer(
            Options(topic) with
            {
                ValueDeserializer = new Unreachable(),
                OnDeserializationError = static (_, _) => ValueTask.CompletedTask,
            }
        );

        var failure = await Assert.ThrowsAsync<RecordFormatException>(async () =>
            await consumer.ReadAsync(Ct).FirstAsync(Ct)
        );

        Assert.True(failure.IsRetriable);
    }

    [Fact]
    public async Task A_missing_offset_fails_until_the_program_seeks_in_that_partition()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(3, [0, 1]);
        await client.Admin.AlterGroupOffsetsAsync(
            topic,
            new Dictionary<TopicPartition, long> { [new(topic, 0)] = 1 },
            Ct
        );
        await using var consumer = client.CreateConsumer(
            Options(topic) with
            {
                Partitions = null,
                Topics = [topic],
                FailOnMissingOffset = true,
                OnPartitionsAssigned = (change, ct) =>
                    new(change.SeekAsync(topic, Position.AtOffsets(new Dictionary<int, long> { [1] = 1 }), ct)),
            }
        );

        var failure = await Assert.ThrowsAsync<InvalidOffsetException>(async () =>
            await consumer.ReadAsync(Ct).FirstAsync(Ct)
        );
        Assert.Equal((new TopicPartition(topic, 2), null), (failure.Partition, failure.Offset));
        await Assert.ThrowsAsync<InvalidOffsetException>(async () => await consumer.ReadAsync(Ct).FirstAsync(Ct));
        await consumer.SeekPartitionAsync(failure.Partition, Position.Earliest, Ct);

        var read = await consumer.ReadAsync(Ct).Take(4).ToListAsync(Ct);
        Assert.Equal([(0, 1), (1, 1), (2, 0), (2, 1)], read.Select(static r => (r.Partition, r.Value)).Order());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(9)]
    public async Task An_offset_that_is_out_of_range_fails_until_the_program_seeks(long committed)
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(1, [0, 1, 2]);
        await client.Admin.AlterGroupOffsetsAsync(
            topic,
            new Dictionary<TopicPartition, long> { [new(topic, 0)] = committed },
            Ct
        );
        await client.Admin.DeleteRecordsAsync(topic, Position.AtOffsets(new Dictionary<int, long> { [0] = 2 }), Ct);
        await using var consumer = client.CreateConsumer(Options(topic) with { FailOnOffsetOutOfRange = true });

        var failure = await Assert.ThrowsAsync<InvalidOffsetException>(async () =>
            await consumer.ReadAsync(Ct).FirstAsync(Ct)
        );
        Assert.Equal(committed, failure.Offset);
        await consumer.SeekPartitionAsync(failure.Partition, Position.Earliest, Ct);

        Assert.Equal(2, (await consumer.ReadAsync(Ct).FirstAsync(Ct)).Value);
    }

    [Theory]
    [InlineData(ApiKey.FindCoordinator)]
    [InlineData(ApiKey.Fetch)]
    public async Task With_RetryIndefinitely_the_loop_survives_an_outage(ApiKey cut)
    {
        await using var admin = broker.Connect();
        var (topic, logs) = (await admin.CreateFilledAsync(1, [7]), new RecordingLogs());
        var clock = new FakeTimeProvider();
        await using var client = broker.Connect(o =>
            (o.TimeProvider, o.LoggerFactory, o.CallTimeout) = (clock, logs, TimeSpan.FromMilliseconds(200))
        );
        await using var consumer = client.CreateConsumer(Options(topic) with { RetryIndefinitely = true });
        broker.Proxy.Plan(cut, [.. Enumerable.Repeat(Fault.CutBeforeRequest, 10_000)]);
        var reading = consumer.ReadAsync(Ct).FirstAsync(Ct).AsTask();

        await clock.AdvanceUntilAsync(TimeSpan.FromMilliseconds(50), () =>
            reading.IsCompleted || logs.Lines.Count(static l => l.Event == ReadFailedEvent) >= 2
        );
        broker.Proxy.ClearFaults(cut);
        await clock.AdvanceUntilAsync(TimeSpan.FromMilliseconds(10), () => reading.IsCompleted);

        Assert.Equal(7, (await reading).Value);
        await consumer.AbandonAsync();
    }

    [Fact]
    public async Task With_RetryIndefinitely_a_permanent_error_still_ends_the_loop()
    {
        await using var client = broker.Connect();
        await using var consumer = client.CreateConsumer(Options("no such name!") with { RetryIndefinitely = true });

        var failure = await Assert.ThrowsAsync<RaftLogException>(async () =>
            await consumer.ReadAsync(Ct).FirstAsync(Ct)
        );

        Assert.False(failure.IsRetriable);
    }

    [Fact]
    public async Task The_error_after_an_outage_states_its_whole_duration()
    {
        await using var admin = broker.Connect();
        var (topic, clock, limit) = (
            await admin.CreateFilledAsync(1, [7]),
            new FakeTimeProvider(),
            TimeSpan.FromSeconds(1)
        );
        await admin.Admin.AlterGroupOffsetsAsync(
            topic,
            new Dictionary<TopicPartition, long> { [new(topic, 0)] = 0 },
            Ct
        );
        await using var client = broker.Connect(o =>
            (o.TimeProvider, o.CallTimeout, o.RetryBackoffMax) = (clock, limit, TimeSpan.FromMilliseconds(10))
        );
        await using var consumer = client.CreateConsumer(Options(topic) with { AckMode = AckMode.Manual });
        await consumer.ReadAsync(Ct).FirstAsync(Ct);
        broker.Proxy.Plan(ApiKey.Fetch, [.. Enumerable.Repeat(Fault.RespondNotLeader, 10_000)]);
        var reading = consumer.ReadAsync(Ct).FirstAsync(Ct).AsTask();

        await clock.AdvanceUntilAsync(limit / 10, () => reading.IsCompleted);
        broker.Proxy.ClearFaults(ApiKey.Fetch);

        Assert.True((await Assert.ThrowsAsync<RaftLogException>(() => reading)).Elapsed > limit * 1.9);
    }

    private static Task ConsumeAsync(
        Consumer<string, int> consumer,
        string call,
        Action<ConsumedRecord<string, int>> take,
        CancellationToken ct
    )
    {
        return call switch
        {
            "ReadAsync" => TakeAllAsync(consumer.ReadAsync(ct)),
            "ReadBatchesAsync" => TakeAllAsync(consumer.ReadBatchesAsync(ct).SelectMany(static batch => batch)),
            "RunAsync" => consumer.RunAsync((record, _) => TakeAsync([record]), new() { MaxConcurrency = 1 }, ct),
            _ => consumer.RunBatchesAsync((batch, _) => TakeAsync(batch), new() { MaxWait = TimeSpan.Zero }, ct),
        };

        async Task TakeAllAsync(IAsyncEnumerable<ConsumedRecord<string, int>> records)
        {
            await foreach (var record in records)
                take(record);
        }

        ValueTask TakeAsync(IReadOnlyList<ConsumedRecord<string, int>> records)
        {
            foreach (var record in records)
                take(record);
            return ValueTask.CompletedTask;
        }
    }

    private static ConsumerOptions<string, int> Options(string topic) =>
        new()
        {
            GroupId = topic,
            Partitions = [new(topic, 0)],
            FetchWaitMax = TimeSpan.FromMilliseconds(20),
        };

    /// <summary>A topic with one batch of words. Only a word of four letters can be read as an int.</summary>
    private static async Task<string> FillAsync(RaftLogClient client, params string[] words)
    {
        var topic = await client.CreateFilledAsync(1, []);
        await using var producer = client.CreateProducer<string, string>(new() { Linger = TimeSpan.FromSeconds(10) });
        foreach (var word in words)
            await producer.EnqueueAsync(topic, "k", word, new() { Headers = [new RecordHeader("origin", [1])] }, Ct);
        await producer.FlushAsync(Ct);
        return topic;
    }

    private sealed class FailsTwice(Exception failure) : IDeserializer<int>
    {
        private int _calls;

        public int Deserialize(ReadOnlySpan<byte> data, in SerializationContext context) =>
            ++_calls <= 2 ? throw failure : 0;
    }

    private sealed class Unreachable : IDeserializer<int>
    {
        public int Deserialize(ReadOnlySpan<byte> data, in SerializationContext context) =>
            throw new IOException("The schema registry is down.");
    }
}

public class ConsumerRecoveryTestsOnRaftLog(RaftLogBroker broker)
    : ConsumerRecoveryTests(broker),
        IClassFixture<RaftLogBroker>;

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class ConsumerRecoveryTestsOnKafka(KafkaBroker broker) : ConsumerRecoveryTests(broker);
