using System.Collections.Concurrent;
using RaftLog.Client.Tests.Brokers;

namespace RaftLog.Client.Tests.Consuming;

/// <summary>RunAsync while a handler is slow.</summary>
public class ConsumerLaneTests(RaftLogBroker broker) : IClassFixture<RaftLogBroker>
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
        const int Records = 16;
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
        await Waiting.UntilAsync(() => consumer.Flow.Owned.Values.Any(static p => p.FetchState.Queued.IsFull));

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
