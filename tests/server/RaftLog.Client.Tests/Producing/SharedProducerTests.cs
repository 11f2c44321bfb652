using Microsoft.Extensions.Time.Testing;
using RaftLog.Client.Producing;
using RaftLog.Client.Tests.Brokers;
using RaftLog.Protocol;

namespace RaftLog.Client.Tests.Producing;

/// <summary>A producer with many callers, and with topics that other clients change.</summary>
public class SharedProducerTests(RaftLogBroker broker) : IClassFixture<RaftLogBroker>
{
    private static readonly byte[] Small = new byte[10];
    private static readonly byte[] TooLarge = new byte[5000];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Every_flush_reports_a_failure_until_the_retention_has_passed_since_its_first_report()
    {
        var clock = new FakeTimeProvider();
        await using var admin = broker.Connect();
        var topic = await CreateTopicAsync(admin);
        await using var client = broker.Connect(o => o.TimeProvider = clock);
        var retention = TimeSpan.FromSeconds(1);
        await using var producer = client.CreateProducer<string, byte[]>(
            new() { Linger = TimeSpan.Zero, FlushFailureRetention = retention }
        );
        var refused = Task.Run(async () => await await producer.EnqueueAsync(topic, "k", TooLarge, ct: Ct), Ct);
        await clock.AdvanceUntilAsync(ClockSteps.Small, () => refused.IsCompleted);
        clock.Advance(retention);

        Assert.False((await Assert.ThrowsAsync<RaftLogException>(() => producer.FlushAsync(Ct))).IsUnattributed);
        clock.Advance(retention / 2);
        Assert.True((await Assert.ThrowsAsync<RaftLogException>(() => producer.FlushAsync(Ct))).IsUnattributed);
        clock.Advance(retention / 2);
        await producer.FlushAsync(Ct);
    }

    [Fact]
    public async Task A_failure_is_logged_without_a_flush()
    {
        var logs = new RecordingLogs();
        await using var client = broker.Connect(o => o.LoggerFactory = logs);
        var topic = await CreateTopicAsync(client);
        await using var producer = client.CreateProducer<string, byte[]>();

        await producer.CreateFlushScope().EnqueueAsync(topic, "k", TooLarge, ct: Ct);

        await Waiting.UntilAsync(() => logs.Lines.Any(static line => line.Event == 51));
        Assert.Contains(
            topic,
            Assert.Single(logs.Lines, static line => line.Event == 51).Text,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_scope_keeps_its_failure_although_the_shared_producer_has_reported_and_forgotten_it()
    {
        await using var client = broker.Connect();
        var topic = await CreateTopicAsync(client);
        await using var producer = client.CreateProducer<string, byte[]>(
            new() { FlushFailureRetention = TimeSpan.Zero }
        );
        var scope = producer.CreateFlushScope();
        await scope.EnqueueAsync(topic, "k", TooLarge, ct: Ct);

        await Assert.ThrowsAsync<RaftLogException>(() => producer.FlushAsync(Ct));
        await producer.FlushAsync(Ct);

        await Assert.ThrowsAsync<RaftLogException>(() => scope.FlushAsync(Ct));
        await Assert.ThrowsAsync<RaftLogException>(() => scope.FlushAsync(Ct));
    }

    [Fact]
    public async Task A_scope_reports_the_shared_failures_of_its_lifetime()
    {
        await using var client = broker.Connect();
        var topic = await CreateTopicAsync(client);
        await using var producer = client.CreateProducer<string, byte[]>();
        var earlier = producer.CreateFlushScope();
        await producer.EnqueueAsync(topic, "k", TooLarge, ct: Ct);
        await Assert.ThrowsAsync<RaftLogException>(() => producer.FlushAsync(Ct));

        Assert.True((await Assert.ThrowsAsync<RaftLogException>(() => earlier.FlushAsync(Ct))).IsUnattributed);
        await producer.CreateFlushScope().FlushAsync(Ct);
    }

    [Fact]
    public async Task An_attempt_gets_its_failure_however_it_mixes_scopes_and_tokens()
    {
        await using var client = broker.Connect();
        var topic = await CreateTopicAsync(client);
        (bool HasScope, bool HasToken)[] calls = [(false, false), (false, true), (true, false), (true, true)];
        foreach (var (enqueue, flush) in calls.SelectMany(_ => calls, static (first, second) => (first, second)))
        {
            await using var producer = client.CreateProducer<string, byte[]>();
            using var attempt = new HandlerAttempt(Ct);
            var scope = producer.CreateFlushScope();
            await (enqueue.HasScope ? scope : producer).EnqueueAsync(
                topic,
                "k",
                TooLarge,
                ct: enqueue.HasToken ? attempt.Token : Ct
            );

            // Another caller flushes first.
            await Assert.ThrowsAsync<RaftLogException>(() => producer.FlushAsync(Ct));

            await Assert.ThrowsAsync<RaftLogException>(() =>
                (flush.HasScope ? scope : producer).FlushAsync(flush.HasToken ? attempt.Token : Ct)
            );
        }
    }

    [Fact]
    public async Task An_attempt_gets_no_failure_of_another_attempt_or_from_before_it_began()
    {
        await using var client = broker.Connect();
        var topic = await CreateTopicAsync(client);
        await using var producer = client.CreateProducer<string, byte[]>();
        await producer.EnqueueAsync(topic, "k", TooLarge, ct: Ct);
        await Assert.ThrowsAsync<RaftLogException>(() => producer.FlushAsync(Ct));
        using var healthy = new HandlerAttempt(Ct);
        using var failing = new HandlerAttempt(Ct);
        var scope = producer.CreateFlushScope();

        await producer.EnqueueAsync(topic, "k", TooLarge, ct: failing.Token);
        await producer.FlushAsync(healthy.Token);
        await scope.FlushAsync(healthy.Token);

        Assert.False(
            (await Assert.ThrowsAsync<RaftLogException>(() => producer.FlushAsync(failing.Token))).IsUnattributed
        );
    }

    [Fact]
    public async Task Among_concurrent_flushes_only_the_scope_of_the_failed_record_gets_an_exception()
    {
        await using var client = broker.Connect();
        var topic = await CreateTopicAsync(client);
        await using var producer = client.CreateProducer<string, byte[]>();
        broker.Proxy.Plan(ApiKey.Produce, Fault.HoldResponse);

        Task[] callers = [SendAsync(Small), SendAsync(TooLarge), SendAsync(TooLarge), SendAsync(Small)];
        broker.Proxy.ReleaseHeldResponses();
        await Task.WhenAll(callers)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        Assert.Equal([false, true, true, false], callers.Select(static c => c.IsFaulted));
        await producer.FlushAsync(Ct);

        async Task SendAsync(byte[] value)
        {
            await using var scope = producer.CreateFlushScope();
            await scope.EnqueueAsync(topic, "k", value, ct: Ct);
            await scope.FlushAsync(Ct);
        }
    }

    [Fact]
    public async Task A_handlers_flush_reports_what_its_helper_method_enqueued()
    {
        await using var client = broker.Connect();
        var (input, output) = (await client.CreateFilledAsync(1, [0]), await CreateTopicAsync(client));
        await using var producer = client.CreateProducer<string, byte[]>();
        await using var consumer = client.CreateConsumer<string, int>(new() { GroupId = input, Topics = [input] });
        var (enqueued, flushed) = (new TaskCompletionSource(), new TaskCompletionSource());

        var running = consumer.RunAsync(
            async (_, ct) =>
            {
                await EnqueueAsync();
                enqueued.SetResult();
                await flushed.Task;
                await producer.FlushAsync(ct);
                Assert.Fail("The flush succeeded.");
            },
            ct: Ct
        );
        await enqueued.Task;
        await Assert.ThrowsAsync<RaftLogException>(() => producer.FlushAsync(Ct));
        flushed.SetResult();

        await Assert.ThrowsAsync<RaftLogException>(() => running);

        async Task EnqueueAsync() => await producer.EnqueueAsync(output, "k", TooLarge, ct: Ct);
    }

    [Fact]
    public async Task A_send_does_not_overtake_one_that_waits_for_metadata()
    {
        await using var admin = broker.Connect();
        var topic = await CreateTopicAsync(admin);

        // The lookup backs off on a stopped clock, while another request loads the topic's metadata.
        var clock = new FakeTimeProvider();
        await using var paused = broker.Connect(o => o.TimeProvider = clock);
        await using var sender = paused.CreateProducer<string, int>(new() { Linger = TimeSpan.Zero });
        var before = broker.Proxy.Requests[ApiKey.Metadata];
        broker.Proxy.Plan(ApiKey.Metadata, Fault.RespondUnknownTopic);
        var first = sender.SendAsync(topic, "k", 0, ct: Ct).AsTask();
        await Waiting.UntilAsync(() => broker.Proxy.Requests[ApiKey.Metadata] > before);
        await paused.Admin.DescribeTopicAsync(topic, Ct);
        var second = sender.SendAsync(topic, "k", 1, ct: Ct).AsTask();
        await clock.AdvanceUntilAsync(ClockSteps.Small * 5, () => first.IsCompleted && second.IsCompleted);

        Assert.Equal((0, 1), ((await first).Offset, (await second).Offset));
    }

    [Fact]
    public async Task A_missing_topic_holds_up_no_other_and_fails_all_of_its_records_together()
    {
        var clock = new FakeTimeProvider();
        await using var admin = broker.Connect();
        var topic = await CreateTopicAsync(admin);
        await using var client = broker.Connect(o => o.TimeProvider = clock);
        await using var producer = client.CreateProducer<string, int>(new() { Linger = TimeSpan.Zero });
        await client.Admin.DescribeTopicAsync(topic, Ct);
        broker.Proxy.Plan(ApiKey.Metadata, [.. Enumerable.Repeat(Fault.RespondUnknownTopic, 10_000)]);

        Task[] sends = [.. Enumerable.Range(0, 3).Select(i => producer.SendAsync("missing", "k", i, ct: Ct).AsTask())];
        await producer.EnqueueAsync(topic, "k", 0, ct: Ct);
        await clock.AdvanceUntilAsync(TimeSpan.FromMilliseconds(500), () => sends[0].IsCompleted);
        broker.Proxy.ClearFaults(ApiKey.Metadata);

        foreach (var send in sends)
            await Assert.ThrowsAsync<RaftLogException>(() => send);
        var flush = producer.FlushAsync(Ct);
        await clock.AdvanceUntilAsync(ClockSteps.Small * 5, () => flush.IsCompleted);
    }

    [Fact]
    public async Task The_buffers_of_a_burst_are_not_all_kept()
    {
        await using var client = broker.Connect();
        await using var records = new RecordAccumulator(
            client.Core,
            new ProducerOptions<string, byte[]>().Check(),
            client.Core.ProduceConnections
        );
        var burst = Enumerable.Range(0, 200).Select(_ => records.Rent()).ToList();
        var value = new byte[100_000];
        foreach (var record in burst)
            record.Write("orders", "k", Serdes.String, value, isTombstone: false, Serdes.ByteArray);

        burst.ForEach(records.Return);

        Assert.InRange(Enumerable.Range(0, burst.Count).Count(_ => burst.Contains(records.Rent())), 1, 100);
    }

    [Fact]
    public async Task A_partition_that_another_client_has_added_can_be_sent_to_at_once()
    {
        await using var admin = broker.Connect();
        await using var client = broker.Connect();
        var topic = await CreateTopicAsync(admin);
        await using var producer = client.CreateProducer<string, int>();
        await producer.SendAsync(topic, "k", 0, ct: Ct);

        await admin.Admin.CreatePartitionsAsync(topic, 2, Ct);

        Assert.Equal(1, (await producer.SendAsync(topic, "k", 0, new() { Partition = 1 }, Ct)).Partition);
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() =>
            producer.SendAsync(topic, "k", 0, new() { Partition = 2 }, Ct).AsTask()
        );
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_send_to_a_deleted_topic_creates_it_or_fails_long_before_its_delivery_timeout(bool brokerCreates)
    {
        var clock = new FakeTimeProvider();
        await using var admin = broker.Connect();
        var topic = await CreateTopicAsync(admin);
        await using var client = broker.Connect(o => o.TimeProvider = clock);
        await using var producer = client.CreateProducer<string, int>(
            new() { Linger = TimeSpan.Zero, DeliveryTimeout = TimeSpan.FromDays(1) }
        );
        await client.Admin.DescribeTopicAsync(topic, Ct);
        await admin.Admin.DeleteTopicAsync(topic, Ct);
        if (!brokerCreates)
            broker.Proxy.Plan(ApiKey.Metadata, [.. Enumerable.Repeat(Fault.RespondUnknownTopic, 10_000)]);

        var send = producer.SendAsync(topic, "k", 0, ct: Ct).AsTask();
        await clock.AdvanceUntilAsync(TimeSpan.FromMilliseconds(400), () => send.IsCompleted);
        broker.Proxy.ClearFaults(ApiKey.Metadata);

        if (brokerCreates)
            Assert.Equal(0, (await send).Offset);
        else
            Assert.Equal(
                ErrorCode.UnknownTopicOrPartition,
                (await Assert.ThrowsAsync<RaftLogException>(() => send)).ErrorCode
            );
    }

    [Fact]
    public async Task A_send_to_a_partition_that_a_recreated_topic_lacks_fails_long_before_its_delivery_timeout()
    {
        var clock = new FakeTimeProvider();
        await using var admin = broker.Connect();
        var topic = await admin.CreateFilledAsync(3, []);
        await using var client = broker.Connect(o => o.TimeProvider = clock);
        await using var producer = client.CreateProducer<string, int>(
            new()
            {
                Linger = TimeSpan.Zero,
                DeliveryTimeout = TimeSpan.FromDays(1),
                CustomPartitioner = static (_, _, _, partitions) => partitions - 1,
            }
        );
        await client.Admin.DescribeTopicAsync(topic, Ct);
        await admin.Admin.DeleteTopicAsync(topic, Ct);

        var send = producer.SendAsync(topic, "k", 0, ct: Ct).AsTask();
        await clock.AdvanceUntilAsync(TimeSpan.FromMilliseconds(400), () => send.IsCompleted);
        var repeated = producer.SendAsync(topic, "k", 0, ct: Ct).AsTask();
        await clock.AdvanceUntilAsync(TimeSpan.FromMilliseconds(400), () => repeated.IsCompleted);

        var failure = await Assert.ThrowsAsync<RaftLogException>(() => send);
        Assert.Contains("has fewer partitions", failure.Message, StringComparison.Ordinal);
        Assert.Equal(0, (await repeated).Offset);
    }

    [Fact]
    public async Task Records_keep_their_order_in_a_topic_that_another_client_has_recreated()
    {
        await using var admin = broker.Connect();
        var topic = await CreateTopicAsync(admin);
        await using var client = broker.Connect();
        await using var producer = client.CreateProducer<string, byte[]>(new() { BatchBytes = 1 });
        await producer.SendAsync(topic, "k", Small, ct: Ct);
        await admin.Admin.DeleteTopicAsync(topic, Ct);
        await admin.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 1 }, ct: Ct);

        // The batches pile up while the producer reconnects, and then leave together. Only the first one is refused.
        broker.Proxy.DisconnectAll();
        await admin.Admin.DescribeTopicAsync(topic, Ct);
        broker.Proxy.Plan(ApiKey.Produce, Fault.RespondNotLeader);
        var written = await Task.WhenAll(
            Enumerable.Range(0, 3).Select(_ => producer.SendAsync(topic, "k", Small, ct: Ct).AsTask())
        );

        Assert.Equal([0, 1, 2], written.Select(static w => w.Offset));
    }

    [Fact]
    public async Task A_record_above_the_request_limit_fails_alone_without_being_sent()
    {
        await using var client = broker.Connect();
        var topic = await CreateTopicAsync(client);
        await using var producer = client.CreateProducer<string, byte[]>(new() { RequestBytesMax = 1000 });

        var sends = new[] { Small, new byte[2000], Small }
            .Select(value => producer.SendAsync(topic, "k", value, ct: Ct).AsTask())
            .ToArray();

        var failure = await Assert.ThrowsAsync<RaftLogException>(() => sends[1]);
        Assert.Equal((ErrorCode.MessageTooLarge, false), (failure.ErrorCode, failure.IsRetriable));
        Assert.Equal((0, 1), ((await sends[0]).Offset, (await sends[2]).Offset));
    }

    private static async Task<string> CreateTopicAsync(RaftLogClient client)
    {
        var topic = BrokerUnderTest.NewTopic();
        await client.Admin.CreateTopicAsync(
            new NewTopic(topic) { Partitions = 1, Config = { ["max.message.bytes"] = "3000" } },
            ct: Ct
        );
        return topic;
    }
}
