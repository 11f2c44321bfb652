using RaftLog.Client.Reading;
using RaftLog.Client.Tests.Brokers;
using RaftLog.Records;

namespace RaftLog.Client.Tests.Serialization;

/// <summary>The topic has one batch with the values a, slow and b.</summary>
public abstract class AsyncDeserializerTests(BrokerUnderTest broker) : IAsyncLifetime
{
    private readonly RaftLogClient _client = broker.Connect();
    private readonly Gates _gates = new("slow");
    private readonly List<string> _read = [];
    private string _topic = "";
    private Consumer<string, string>? _consumer;

    public enum Loop
    {
        Reader,
        Records,
        Batches,
        CollectedBatches,
        Handlers,
    }

    public static TheoryData<Loop> Loops => [.. Enum.GetValues<Loop>()];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _topic = await _client.CreateFilledAsync(partitions: 1, []);
        await using var producer = _client.CreateProducer<string, string>(new() { Linger = TimeSpan.FromMinutes(1) });
        foreach (var value in "a slow b".Split(' '))
            await producer.EnqueueAsync(
                _topic,
                "k",
                value,
                new() { Headers = [RecordHeaders.Text("schema", "1")] },
                Ct
            );
        await producer.FlushAsync(Ct);
    }

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return _client.DisposeAsync();
    }

    [Theory]
    [MemberData(nameof(Loops))]
    public async Task Records_are_delivered_in_order_and_the_deserializer_sees_their_headers(Loop loop)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        var reading = ReadAsync(loop, stop);
        await _gates.WhenReachedAsync("slow");
        _gates.Open("slow");

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading);
        Assert.Equal(["k=a/1", "k=slow/1", "k=b/1"], _read);
    }

    [Theory]
    [MemberData(nameof(Loops))]
    public async Task A_failure_is_a_RecordFormatException_after_the_records_before_it(Loop loop)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        var cause = new FormatException("Unknown schema.");
        var reading = ReadAsync(loop, stop);
        await _gates.WhenReachedAsync("slow");
        _gates.Fail("slow", cause);

        var failure = await Assert.ThrowsAsync<RecordFormatException>(() => reading);
        Assert.Equal((_topic, 1, cause), (failure.Partition.Topic, failure.Offset, failure.InnerException));
        Assert.Equal(["k=a/1"], _read);
    }

    [Theory]
    [MemberData(nameof(Loops))]
    public async Task Cancellation_reaches_the_deserializer_and_is_not_a_format_error(Loop loop)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        var reading = ReadAsync(loop, stop);
        await _gates.WhenReachedAsync("slow");

        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading);
    }

    [Theory]
    [InlineData(Loop.Records, true)]
    [InlineData(Loop.Batches, false)]
    [InlineData(Loop.CollectedBatches, false)]
    [InlineData(Loop.Handlers, false)]
    public async Task A_seek_during_deserialization_discards_the_batch(Loop loop, bool fails)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        var reading = ReadAsync(loop, stop);
        await _gates.WhenReachedAsync("slow");

        await _consumer!.SeekAsync(_topic, Position.AtOffsets(new Dictionary<int, long> { [0] = 2 }), Ct);
        if (fails)
            _gates.Fail("slow", new FormatException());
        else
            _gates.Open("slow");

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading);
        Assert.Equal(["k=b/1"], _read);
    }

    [Fact]
    public async Task A_deserializer_of_a_derived_type_works_through_its_synchronous_method()
    {
        _gates.Open("slow");
        await using var reader = _client.CreateReader<string, object>(
            _topic,
            new() { ValueDeserializer = new GatedDeserializer(_gates) }
        );

        Assert.Equal(
            ["a/1", "slow/1", "b/1"],
            await reader.ReadAsync(Position.Earliest, Position.End, Ct).Select(static r => r.Value).ToListAsync(Ct)
        );
    }

    [Fact]
    public async Task Each_deserialized_record_counts_as_progress_for_ProcessingTimeMax()
    {
        var progress = 0;
        var builder = new RecordBatchBuilder(new RecordBatchOptions());
        for (var i = 0; i < 3; i++)
            builder.Append(0, "k"u8.ToArray(), "a"u8.ToArray());
        var decoder = new BatchDecoder<string, string>(_topic, Serdes.String, new GatedDeserializer(_gates))
        {
            OnProgress = () => progress++,
        };

        await decoder.PrepareAsync(new FetchedBatch(0, 0, long.MaxValue, builder.ToArray()), Ct);

        Assert.Equal(3, progress);
    }

    /// <summary>Reads until the last record, and then cancels.</summary>
    private async Task ReadAsync(Loop loop, CancellationTokenSource stop)
    {
        var values = new GatedDeserializer(_gates);
        if (loop == Loop.Reader)
        {
            await using var reader = _client.CreateReader<string, string>(_topic, new() { ValueDeserializer = values });
            await foreach (var record in reader.ReadAsync(Position.Earliest, ct: stop.Token))
                await NoteAsync(record);
            return;
        }

        await using var consumer = _consumer = _client.CreateConsumer<string, string>(
            new()
            {
                GroupId = _topic,
                Topics = [_topic],
                ValueDeserializer = values,
                FetchWaitMax = TimeSpan.FromMilliseconds(20),
            }
        );
        if (loop == Loop.Handlers)
        {
            await consumer.RunAsync((record, _) => NoteAsync(record), ct: stop.Token);
            return;
        }

        var records = loop switch
        {
            Loop.Records => consumer.ReadAsync(stop.Token),
            Loop.Batches => consumer.ReadBatchesAsync(stop.Token).SelectMany(static batch => batch),
            _ => consumer
                .CollectBatchesAsync(new() { MaxWait = TimeSpan.Zero }, stop.Token)
                .SelectMany(static batch => batch),
        };
        await foreach (var record in records)
            await NoteAsync(record);

        async ValueTask NoteAsync(ConsumedRecord<string, string> record)
        {
            _read.Add($"{record.Key}={record.Value}");
            if (record.Offset == 2)
                await stop.CancelAsync();
        }
    }

    private sealed class GatedDeserializer(Gates gates) : IAsyncRecordDeserializer<string>
    {
        public async ValueTask<string> DeserializeAsync(
            ReadOnlyMemory<byte> data,
            SerializationContext context,
            CancellationToken ct
        )
        {
            await Task.Yield();
            await gates.PassAsync(Serdes.String.Deserialize(data.Span, context)).WaitAsync(ct);
            return $"{Serdes.String.Deserialize(data.Span, context)}/{context.Headers.GetText("schema")}";
        }
    }
}

public class AsyncDeserializerTestsOnRaftLog(RaftLogBroker broker)
    : AsyncDeserializerTests(broker),
        IClassFixture<RaftLogBroker>;

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class AsyncDeserializerTestsOnKafka(KafkaBroker broker) : AsyncDeserializerTests(broker);
