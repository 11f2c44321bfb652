using Microsoft.Extensions.Time.Testing;
using RaftLog.Client.Consuming;
using RaftLog.Client.Tests.Brokers;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Client.Tests.Consuming;

/// <summary>The offsets at which a consumer starts, and those that it commits.</summary>
public class ConsumerOffsetTests(RaftLogBroker broker) : IClassFixture<RaftLogBroker>
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task With_explicit_acks_the_end_of_a_handler_commits_nothing()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(1, [0, 1, 2, 3]);
        await using var consumer = client.CreateConsumer(Options(topic) with { AckMode = AckMode.Explicit });
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Ct);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            consumer.RunAsync(
                async (record, _) =>
                {
                    if (record.Value != 2)
                        consumer.Acknowledge(record);
                    if (record.Value == 3)
                        await end.CancelAsync();
                },
                new() { MaxConcurrency = 1 },
                end.Token
            )
        );
        await consumer.CommitAsync(Ct);

        Assert.Equal(2, await CommittedAsync(client, topic));
    }

    [Fact]
    public async Task Seeking_past_an_undeserializable_record_does_not_acknowledge_earlier_ones()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(1, [0, 1]);
        await client.CreateProducer<string, string>().SendAsync(topic, "k", "no int", ct: Ct);
        await client.CreateProducer<string, int>().SendAsync(topic, "k", 3, ct: Ct);
        await using var consumer = client.CreateConsumer(Options(topic) with { AckMode = AckMode.Explicit });
        var held = new List<ConsumedRecord<string, int>>();
        var failure = await Assert.ThrowsAsync<RecordFormatException>(async () =>
        {
            await foreach (var record in consumer.ReadAsync(Ct))
                held.Add(record);
        });

        await consumer.SeekAsync(topic, Position.AtOffsets(new Dictionary<int, long> { [0] = failure.Offset + 1 }), Ct);
        consumer.Acknowledge(await consumer.ReadAsync(Ct).FirstAsync(Ct));
        consumer.Acknowledge(held[0]);
        await consumer.CommitAsync(Ct);
        Assert.Equal(1, await CommittedAsync(client, topic));

        consumer.Acknowledge(held[1]);
        await consumer.CommitAsync(Ct);
        Assert.Equal(4, await CommittedAsync(client, topic));
    }

    [Fact]
    public async Task A_program_can_commit_the_record_or_batch_in_hand_but_none_that_it_has_not_received()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(1, [0, 1, 2, 3]);
        await using var consumer = client.CreateConsumer(Options(topic) with { AckMode = AckMode.Manual });

        var record = await consumer.ReadAsync(Ct).FirstAsync(Ct);
        await consumer.CommitThroughAsync(record, Ct);
        await consumer.CommitThroughAsync(record with { Offset = 2 }, Ct);
        Assert.Equal(1, await CommittedAsync(client, topic));

        var batch = await consumer.ReadBatchesAsync(Ct).FirstAsync(Ct);
        await consumer.CommitThroughAsync(batch[^1], Ct);
        Assert.Equal(4, await CommittedAsync(client, topic));
    }

    [Fact]
    public async Task A_manually_assigned_consumer_recommits_unchanged_offsets()
    {
        var clock = new FakeTimeProvider();
        await using var admin = broker.Connect();
        var topic = await admin.CreateFilledAsync(1, [0]);
        await using var client = broker.Connect(o =>
        {
            (o.TimeProvider, o.RequestTimeout, o.CallTimeout) = (clock, TimeSpan.FromDays(1), TimeSpan.FromDays(1));
            o.ConnectionIdleMax = Timeout.InfiniteTimeSpan;
        });
        await using var consumer = client.CreateConsumer(Options(topic));
        var first = consumer.ReadAsync(Ct).FirstAsync(Ct).AsTask();
        await clock.AdvanceUntilAsync(ClockSteps.Small * 5, () => first.IsCompleted);
        await consumer.CommitAsync(Ct);

        await admin.Admin.DeleteGroupAsync(topic, Ct);
        await consumer.CommitAsync(Ct);
        Assert.Equal(0, await CommittedAsync(admin, topic));

        var commits = broker.Proxy.Requests[ApiKey.OffsetCommit];
        await clock.AdvanceUntilAsync(TimeSpan.FromMinutes(1), () =>
            broker.Proxy.Requests[ApiKey.OffsetCommit] > commits
        );
    }

    [Fact]
    public async Task A_consumer_that_chose_its_partitions_can_seek_before_its_first_read()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(1, [0, 1, 2]);
        await using var consumer = client.CreateConsumer(Options(topic));

        await consumer.SeekAsync(topic, Position.AtOffsets(new Dictionary<int, long> { [0] = 2 }), Ct);

        Assert.Equal(2, (await consumer.ReadAsync(Ct).FirstAsync(Ct)).Offset);
    }

    [Fact]
    public async Task A_consumer_posts_nothing_to_its_callers_synchronization_context()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(1, [0]);
        await using var consumer = client.CreateConsumer<string, int>(new() { GroupId = topic, Topics = [topic] });
        await using var records = consumer.ReadAsync(Ct).GetAsyncEnumerator(Ct);
        var (original, context) = (SynchronizationContext.Current, new CountingContext());

        SynchronizationContext.SetSynchronizationContext(context);
        var first = records.MoveNextAsync().AsTask();
        SynchronizationContext.SetSynchronizationContext(original);

        Assert.True(await first);
        Assert.Equal(0, context.Posts);
    }

    [Fact]
    public async Task A_partition_is_announced_only_when_its_start_is_known()
    {
        var clock = new FakeTimeProvider();
        await using var admin = broker.Connect();
        var topic = await admin.CreateFilledAsync(1, [0]);
        await using var producer = admin.CreateProducer<string, int>();
        await using var client = broker.Connect(o =>
            (o.TimeProvider, o.RequestTimeout, o.CallTimeout) = (clock, TimeSpan.FromDays(1), TimeSpan.FromDays(1))
        );
        await using var consumer = client.CreateConsumer(
            Options(topic) with
            {
                StartAt = Position.End,
                OnPartitionsAssigned = async (_, ct) => await producer.SendAsync(topic, "k", 1, ct: ct),
            }
        );
        broker.Proxy.Plan(ApiKey.ListOffsets, Fault.HoldResponse);
        var lookups = broker.Proxy.Requests.GetValueOrDefault(ApiKey.ListOffsets);
        var first = consumer.ReadAsync(Ct).FirstAsync(Ct).AsTask();
        await clock.AdvanceUntilAsync(ClockSteps.Small * 5, () =>
            broker.Proxy.Requests.GetValueOrDefault(ApiKey.ListOffsets) > lookups
        );

        await clock.AdvanceUntilAsync(TimeSpan.FromSeconds(2), () => consumer.Flow.Owned.Count > 0);
        var visible = consumer.Partitions;
        broker.Proxy.ReleaseHeldResponses();

        Assert.Empty(visible);
        await clock.AdvanceUntilAsync(ClockSteps.Small * 50, () => first.IsCompleted);
        Assert.Equal(1, (await first).Value);
    }

    [Fact]
    public async Task Handlers_that_never_acknowledge_are_reported_at_the_stall_and_at_the_end()
    {
        var logs = new RecordingLogs();
        await using var client = broker.Connect(o => o.LoggerFactory = logs);
        var topic = await client.CreateFilledAsync(1, []);
        await using var producer = client.CreateProducer<string, int>();
        for (var i = 0; i <= OffsetTracker.UnfinishedMax; i++)
            await producer.EnqueueAsync(topic, "k", i, ct: Ct);
        await producer.FlushAsync(Ct);
        await using var consumer = client.CreateConsumer(Options(topic) with { AckMode = AckMode.Explicit });

        await using (
            new Background(ct =>
                Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
                    consumer.RunAsync(
                        static (_, _) => ValueTask.CompletedTask,
                        new() { Ordering = Ordering.PerPartition },
                        ct
                    )
                )
            )
        )
        {
            await Waiting.UntilAsync(() => Count("is stalled, because offset 0 is not acknowledged") > 0);
        }

        Assert.Equal((1, 1), (Count("is stalled"), Count("ended with no record acknowledged")));

        int Count(string text) => logs.Lines.Count(line => line.Text.Contains(text, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_renewal_keeps_an_offset_that_another_client_has_committed()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(1, [0, 1]);
        await using var consumer = client.CreateConsumer(Options(topic) with { AckMode = AckMode.Manual });
        await consumer.CommitThroughAsync(await consumer.ReadAsync(Ct).FirstAsync(Ct), Ct);
        await client.Admin.AlterGroupOffsetsAsync(
            topic,
            new Dictionary<TopicPartition, long> { [new(topic, 0)] = 2 },
            Ct
        );

        await consumer.CommitAsync(Ct);

        Assert.Equal(2, await CommittedAsync(client, topic));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Any_other_seek_after_an_undeserializable_record_commits_the_new_position(bool toEnd)
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(1, [0]);
        await client.CreateProducer<string, string>().SendAsync(topic, "k", "no int", ct: Ct);
        if (!toEnd)
            await client.CreateProducer<string, int>().SendAsync(topic, "k", 2, ct: Ct);
        await using var consumer = client.CreateConsumer(Options(topic) with { AckMode = AckMode.Explicit });
        await Assert.ThrowsAsync<RecordFormatException>(async () => await consumer.ReadAsync(Ct).ToListAsync(Ct));

        await consumer.SeekAsync(
            topic,
            toEnd ? Position.End : Position.AtOffsets(new Dictionary<int, long> { [0] = 3 }),
            Ct
        );
        await consumer.CommitAsync(Ct);

        Assert.Equal(toEnd ? 2 : 3, await CommittedAsync(client, topic));
    }

    [Fact]
    public async Task Committing_records_replaces_a_committed_offset_beyond_the_log_end()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(1, [0, 1]);
        var beyond = new Dictionary<TopicPartition, long> { [new(topic, 0)] = 50 };
        await client.Admin.AlterGroupOffsetsAsync(topic, beyond, Ct);
        await using var consumer = client.CreateConsumer(Options(topic) with { AckMode = AckMode.Manual });

        var skipped = await consumer.CommitRecordsAsync([await consumer.ReadAsync(Ct).FirstAsync(Ct)], Ct);

        Assert.Empty(skipped);
        Assert.Equal(1, await CommittedAsync(client, topic));
    }

    [Fact]
    public async Task A_seek_to_the_last_commit_undoes_a_later_commit_whose_outcome_is_unknown()
    {
        await using var client = broker.Connect();
        await using var observer = broker.Connect();
        var topic = await client.CreateFilledAsync(1, [0, 1, 2]);
        await using var consumer = client.CreateConsumer(Options(topic) with { AckMode = AckMode.Manual });
        var records = await consumer.ReadAsync(Ct).Take(3).ToListAsync(Ct);
        await consumer.CommitRecordsAsync([records[0]], Ct);
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        broker.Proxy.Plan(ApiKey.OffsetCommit, Fault.HoldResponse);
        var unknown = consumer.CommitRecordsAsync([records[1]], cancellation.Token);
        await Waiting.UntilAsync(async () => await CommittedAsync(observer, topic) == 2);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await unknown);
        broker.Proxy.ReleaseHeldResponses();

        await consumer.SeekAsync(topic, Position.AtOffsets(new Dictionary<int, long> { [0] = 1 }), Ct);
        await consumer.CommitAsync(Ct);

        Assert.Equal(1, await CommittedAsync(observer, topic));
    }

    [Fact]
    public async Task Disposal_completes_a_commit_in_flight_and_fails_the_commits_that_wait_for_it()
    {
        await using var client = broker.Connect();
        await using var observer = broker.Connect();
        var topic = await client.CreateFilledAsync(1, [0, 1, 2]);
        await using var consumer = client.CreateConsumer(Options(topic) with { AckMode = AckMode.Manual });
        var records = await consumer.ReadAsync(Ct).Take(3).ToListAsync(Ct);
        broker.Proxy.Plan(ApiKey.OffsetCommit, Fault.HoldResponse);
        var inFlight = consumer.CommitRecordsAsync([records[0]], Ct);
        await Waiting.UntilAsync(async () => await CommittedAsync(observer, topic) == 1);
        Task[] waiting = [consumer.CommitRecordsAsync([records[1]], Ct), consumer.CommitThroughAsync(records[2], Ct)];

        await consumer.DisposeAsync();
        broker.Proxy.ReleaseHeldResponses();

        Assert.Empty(await inFlight);
        foreach (var commit in waiting)
            await Assert.ThrowsAsync<ObjectDisposedException>(() => commit);
        Assert.Equal(1, await CommittedAsync(observer, topic));
    }

    [Fact]
    public async Task Disposal_fails_a_commit_that_needs_a_retry()
    {
        await using var client = broker.Connect();
        await using var observer = broker.Connect();
        var topic = await client.CreateFilledAsync(1, [0]);
        await using var consumer = client.CreateConsumer(Options(topic) with { AckMode = AckMode.Manual });
        var record = await consumer.ReadAsync(Ct).FirstAsync(Ct);
        broker.Proxy.Plan(ApiKey.OffsetCommit, Fault.HoldResponse);
        var commit = consumer.CommitThroughAsync(record, Ct);
        await Waiting.UntilAsync(async () => await CommittedAsync(observer, topic) == 1);

        await consumer.DisposeAsync();
        broker.Proxy.DisconnectAll();

        var failure = await Assert.ThrowsAsync<ObjectDisposedException>(() => commit);
        Assert.Equal(typeof(Consumer<,>).FullName, failure.ObjectName);
    }

    private static async Task<long> CommittedAsync(RaftLogClient client, string topic) =>
        (await client.Admin.ListGroupOffsetsAsync(topic, Ct)).GetValueOrDefault(new TopicPartition(topic, 0), -1);

    private static ConsumerOptions<string, int> Options(string topic) =>
        new() { GroupId = topic, Partitions = [new(topic, 0)] };

    private sealed class CountingContext : SynchronizationContext
    {
        internal int Posts { get; private set; }

        public override void Post(SendOrPostCallback d, object? state)
        {
            Posts++;
            base.Post(d, state);
        }
    }
}
