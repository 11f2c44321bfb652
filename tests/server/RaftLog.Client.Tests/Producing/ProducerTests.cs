using System.Diagnostics;
using System.Reflection;
using System.Text;
using Microsoft.Extensions.Time.Testing;
using RaftLog.Client.Tests.Brokers;
using RaftLog.Protocol;
using RaftLog.Records;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Client.Tests.Producing;

public abstract class ProducerTests(BrokerUnderTest broker)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private int ProduceRequests => broker.Proxy.Requests.GetValueOrDefault(ApiKey.Produce);

    [Theory]
    [InlineData(CompressionCodec.None)]
    [InlineData(CompressionCodec.Gzip)]
    [InlineData(CompressionCodec.Snappy)]
    [InlineData(CompressionCodec.Lz4)]
    [InlineData(CompressionCodec.Zstd)]
    public async Task Records_round_trip_with_headers_timestamps_and_tombstones(CompressionCodec codec)
    {
        await using var client = broker.Connect();
        await using var producer = client.CreateProducer<string?, byte[]?>(
            new()
            {
                Compression = codec,
                KeySerializer = Serdes.String!,
                ValueSerializer = Serdes.ByteArray!,
            }
        );
        var topic = await CreateTopicAsync(client);
        var time = DateTimeOffset.FromUnixTimeMilliseconds(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - 60_000);
        RecordHeader[] headers = [new("a", [1, 2]), new("a", null), new("é", [])];
        var value = Encoding.UTF8.GetBytes(new string('x', 5000));

        var sent = await producer.SendAsync(topic, "key", value, new() { Timestamp = time, Headers = headers }, Ct);
        await producer.SendAsync(topic, null, [], ct: Ct);
        await producer.SendTombstoneAsync(topic, "key", ct: Ct);

        Assert.Equal(new RecordMetadata(topic, 0, 0), sent);
        var records = await ReadAllAsync(client, topic);
        Assert.Equal(["key", null, "key"], records.Select(static r => r.Key));
        Assert.Equal([value, [], null], records.Select(static r => r.Value));
        Assert.Equal([false, false, true], records.Select(static r => r.IsTombstone));
        Assert.Equal(time, records[0].Timestamp);
        Assert.Equal(
            headers.Select(static h => (h.Key, h.Value)),
            records[0].Headers.Select(static h => (h.Key, h.Value))
        );
    }

    [Fact]
    public async Task A_disconnect_before_the_response_causes_no_loss_or_duplicates()
    {
        await using var client = broker.Connect();
        var topic = await CreateTopicAsync(client);
        broker.Proxy.Plan(
            ApiKey.Produce,
            Fault.None,
            Fault.CutBeforeResponse,
            Fault.CutBeforeRequest,
            Fault.None,
            Fault.CutBeforeResponse
        );

        await SendNumbersAsync(client, topic, 2000);
    }

    [Fact]
    public async Task Not_leader_errors_do_not_reorder_records()
    {
        await using var client = broker.Connect();
        var topic = await CreateTopicAsync(client);
        broker.Proxy.Plan(
            ApiKey.Produce,
            Fault.RespondNotLeader,
            Fault.None,
            Fault.RespondNotLeader,
            Fault.None,
            Fault.RespondNotLeader,
            Fault.RespondNotLeader
        );

        await SendNumbersAsync(client, topic, 2000);
    }

    [Fact]
    public async Task A_produce_request_that_times_out_is_retried_without_duplicates()
    {
        await using var client = broker.Connect(static o => o.RequestTimeout = TimeSpan.FromMilliseconds(300));
        var topic = await CreateTopicAsync(client);
        broker.Proxy.Plan(ApiKey.Produce, Fault.None, Fault.HoldResponse, Fault.None);

        await SendNumbersAsync(client, topic, 1000);

        broker.Proxy.ReleaseHeldResponses();
    }

    [Fact]
    public async Task Batches_with_an_unknown_outcome_are_retried_with_the_same_sequence_numbers()
    {
        await using var client = broker.Connect();
        var topic = await CreateTopicAsync(client);
        broker.Proxy.Plan(
            ApiKey.Produce,
            Fault.RespondTimedOut,
            Fault.None,
            Fault.RespondTimedOut,
            Fault.RespondTimedOut
        );

        // A retry with new sequence numbers would write duplicates.
        await SendNumbersAsync(client, topic, 1000);
    }

    [Fact]
    public async Task One_record_that_is_too_large_fails_alone()
    {
        await using var client = broker.Connect();
        var topic = await CreateTopicAsync(client, new() { ["max.message.bytes"] = "3000" });
        await using var producer = client.CreateProducer<string, byte[]>(
            new() { Linger = TimeSpan.FromSeconds(1), FlushFailureRetention = TimeSpan.Zero }
        );

        var deliveries = new List<Delivery>();
        for (var i = 0; i < 100; i++)
            deliveries.Add(await producer.EnqueueAsync(topic, "k", new byte[i == 40 ? 5000 : 100], ct: Ct));
        var flush = await Assert.ThrowsAsync<RaftLogException>(() => producer.FlushAsync(Ct));

        Assert.Equal(ErrorCode.MessageTooLarge, flush.ErrorCode);
        Assert.Equal(
            ErrorCode.MessageTooLarge,
            (await Assert.ThrowsAsync<RaftLogException>(() => deliveries[40].AsTask(Ct))).ErrorCode
        );
        deliveries.RemoveAt(40);
        for (var i = 0; i < deliveries.Count; i++)
            Assert.Equal(i, (await deliveries[i]).Offset);
        await producer.FlushAsync(Ct);
    }

    [Fact]
    public async Task A_flush_counts_the_records_that_failed()
    {
        await using var client = broker.Connect();
        var topic = await CreateTopicAsync(client, new() { ["max.message.bytes"] = "3000" });
        await using var producer = client.CreateProducer<string, byte[]>();
        for (var i = 0; i < 10; i++)
            await producer.EnqueueAsync(topic, "k", new byte[i % 3 == 1 ? 5000 : 100], ct: Ct);

        var flush = await Assert.ThrowsAsync<RaftLogException>(() => producer.FlushAsync(Ct));

        Assert.Equal(ErrorCode.MessageTooLarge, flush.ErrorCode);
        Assert.EndsWith(
            "That is the first of 3 records that were not delivered. To identify them, await the Delivery of each.",
            flush.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Enqueueing_beyond_the_memory_limit_waits_for_responses()
    {
        await using var client = broker.Connect(static o => o.MemoryBytesMax = 10_000);
        var topic = await CreateTopicAsync(client);
        await using var producer = client.CreateProducer<string, byte[]>(new() { BatchBytes = 1000 });
        broker.Proxy.Plan(ApiKey.Produce, Fault.HoldResponse);

        for (var i = 0; i < 9; i++)
            await producer.EnqueueAsync(topic, "k", new byte[1000], ct: Ct);
        var tenth = producer.EnqueueAsync(topic, "k", new byte[1000], ct: Ct).AsTask();
        using var impatient = new CancellationTokenSource();
        var eleventh = producer.EnqueueAsync(topic, "k", new byte[1000], ct: impatient.Token).AsTask();
        await impatient.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => eleventh);
        Assert.False(tenth.IsCompleted);
        broker.Proxy.ReleaseHeldResponses();
        Assert.Equal(9, (await await tenth).Offset);
        await producer.FlushAsync(Ct);
        Assert.Equal(0, client.Core.Memory.HeldBytes);
    }

    [Fact]
    public async Task A_record_that_cannot_be_delivered_fails_in_time_and_says_what_to_do()
    {
        var (clock, limit) = (new FakeTimeProvider(), TimeSpan.FromSeconds(10));
        await using var other = broker.Connect();
        var topic = await CreateTopicAsync(other);
        await using var client = broker.Connect(o =>
            (o.TimeProvider, o.RequestTimeout) = (clock, TimeSpan.FromDays(1))
        );
        await using var producer = client.CreateProducer<string, string>(
            new() { Linger = TimeSpan.Zero, DeliveryTimeout = limit }
        );
        var before = ProduceRequests;
        broker.Proxy.Plan(ApiKey.Produce, [.. Enumerable.Repeat(Fault.RespondNotLeader, 200)]);

        var rejected = producer.SendAsync(topic, "k", "v", ct: Ct).AsTask();
        await clock.AdvanceUntilAsync(ClockSteps.Small, () => ProduceRequests >= before + 2);
        // Also wait until no attempt is in flight.
        await clock.AdvanceUntilAsync(limit, () => rejected.IsCompleted && client.Core.Memory.HeldBytes == 0);
        broker.Proxy.ClearFaults(ApiKey.Produce);
        var next = producer.SendAsync(topic, "k", "v", ct: Ct).AsTask();
        await clock.AdvanceUntilAsync(ClockSteps.Small, () => next.IsCompleted);
        var failure = await Assert.ThrowsAsync<RaftLogException>(() => rejected);

        Assert.Equal(ErrorCode.NotLeaderOrFollower, failure.ErrorCode);
        Assert.True(failure.IsRetriable);
        Assert.StartsWith(
            $"Sending to {topic}-0 failed at {broker.Proxy.Address} after ",
            failure.Message,
            StringComparison.Ordinal
        );
        Assert.EndsWith("check that a majority of its replicas are online.", failure.Message, StringComparison.Ordinal);
        Assert.Equal(0, (await next).Offset);
    }

    [Fact]
    public async Task A_record_that_times_out_at_a_slow_leader_does_not_blame_an_election()
    {
        var (clock, limit) = (new FakeTimeProvider(), TimeSpan.FromSeconds(10));
        await using var other = broker.Connect();
        var topic = await CreateTopicAsync(other);
        await using var client = broker.Connect(o =>
            (o.TimeProvider, o.RequestTimeout) = (clock, TimeSpan.FromDays(1))
        );
        await using var producer = client.CreateProducer<string, string>(
            new() { Linger = TimeSpan.Zero, DeliveryTimeout = limit }
        );
        // An acknowledgement clears earlier errors, such as those of getting a producer id.
        var first = producer.SendAsync(topic, "k", "v", ct: Ct).AsTask();
        await clock.AdvanceUntilAsync(ClockSteps.Small, () => first.IsCompleted);
        await first;
        var before = ProduceRequests;
        broker.Proxy.Plan(ApiKey.Produce, Fault.HoldResponse);

        var send = producer.SendAsync(topic, "k", "v", ct: Ct).AsTask();
        await clock.AdvanceUntilAsync(ClockSteps.Small, () => ProduceRequests > before);
        await clock.AdvanceUntilAsync(limit, () => send.IsCompleted);
        broker.Proxy.ReleaseHeldResponses();

        var failure = await Assert.ThrowsAsync<RaftLogException>(() => send);
        Assert.Equal(ErrorCode.RequestTimedOut, failure.ErrorCode);
        Assert.Contains("may still have been written", failure.Message, StringComparison.Ordinal);
        Assert.Contains("quotas", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_missing_topic_fails_long_before_the_call_timeout()
    {
        await using var client = broker.Connect(static o => o.CallTimeout = TimeSpan.FromHours(1));
        await using var producer = client.CreateProducer<string, string>();
        broker.Proxy.Plan(ApiKey.Metadata, [.. Enumerable.Repeat(Fault.RespondUnknownTopic, 10_000)]);

        var failure = await Assert.ThrowsAsync<RaftLogException>(() =>
            producer
                .SendAsync(BrokerUnderTest.NewTopic(), "k", "v", ct: Ct)
                .AsTask()
                .WaitAsync(BrokerCluster.WaitTimeout, Ct)
        );
        broker.Proxy.ClearFaults(ApiKey.Metadata);

        Assert.Equal(ErrorCode.UnknownTopicOrPartition, failure.ErrorCode);
    }

    [Fact]
    public async Task The_first_record_of_a_topic_times_out_on_schedule_when_no_broker_responds()
    {
        await using var client = broker.Connect(static o => o.CallTimeout = TimeSpan.FromHours(1));
        await using var producer = client.CreateProducer<string, string>(
            new() { DeliveryTimeout = TimeSpan.FromMilliseconds(300) }
        );
        broker.Proxy.Plan(ApiKey.Metadata, [.. Enumerable.Repeat(Fault.CutBeforeRequest, 10_000)]);

        var failure = await Assert.ThrowsAsync<RaftLogException>(() =>
            producer
                .SendAsync(BrokerUnderTest.NewTopic(), "k", "v", ct: Ct)
                .AsTask()
                .WaitAsync(BrokerCluster.WaitTimeout, Ct)
        );
        broker.Proxy.ClearFaults(ApiKey.Metadata);

        // The error is that of the last attempt. On a busy machine, the first attempt may still be in progress at the
        // deadline.
        Assert.True(failure.ErrorCode is ErrorCode.NetworkException or ErrorCode.RequestTimedOut, failure.Message);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Flush_and_dispose_wait_for_records_that_wait_for_metadata_or_memory(bool disposes)
    {
        await using var other = broker.Connect();
        var topic = await CreateTopicAsync(other);
        await using var client = broker.Connect(static o => o.MemoryBytesMax = 3000);
        await using var producer = client.CreateProducer<string, byte[]>();
        broker.Proxy.Plan(ApiKey.Metadata, Fault.HoldResponse);
        var calls = new List<Task<Delivery>>();
        for (var i = 0; i < 10; i++)
            calls.Add(producer.EnqueueAsync(topic, "k", new byte[1000], ct: Ct).AsTask());

        var ending = disposes ? producer.DisposeAsync().AsTask() : producer.FlushAsync(Ct);
        Assert.False(ending.IsCompleted);
        broker.Proxy.ReleaseHeldResponses();
        await ending;

        Assert.Equal(calls.Count, (await ReadAllAsync(other, topic)).Count);
    }

    [Fact]
    public async Task Dispose_flushes_enqueued_records_and_rejects_new_ones()
    {
        await using var client = broker.Connect();
        var topic = await CreateTopicAsync(client);
        var producer = client.CreateProducer<string, string>(new() { Linger = TimeSpan.FromMinutes(1) });

        var delivery = await producer.EnqueueAsync(topic, "k", "v", ct: Ct);
        await Task.WhenAll(producer.DisposeAsync().AsTask(), producer.DisposeAsync().AsTask());

        Assert.True(delivery.IsCompleted);
        await Assert.ThrowsAsync<ObjectDisposedException>(() =>
            producer.EnqueueAsync(topic, "k", "v", ct: Ct).AsTask()
        );
    }

    [Fact]
    public async Task Dispose_fails_records_that_an_unresponsive_broker_has_not_acknowledged_in_time()
    {
        await using var client = broker.Connect();
        var topic = await CreateTopicAsync(client);
        var producer = client.CreateProducer<string, byte[]>(
            new()
            {
                BatchBytes = 1000,
                DeliveryTimeout = TimeSpan.FromHours(1),
                DisposeTimeout = TimeSpan.FromMilliseconds(100),
            }
        );
        broker.Proxy.Plan(ApiKey.Produce, Fault.HoldResponse);
        var deliveries = new List<Delivery>();

        // One batch in flight, several queued, and one open.
        for (var i = 0; i < 10; i++)
            deliveries.Add(await producer.EnqueueAsync(topic, "k", new byte[400], ct: Ct));
        await producer.DisposeAsync();

        foreach (var delivery in deliveries)
            await Assert.ThrowsAsync<RaftLogException>(() => delivery.AsTask(Ct));
        broker.Proxy.ReleaseHeldResponses();
        await BrokerCluster.EventuallyAsync(() => client.Core.Memory.HeldBytes == 0);
    }

    [Fact]
    public async Task Memory_is_released_when_a_response_arrives_after_the_producer_is_disposed()
    {
        var (clock, limit) = (new FakeTimeProvider(), TimeSpan.FromSeconds(10));
        await using var other = broker.Connect();
        var topic = await CreateTopicAsync(other);
        await using var client = broker.Connect(o =>
            (o.TimeProvider, o.RequestTimeout) = (clock, TimeSpan.FromDays(1))
        );
        var producer = client.CreateProducer<string, string>(new() { Linger = TimeSpan.Zero, DeliveryTimeout = limit });
        var before = ProduceRequests;
        broker.Proxy.Plan(ApiKey.Produce, Fault.HoldResponse);

        await producer.EnqueueAsync(topic, "k", "v", ct: Ct);
        await clock.AdvanceUntilAsync(ClockSteps.Small, () => ProduceRequests > before);

        var disposal = producer.DisposeAsync().AsTask();
        await clock.AdvanceUntilAsync(limit, () => disposal.IsCompleted);
        await disposal;
        Assert.NotEqual(0, client.Core.Memory.HeldBytes);
        broker.Proxy.ReleaseHeldResponses();

        await BrokerCluster.EventuallyAsync(() => client.Core.Memory.HeldBytes == 0);
    }

    [Fact]
    public async Task An_enqueued_record_allocates_nothing_of_its_own()
    {
        const int Records = 5_000;
        await using var client = broker.Connect();
        var topic = await CreateTopicAsync(client);
        await using var producer = client.CreateProducer<string, byte[]>();
        var value = new byte[100];

        var bytes = Allocations.Of(() =>
        {
            for (var i = 0; i < Records; i++)
                Assert.True(IsIn(producer.EnqueueAsync(topic, "key", value)));
        });

        // Each 64 KiB batch allocates a few objects.
        Assert.InRange(bytes / Records, 0, 8);
        await producer.FlushAsync(Ct);
    }

    /// <summary>Includes the request, which the caller's thread writes when the producer is otherwise idle.</summary>
    [Fact]
    public async Task A_record_that_is_sent_alone_allocates_next_to_nothing_on_its_callers_thread()
    {
        const int Records = 100;
        Assert.SkipWhen(
            typeof(RaftLogClient).Assembly.GetCustomAttribute<DebuggableAttribute>()
                is { IsJITOptimizerDisabled: true },
            "code that is not optimised allocates 64 bytes here; dotnet test -c Release runs this"
        );
        await using var client = broker.Connect();
        var topic = await CreateTopicAsync(client);
        await using var producer = client.CreateProducer<string, byte[]>(new() { Linger = TimeSpan.Zero });
        var value = new byte[1000];

        var bytes = Allocations.Of(() =>
        {
            for (var i = 0; i < Records; i++)
                WaitFor(producer.SendAsync(topic, "key", value, ct: Ct));
        });

        Assert.InRange(bytes / Records, 0, 8);
    }

    [Fact]
    public async Task A_program_may_block_on_a_record_that_it_sends()
    {
        await using var client = broker.Connect();
        var topic = await CreateTopicAsync(client);
        await using var producer = client.CreateProducer<string, int>(new() { Linger = TimeSpan.Zero });

        // Without a synchronization context, the continuation runs on the thread that read the response.
        await Task.Run(
            async () =>
            {
                for (var i = 0; i < 10; i += 2)
                {
                    Assert.Equal(i, (await producer.SendAsync(topic, "k", i, ct: Ct)).Offset);
                    Assert.Equal(i + 1, Block(producer.SendAsync(topic, "k", i + 1, ct: Ct)).Offset);
                }
            },
            Ct
        );
    }

    [Fact]
    public async Task A_blocking_send_continuation_does_not_block_other_callers()
    {
        await using var client = broker.Connect();
        var topic = await CreateTopicAsync(client);
        await using var producer = client.CreateProducer<string, int>(new() { Linger = TimeSpan.Zero });
        await Task.Run(
            async () =>
            {
                for (var i = 0; i < 20; i += 2)
                {
                    await producer.SendAsync(topic, "k", i, ct: Ct);
                    var others = new Thread(() => Block(producer.SendAsync(topic, "k", i + 1, ct: Ct)));
                    others.Start();
                    others.Join();
                }
            },
            Ct
        );

        Assert.Equal(20, (await producer.SendAsync(topic, "k", 20, ct: Ct)).Offset);
    }

    [Fact]
    public async Task Cancelling_the_wait_for_a_record_does_not_disturb_the_next()
    {
        await using var client = broker.Connect();
        var topic = await CreateTopicAsync(client);
        await using var producer = client.CreateProducer<string, int>(new() { Linger = TimeSpan.Zero });
        await producer.SendAsync(topic, "k", 0, ct: Ct);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        broker.Proxy.Plan(ApiKey.Produce, Fault.HoldResponse);
        var abandoned = producer.SendAsync(topic, "k", 1, ct: end.Token).AsTask();

        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => abandoned);
        var next = producer.SendAsync(topic, "k", 2, ct: Ct).AsTask();
        broker.Proxy.ReleaseHeldResponses();

        Assert.Equal(2, (await next).Offset);
    }

    /// <summary>Waits without an allocation.</summary>
    private static void WaitFor(ValueTask<RecordMetadata> sending)
    {
        while (!sending.IsCompleted)
            Thread.Yield();
        Block(sending);
    }

#pragma warning disable CA2012 // The test checks that an application can block on an incomplete send.
    private static RecordMetadata Block(ValueTask<RecordMetadata> sending) => sending.GetAwaiter().GetResult();
#pragma warning restore CA2012

    /// <summary>True if the enqueue completed synchronously.</summary>
    private static bool IsIn(ValueTask<Delivery> adding) => adding.IsCompletedSuccessfully;

    /// <summary>
    /// Enqueues numbers and checks that each is written once, in order, at the offset its delivery reports.
    /// </summary>
    private static async Task SendNumbersAsync(RaftLogClient client, string topic, int count)
    {
        await using var producer = client.CreateProducer<string, int>(new() { BatchBytes = 1000 });
        var deliveries = new List<Delivery>();
        for (var i = 0; i < count; i++)
            deliveries.Add(await producer.EnqueueAsync(topic, "k", i, ct: Ct));
        await producer.FlushAsync(Ct);

        for (var i = 0; i < count; i++)
            Assert.Equal(i, (await deliveries[i]).Offset);
        await using var reader = client.CreateReader<string, int>(topic);
        var values = await reader
            .ReadAsync(Position.Earliest, Position.End, Ct)
            .Select(static r => r.Value)
            .ToListAsync(Ct);
        Assert.Equal(Enumerable.Range(0, count), values);
    }

    private static async Task<List<ConsumedRecord<string, byte[]>>> ReadAllAsync(RaftLogClient client, string topic)
    {
        await using var reader = client.CreateReader<string, byte[]>(topic);
        return await reader.ReadAsync(Position.Earliest, Position.End, Ct).ToListAsync(Ct);
    }

    private static async Task<string> CreateTopicAsync(RaftLogClient client, Dictionary<string, string>? config = null)
    {
        var topic = BrokerUnderTest.NewTopic();
        await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 1, Config = config ?? [] }, ct: Ct);
        return topic;
    }
}

public class ProducerTestsOnRaftLog(RaftLogBroker broker) : ProducerTests(broker), IClassFixture<RaftLogBroker>;

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class ProducerTestsOnKafka(KafkaBroker broker) : ProducerTests(broker);
