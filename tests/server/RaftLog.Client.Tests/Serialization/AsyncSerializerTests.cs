using System.Buffers;
using Microsoft.Extensions.Time.Testing;
using RaftLog.Client.Tests.Brokers;
using RaftLog.Client.Tests.Transactions;
using RaftLog.Protocol;
using RaftLog.Records;

namespace RaftLog.Client.Tests.Serialization;

public abstract class AsyncSerializerTests : TransactionTestBase
{
    private static readonly RecordOptions First = new() { Partition = 0 };

    private readonly BrokerUnderTest _broker;
    private readonly Gates _gates = new("slow", "slower");

    protected AsyncSerializerTests(BrokerUnderTest broker)
        : base(broker, isV2: true) => _broker = broker;

    private ProducerOptions<string, string> Options => new() { ValueSerializer = new GatedSerializer(_gates) };

    [Fact]
    public async Task Records_keep_the_order_of_the_calls_when_serialization_completes_out_of_order()
    {
        await using var producer = Client.CreateProducer(Options with { KeySerializer = new GatedSerializer(_gates) });
        var other = await Client.CreateFilledAsync(partitions: 1, []);
        (string?, string)[] records = [("k", "slower"), ("slow", "a"), (null, "b")];
        var sends = records.Select(r => producer.SendAsync(Name, r.Item1, r.Item2, First, Ct).AsTask()).ToList();

        _gates.Open("slow");
        await producer.SendAsync(other, "k", "another topic is not delayed", ct: Ct);
        Assert.DoesNotContain(sends, static send => send.IsCompleted);
        _gates.Open("slower");
        await Task.WhenAll(sends);

        await using var reader = Client.CreateReader<string, string>(Name);
        var read = await reader.ReadAsync(Position.Earliest, Position.End, Ct).ToListAsync(Ct);
        Assert.Equal(records, read.Select(static r => (r.Key, r.Value!)));
        Assert.Equal(["slower", "a", "b"], read.Select(static r => r.Headers.GetText("schema")));
    }

    [Fact]
    public async Task Waiting_records_keep_their_headers_when_the_caller_reuses_the_list_and_the_bytes()
    {
        await using var producer = Client.CreateProducer(Options);
        var (bytes, headers, sends) = (new byte[1], new List<RecordHeader>(), new List<Task>());
        foreach (var value in (string[])["slow", "behind"])
        {
            bytes[0] = (byte)value[0];
            headers.Add(new("initial", bytes));
            sends.Add(producer.SendAsync(Name, "k", value, First with { Headers = headers }, Ct).AsTask());
            headers.Clear();
        }

        _gates.Open("slow");
        await Task.WhenAll(sends);

        await using var reader = Client.CreateReader<string, string>(Name);
        var read = await reader.ReadAsync(Position.Earliest, Position.End, Ct).ToListAsync(Ct);
        Assert.Equal(
            ["s slow", "b behind"],
            read.Select(static r => string.Join(' ', r.Headers.Select(static h => h.GetText())))
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Flush_and_dispose_wait_for_records_that_are_being_serialized(bool disposes)
    {
        await using var producer = Client.CreateProducer(Options with { Linger = TimeSpan.FromMinutes(1) });
        var calls = new[] { EnqueueAsync(producer, "slow"), EnqueueAsync(producer, "behind") };

        var ending = disposes ? producer.DisposeAsync().AsTask() : producer.FlushAsync(Ct);
        Assert.False(ending.IsCompleted);
        _gates.Open("slow");
        await ending;

        Assert.All(await Task.WhenAll(calls), static delivery => Assert.True(delivery.IsCompleted));
        Assert.Equal("behind slow", await ReadAsync());
    }

    [Fact]
    public async Task A_failed_or_cancelled_serialization_affects_only_its_record()
    {
        await using var producer = Client.CreateProducer(Options);
        using var cancellation = new CancellationTokenSource();
        var failed = EnqueueAsync(producer, "slow");
        var cancelled = producer.SendAsync(Name, "k", "slower", First, cancellation.Token).AsTask();
        var sound = EnqueueAsync(producer, "sound");

        // A serializer that keeps its schemas in a topic can fail with the client's own exception.
        _gates.Fail(
            "slow",
            new RaftLogException("Reading schemas", new Problem(ErrorCode.UnknownTopicOrPartition), TimeSpan.Zero)
        );
        await cancellation.CancelAsync();

        Assert.StartsWith(
            "Reading schemas",
            (await Assert.ThrowsAsync<RaftLogException>(() => failed)).Message,
            StringComparison.Ordinal
        );
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        Assert.Equal(0, (await await sound).Offset);
        _gates.Open("slower");
        await producer.FlushAsync(Ct);
        Assert.Equal(("sound", 0), (await ReadAsync(), Client.Core.Memory.HeldBytes));
    }

    [Fact]
    public async Task A_serializer_that_hangs_fails_at_the_delivery_timeout_and_does_not_hold_up_dispose()
    {
        var clock = new FakeTimeProvider();
        await using var client = _broker.Connect(o => o.TimeProvider = clock);
        var options = Options;
        var producer = client.CreateProducer(options);
        var hanging = new[] { EnqueueAsync(producer, "slow"), EnqueueAsync(producer, "slower") };

        var disposal = producer.DisposeAsync().AsTask();
        clock.Advance(options.DisposeTimeout);
        await disposal;
        Assert.False(hanging[0].IsCompleted);
        clock.Advance(options.DeliveryTimeout - options.DisposeTimeout);

        foreach (var call in hanging)
            Assert.Contains(
                "within DeliveryTimeout",
                (await Assert.ThrowsAsync<RaftLogException>(() => call)).Message,
                StringComparison.Ordinal
            );
    }

    [Fact]
    public async Task A_serialized_record_waits_for_the_memory_budget()
    {
        await using var client = _broker.Connect(static o => o.MemoryBytesMax = 1000);
        await using var producer = client.CreateProducer(Options);
        Proxy.Plan(ApiKey.Produce, Fault.HoldResponse);
        await EnqueueAsync(producer, new string('x', 470));
        var held = client.Core.Memory.HeldBytes;

        var waiting = EnqueueAsync(producer, "slow");
        _gates.Open("slow");
        await client.Admin.DescribeTopicAsync(Name, Ct); // a round trip, in which the record would be admitted

        Assert.Equal((false, held), (waiting.IsCompleted, client.Core.Memory.HeldBytes));
        Proxy.ReleaseHeldResponses();
        Assert.Equal(1, (await await waiting).Offset);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_commit_waits_for_serialization_and_aborts_if_that_fails(bool fails)
    {
        await using var producer = Client.CreateProducer(Options with { TransactionalId = Name });
        var transaction = await WriteAsync(producer, "a");
        var call = transaction.EnqueueAsync(Name, "k", "slow", ct: Ct).AsTask();

        var commit = transaction.CommitAsync(Ct);
        if (fails)
        {
            _gates.Fail("slow", new FormatException());
            await Assert.ThrowsAsync<FormatException>(() => call);
            await Assert.ThrowsAsync<RaftLogException>(() => commit);
        }
        else
        {
            _gates.Open("slow");
            await commit;
        }

        Assert.Equal(fails ? "" : "a slow", await ReadSettledAsync());
    }

    [Fact]
    public async Task A_record_that_is_serialized_after_an_abort_stays_out_of_the_next_transaction()
    {
        await using var producer = Client.CreateProducer(Options with { TransactionalId = Name });
        var aborted = await WriteAsync(producer, "a");
        var late = aborted.EnqueueAsync(Name, "k", "slow", ct: Ct).AsTask();
        await aborted.AbortAsync(Ct);

        var next = await WriteAsync(producer, "b");
        _gates.Open("slow");
        await Assert.ThrowsAsync<RaftLogException>(() => late);
        await next.CommitAsync(Ct);

        Assert.Equal("b", await ReadSettledAsync());
    }

    [Fact]
    public void The_synchronous_method_blocks_until_the_value_is_written()
    {
        var writer = new ArrayBufferWriter<byte>();

        ((ISerializer<string>)new YieldingSerializer()).Serialize(
            "v",
            writer,
            new SerializationContext(Name, IsKey: false)
        );

        Assert.Equal("v"u8, writer.WrittenSpan);
    }

    private Task<Delivery> EnqueueAsync(Producer<string, string> producer, string value) =>
        producer.EnqueueAsync(Name, "k", value, First, Ct).AsTask();

    /// <summary>Ignores its token.</summary>
    private sealed class GatedSerializer(Gates gates) : IAsyncRecordSerializer<string>
    {
        public async ValueTask SerializeAsync(
            string value,
            IBufferWriter<byte> writer,
            SerializationContext context,
            CancellationToken ct
        )
        {
            await gates.PassAsync(value).ConfigureAwait(false);
            context.AddHeader(RecordHeaders.Text("schema", value));
            Serdes.String.Serialize(value, writer, context);
        }
    }

    private sealed class YieldingSerializer : IAsyncRecordSerializer<string>
    {
        public async ValueTask SerializeAsync(
            string value,
            IBufferWriter<byte> writer,
            SerializationContext context,
            CancellationToken ct
        )
        {
            await Task.Yield();
            Serdes.String.Serialize(value, writer, context);
        }
    }
}

public class AsyncSerializerTestsOnRaftLog(RaftLogBroker broker)
    : AsyncSerializerTests(broker),
        IClassFixture<RaftLogBroker>;

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class AsyncSerializerTestsOnKafka(KafkaBroker broker) : AsyncSerializerTests(broker);
