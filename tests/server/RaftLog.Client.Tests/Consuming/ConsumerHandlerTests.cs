using System.Collections.Concurrent;
using RaftLog.Client.Tests.Brokers;

namespace RaftLog.Client.Tests.Consuming;

/// <summary>RunAsync while a handler is slow.</summary>
public class ConsumerHandlerTests(RaftLogBroker broker) : IClassFixture<RaftLogBroker>
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Partitions_with_a_backlog_are_processed_side_by_side()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(4, Enumerable.Range(0, 20));
        await using var consumer = client.CreateConsumer(Options(topic));
        var (begun, never) = (0, new TaskCompletionSource());

        await using var running = Run(
            consumer,
            new() { Ordering = Ordering.PerPartition, MaxConcurrency = 4 },
            (_, ct) =>
            {
                Interlocked.Increment(ref begun);
                return never.Task.WaitAsync(ct);
            }
        );

        await Waiting.UntilAsync(() => Volatile.Read(ref begun) == 4);
    }

    [Fact]
    public async Task A_stuck_partition_is_not_fetched_without_limit_and_continues_afterwards()
    {
        const int Records = 24;
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(2, []);
        await using var producer = client.CreateProducer<string, byte[]>();
        for (var i = 0; i < Records; i++)
            await producer.SendAsync(topic, "k", new byte[600_000], new() { Partition = 0 }, Ct);
        await using var consumer = client.CreateConsumer<string, byte[]>(new() { GroupId = topic, Topics = [topic] });
        var (handled, release) = (new int[2], new TaskCompletionSource());
        await using var running = Run(consumer, new() { Ordering = Ordering.PerPartition }, async (record, ct) =>
        {
            if (record.Partition == 0)
                await release.Task.WaitAsync(ct);
            Interlocked.Increment(ref handled[record.Partition]);
        });
        await Waiting.UntilAsync(() => consumer.Flow.Owned.Values.Any(static p => p.FetchState.IsQueueFull));

        await producer.SendAsync(topic, "k", [], new() { Partition = 1 }, Ct);
        await Waiting.UntilAsync(() => Volatile.Read(ref handled[1]) == 1);
        Assert.InRange(consumer.Flow.Owned[new(topic, 0)].FetchState.Cursor.Next, 1, Records - 1);

        release.SetResult();
        await Waiting.UntilAsync(() => Volatile.Read(ref handled[0]) == Records);
    }

    [Fact]
    public async Task Partitions_that_stay_are_processed_while_a_slow_record_delays_a_handover()
    {
        await using var client = broker.Connect();
        var (shared, own) = (await client.CreateFilledAsync(1, [0]), await client.CreateFilledAsync(1, []));
        await using var consumer = client.CreateConsumer(Options(shared) with { Topics = [shared, own] });
        var (begun, release) = (new ConcurrentDictionary<string, bool>(), new TaskCompletionSource());
        await using var running = Run(consumer, new() { Ordering = Ordering.None }, (record, ct) =>
        {
            begun[record.Topic] = true;
            return record.Topic == shared ? release.Task.WaitAsync(ct) : Task.CompletedTask;
        });
        await Waiting.UntilAsync(() => begun.ContainsKey(shared));

        // The newcomer subscribes only to the slow record's topic, so that is the partition to hand over.
        await using var newcomer = client.CreateConsumer(Options(shared));
        var next = newcomer.ReadAsync(Ct).FirstAsync(Ct).AsTask();
        await Waiting.UntilAsync(() => consumer.Flow.Owned[new(shared, 0)].FetchState.IsEnded);
        await using var producer = client.CreateProducer<string, int>();
        await producer.SendAsync(shared, "k", 1, ct: Ct);
        await producer.SendAsync(own, "k", 1, ct: Ct);

        await Waiting.UntilAsync(() => begun.ContainsKey(own));
        Assert.Empty(newcomer.Partitions);
        release.SetResult();
        Assert.Equal(1, (await next).Offset);
    }

    [Fact]
    public async Task Queued_records_of_a_paused_partition_wait_and_keep_their_order()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(2, Enumerable.Range(0, 5));
        await using var consumer = client.CreateConsumer(Options(topic));
        var (handled, release) = (new ConcurrentQueue<ConsumedRecord<string, int>>(), new TaskCompletionSource());
        await using var running = Run(
            consumer,
            new() { Ordering = Ordering.PerPartition, MaxConcurrency = 1 },
            (record, ct) =>
            {
                handled.Enqueue(record);
                return release.Task.WaitAsync(ct);
            }
        );
        await Waiting.UntilAsync(() =>
            !handled.IsEmpty && consumer.Flow.Owned.Values.All(static p => p.FetchState.HasUnfinished)
        );
        var paused = handled.Single().Partition;

        consumer.Pause([new(topic, paused)]);
        release.SetResult();
        await Waiting.UntilAsync(() => handled.Count(r => r.Partition != paused) == 5);
        Assert.Single(handled, r => r.Partition == paused);

        consumer.Resume([new(topic, paused)]);
        await Waiting.UntilAsync(() => handled.Count == 10);
        Assert.Equal(Enumerable.Range(0, 5), handled.Where(r => r.Partition == paused).Select(static r => r.Value));
    }

    [Fact]
    public async Task A_slow_key_delays_only_itself()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(
            client,
            [.. Enumerable.Range(0, 2000).Select(static i => i % 2 == 0 ? "slow" : $"k{i}")]
        );
        await using var consumer = client.CreateConsumer(Options(topic));
        var (handled, never) = (0, new TaskCompletionSource());

        await using var running = Run(consumer, new(), async (record, ct) =>
        {
            if (record.Key == "slow")
                await never.Task.WaitAsync(ct);
            Interlocked.Increment(ref handled);
        });

        await Waiting.UntilAsync(() => Volatile.Read(ref handled) == 1000);
        Assert.Equal(0, consumer.GetPosition(new(topic, 0)));
    }

    [Theory]
    [InlineData(false, 4)]
    [InlineData(true, 1)]
    public async Task Disposal_finishes_the_records_below_the_highest_started_offset_within_the_drain_timeout(
        bool timesOut,
        long committed
    )
    {
        var logs = new RecordingLogs();
        await using var client = broker.Connect(o => o.LoggerFactory = logs);
        var topic = await FillAsync(client, "slow", "slow", "slow", "fast", "slow");
        await using var consumer = client.CreateConsumer(Options(topic));
        var (handled, release) = (new ConcurrentQueue<long>(), new TaskCompletionSource());
        var running = consumer.RunAsync(
            async (record, ct) =>
            {
                if (record.Key == "slow")
                    await release.Task.WaitAsync(ct);
                handled.Enqueue(record.Offset);
            },
            new() { DrainTimeout = timesOut ? TimeSpan.FromMilliseconds(1) : TimeSpan.FromMinutes(1) },
            Ct
        );
        await Waiting.UntilAsync(() => handled.Contains(3));

        var disposing = consumer.DisposeAsync();
        await Waiting.UntilAsync(() => consumer.Flow.Owned[new(topic, 0)].FetchState.IsEnded);
        await Waiting.UntilAsync(() =>
            !timesOut
            || logs.Lines.Any(static line => line.Text.Contains("with 2 records queued", StringComparison.Ordinal))
        );
        release.SetResult();
        await disposing;

        await Assert.ThrowsAsync<ObjectDisposedException>(() => running);
        Assert.Equal(timesOut ? [3, 0] : [3, 0, 1, 2], handled);
        Assert.Equal(committed, (await client.Admin.ListGroupOffsetsAsync(topic, Ct)).Values.Single());
    }

    [Fact]
    public async Task A_seek_to_a_started_record_skips_no_queued_record()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, "slow", "slow", "slow", "again");
        await using var consumer = client.CreateConsumer(Options(topic));
        var (handled, sought) = (new ConcurrentQueue<long>(), new TaskCompletionSource());

        await using var running = Run(consumer, new(), async (record, ct) =>
        {
            if (record.Key == "again" && !sought.Task.IsCompleted)
            {
                await consumer.SeekAsync(topic, Position.AtOffsets(new Dictionary<int, long> { [0] = 3 }), ct);
                sought.SetResult();
            }

            await sought.Task.WaitAsync(ct);
            handled.Enqueue(record.Offset);
        });

        await Waiting.UntilAsync(() => consumer.GetPosition(new(topic, 0)) == 4);
        Assert.Equal([1, 2], handled.Where(static offset => offset is 1 or 2));
    }

    [Fact]
    public async Task A_consumer_whose_assignment_callback_hangs_leaves_its_partitions_to_the_others()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, "a");
        var (called, never) = (new TaskCompletionSource(), new TaskCompletionSource());
        await using var hanging = client.CreateConsumer(
            Options(topic) with
            {
                ProcessingTimeMax = TimeSpan.FromMilliseconds(500),
                OnPartitionsAssigned = (_, ct) =>
                {
                    called.TrySetResult();
                    return new(never.Task.WaitAsync(ct));
                },
            }
        );
        await using var running = Run(hanging, new(), static (_, _) => Task.CompletedTask);
        await called.Task.WaitAsync(Ct);

        await Waiting.UntilAsync(async () => (await client.Admin.DescribeGroupAsync(topic, Ct)).Members.Count == 0);
    }

    [Fact]
    public async Task A_callback_that_times_out_is_logged_because_it_looks_like_a_cancelled_read()
    {
        var logs = new RecordingLogs();
        await using var client = broker.Connect(o => o.LoggerFactory = logs);
        var topic = await FillAsync(client, "a");
        await using var consumer = client.CreateConsumer(
            Options(topic) with
            {
                OnPartitionsAssigned = static (_, _) => throw new TaskCanceledException(),
            }
        );

        await Assert.ThrowsAsync<TaskCanceledException>(() => consumer.ReadAsync(Ct).FirstAsync(Ct).AsTask());

        Assert.Contains(logs.Lines, static line =>
            line.Text.Contains("callback was cancelled", StringComparison.Ordinal)
        );
    }

    private static async Task<string> FillAsync(RaftLogClient client, params string[] keys)
    {
        var topic = await client.CreateFilledAsync(1, []);
        await using var producer = client.CreateProducer<string, int>();
        foreach (var key in keys)
            await producer.EnqueueAsync(topic, key, 0, ct: Ct);
        await producer.FlushAsync(Ct);
        return topic;
    }

    private static Background Run<TValue>(
        Consumer<string, TValue> consumer,
        ProcessingOptions options,
        Func<ConsumedRecord<string, TValue>, CancellationToken, Task> handler
    ) =>
        new(ct =>
            Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
                consumer.RunAsync((record, token) => new ValueTask(handler(record, token)), options, ct)
            )
        );

    private static ConsumerOptions<string, int> Options(string topic) => new() { GroupId = topic, Topics = [topic] };
}
