using System.Collections.Concurrent;
using Microsoft.Extensions.Time.Testing;
using RaftLog.Client.Tests.Brokers;
using RaftLog.Primitives;

namespace RaftLog.Client.Tests.Consuming;

/// <summary>Batches by count and time.</summary>
public abstract class ConsumerBatchTests(BrokerUnderTest broker)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_batch_spans_partitions_and_is_committed_only_after_it_is_processed()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(2, [0, 1, 2]);
        await using var consumer = client.CreateConsumer(Options(topic, partitions: 2));
        await using var batches = consumer.CollectBatchesAsync(Of(4), Ct).GetAsyncEnumerator(Ct);

        await batches.MoveNextAsync();
        var first = batches.Current;
        Assert.Equal((4, 2), (first.Count, first.DistinctBy(static r => r.Partition).Count()));
        Assert.Equal(0, await CommitAsync(client, consumer, topic));

        await client.CreateProducer<string, int>().SendAsync(topic, "k", 3, new() { Partition = 0 }, Ct);
        await client.CreateProducer<string, int>().SendAsync(topic, "k", 3, new() { Partition = 1 }, Ct);
        await batches.MoveNextAsync();
        Assert.Equal(4, await CommitAsync(client, consumer, topic));
        Assert.All(first.Concat(batches.Current).GroupBy(static r => r.Partition), static p =>
            Assert.Equal([0, 1, 2, 3], p.Select(static r => r.Value))
        );
    }

    [Fact]
    public async Task A_fetched_batch_is_split_and_the_last_part_comes_without_a_wait()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(1, []);
        await using var producer = client.CreateProducer<string, int>(new() { Linger = TimeSpan.FromSeconds(10) });
        for (var i = 0; i < 5; i++)
            await producer.EnqueueAsync(topic, "k", i, ct: Ct);
        await producer.FlushAsync(Ct);
        await using var consumer = client.CreateConsumer(Options(topic));

        var batches = await consumer
            .CollectBatchesAsync(new() { MaxRecords = 2, MaxWait = TimeSpan.Zero }, Ct)
            .Take(3)
            .ToListAsync(Ct);

        Assert.Equal(["0,1", "2,3", "4"], batches.Select(static b => string.Join(',', b.Select(static r => r.Value))));
    }

    [Fact]
    public async Task An_incomplete_batch_comes_after_MaxWait_and_is_not_committed_meanwhile()
    {
        await using var admin = broker.Connect();
        var topic = await admin.CreateFilledAsync(1, [0, 1]);
        await admin.Admin.AlterGroupOffsetsAsync(
            topic,
            new Dictionary<TopicPartition, long> { [new(topic, 0)] = 0 },
            Ct
        );
        var (clock, values) = (new FakeTimeProvider(), new CountingValues());
        await using var client = broker.Connect(o => o.TimeProvider = clock);
        await using var consumer = client.CreateConsumer(Options(topic) with { ValueDeserializer = values });
        var reading = consumer
            .CollectBatchesAsync(new() { MaxWait = TimeSpan.FromSeconds(1) }, Ct)
            .FirstAsync(Ct)
            .AsTask();
        await Waiting.UntilAsync(() => values.Count == 2);

        clock.Advance(TimeSpan.FromMilliseconds(999));
        Assert.Equal(0, await CommitAsync(admin, consumer, topic));
        Assert.False(reading.IsCompleted);
        clock.Advance(TimeSpan.FromMilliseconds(1));

        Assert.Equal([0, 1], (await reading).Select(static r => r.Value));
    }

    [Fact]
    public async Task Cancellation_drops_an_incomplete_batch_and_its_records_are_redelivered()
    {
        await using var client = broker.Connect();
        var (topic, values) = (await client.CreateFilledAsync(1, [0, 1]), new CountingValues());
        await using var consumer = client.CreateConsumer(Options(topic) with { ValueDeserializer = values });
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        var running = consumer.RunBatchesAsync(
            static (_, _) => throw new InvalidOperationException(),
            Of(3),
            end.Token
        );
        await Waiting.UntilAsync(() => values.Count == 2);

        await end.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        Assert.Equal(0, (await consumer.ReadAsync(Ct).FirstAsync(Ct)).Offset);
    }

    [Fact]
    public async Task A_rebalance_does_not_wait_for_an_incomplete_batch_and_takes_its_records_out()
    {
        await using var client = broker.Connect();
        var (topic, values) = (await client.CreateFilledAsync(2, [0]), new CountingValues());
        await using var first = client.CreateConsumer(Member(topic) with { ValueDeserializer = values });
        var reading = first.CollectBatchesAsync(Of(3), Ct).FirstAsync(Ct).AsTask();
        await Waiting.UntilAsync(() => values.Count == 2);

        await using var second = client.CreateConsumer(Member(topic));
        var moved = await second.ReadAsync(Ct).FirstAsync(Ct);
        await client
            .CreateProducer<string, int>()
            .SendAsync(topic, "k", 1, new() { Partition = 1 - moved.Partition }, Ct);

        Assert.Equal(0, moved.Offset);
        Assert.Equal(
            [(1 - moved.Partition, 0), (1 - moved.Partition, 1)],
            (await reading).Select(static r => (r.Partition, r.Value))
        );
    }

    [Fact]
    public async Task Records_of_a_partition_that_is_paused_meanwhile_come_after_Resume()
    {
        await using var client = broker.Connect();
        var (topic, values) = (await client.CreateFilledAsync(2, [0]), new CountingValues());
        await using var consumer = client.CreateConsumer(
            Options(topic, partitions: 2) with
            {
                ValueDeserializer = values,
            }
        );
        await using var batches = consumer.CollectBatchesAsync(Of(3), Ct).GetAsyncEnumerator(Ct);
        var next = batches.MoveNextAsync();
        await Waiting.UntilAsync(() => values.Count == 2);
        var producer = client.CreateProducer<string, int>();

        consumer.Pause([new(topic, 0)]);
        await producer.SendAsync(topic, "k", 1, new() { Partition = 1 }, Ct);
        await next;
        Assert.All(batches.Current, static r => Assert.Equal(1, r.Partition));

        consumer.Resume([new(topic, 0)]);
        for (var i = 1; i <= 2; i++)
            await producer.SendAsync(topic, "k", i, new() { Partition = 0 }, Ct);
        await batches.MoveNextAsync();
        Assert.Equal([0, 1, 2], batches.Current.Select(static r => r.Value));
    }

    [Fact]
    public async Task A_batch_whose_handler_throws_is_redelivered()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(1, [0, 1, 2, 3]);
        await using var consumer = client.CreateConsumer(Options(topic));

        await Assert.ThrowsAsync<TimeoutException>(() =>
            consumer.RunBatchesAsync(
                static (batch, _) => batch[0].Value == 2 ? throw new TimeoutException() : ValueTask.CompletedTask,
                Of(2),
                Ct
            )
        );

        Assert.Equal(2, await CommitAsync(client, consumer, topic));
        Assert.Equal(2, (await consumer.ReadAsync(Ct).FirstAsync(Ct)).Offset);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_revocation_waits_for_the_handler_and_commits_only_a_finished_batch(bool givesUp)
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(2, [0]);
        await using var first = client.CreateConsumer(Member(topic));
        await using var second = client.CreateConsumer(Member(topic));
        var batches = new ConcurrentQueue<IReadOnlyList<ConsumedRecord<string, int>>>();
        await using var running = new Background(ct =>
            Assert.ThrowsAnyAsync<OperationCanceledException>(() => first.RunBatchesAsync(HandleAsync, Of(2), ct))
        );
        await Waiting.UntilAsync(() => !batches.IsEmpty);
        for (var partition = 0; partition < 2; partition++)
            await client.CreateProducer<string, int>().SendAsync(topic, "k", 1, new() { Partition = partition }, Ct);

        Assert.Equal(givesUp ? 0 : 1, (await second.ReadAsync(Ct).FirstAsync(Ct)).Offset);
        if (!givesUp)
            return;
        await Waiting.UntilAsync(() => batches.Count == 2);
        Assert.Equal([0, 1], batches.Last().Select(static r => r.Value));

        async ValueTask HandleAsync(IReadOnlyList<ConsumedRecord<string, int>> batch, CancellationToken ct)
        {
            using var revoked = CancellationTokenSource.CreateLinkedTokenSource([
                ct,
                .. batch.Select(r => first.EndTokenOf(r)),
            ]);
            batches.Enqueue(batch);
            await new TaskCompletionSource()
                .Task.WaitAsync(revoked.Token)
                .ConfigureAwait(
                    ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing
                );
            if (givesUp)
                revoked.Token.ThrowIfCancellationRequested();
        }
    }

    [Fact]
    public async Task With_explicit_acks_only_acknowledged_records_are_committed()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(1, [0, 1, 2, 3]);
        await using var consumer = client.CreateConsumer(Options(topic) with { AckMode = AckMode.Explicit });

        var batches = await consumer.CollectBatchesAsync(Of(2), Ct).Take(2).ToListAsync(Ct);
        consumer.Acknowledge(batches[0][0]);

        Assert.Equal(1, await CommitAsync(client, consumer, topic));
    }

    [Fact]
    public async Task An_undeserializable_record_ends_the_batch_and_then_the_loop()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(1, [0, 1]);
        await client.CreateProducer<string, string>().SendAsync(topic, "k", "no int", ct: Ct);
        await using var consumer = client.CreateConsumer(Options(topic));

        var failure = await Assert.ThrowsAsync<RecordFormatException>(async () =>
            await consumer.CollectBatchesAsync(Of(5), Ct).ToListAsync(Ct)
        );

        Assert.Equal((2, 2), (failure.Offset, await CommitAsync(client, consumer, topic)));
    }

    [Theory]
    [InlineData(0, 1, "MaxRecords")]
    [InlineData(1, -1, "MaxWait")]
    public async Task Bad_limits_are_rejected(int records, int seconds, string option)
    {
        await using var client = broker.Connect();
        await using var consumer = client.CreateConsumer(Options("unused"));
        var options = new BatchOptions { MaxRecords = records, MaxWait = TimeSpan.FromSeconds(seconds) };

        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(option, () =>
            consumer.RunBatchesAsync(static (_, _) => ValueTask.CompletedTask, options, Ct)
        );
    }

    private static BatchOptions Of(int records) => new() { MaxRecords = records, MaxWait = TimeSpan.FromHours(1) };

    private static ConsumerOptions<string, int> Member(string topic) =>
        Options(topic) with
        {
            Partitions = null,
            Topics = [topic],
        };

    private static ConsumerOptions<string, int> Options(string topic, int partitions = 1) =>
        new()
        {
            GroupId = topic,
            Partitions = [.. Enumerable.Range(0, partitions).Select(p => new TopicPartition(topic, p))],
            FetchWaitMax = TimeSpan.FromMilliseconds(20),
        };

    /// <summary>Commits, and returns the sum of the group's offsets.</summary>
    private static async Task<long> CommitAsync(RaftLogClient client, Consumer<string, int> consumer, string group)
    {
        await consumer.CommitAsync(Ct);
        return (await client.Admin.ListGroupOffsetsAsync(group, Ct)).Values.Sum();
    }

    private sealed class CountingValues : IDeserializer<int>
    {
        private int _count;

        internal int Count => Volatile.Read(ref _count);

        public int Deserialize(ReadOnlySpan<byte> data, in SerializationContext context)
        {
            Interlocked.Increment(ref _count);
            return Serdes.Int32.Deserialize(data, context);
        }
    }
}

public class ConsumerBatchTestsOnRaftLog(RaftLogBroker broker)
    : ConsumerBatchTests(broker),
        IClassFixture<RaftLogBroker>;

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class ConsumerBatchTestsOnKafka(KafkaBroker broker) : ConsumerBatchTests(broker);
