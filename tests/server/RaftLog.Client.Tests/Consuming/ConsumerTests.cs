using System.Collections.Concurrent;
using RaftLog.Client.Consuming;
using RaftLog.Client.Tests.Brokers;
using RaftLog.Primitives;

namespace RaftLog.Client.Tests.Consuming;

public abstract class ConsumerTests(BrokerUnderTest broker, bool isClassic)
{
    private const int Records = 100;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_record_is_committed_only_once_the_next_record_is_requested()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, partitions: 1);
        await using (var first = client.CreateConsumer(Options(topic)))
        {
            var read = await first.ReadAsync(Ct).Take(38).ToListAsync(Ct);
            Assert.Equal(Enumerable.Range(0, 38), read.Select(static r => r.Value));
        }

        await using var second = client.CreateConsumer(Options(topic));
        var rest = await second.ReadAsync(Ct).Take(Records - 37).ToListAsync(Ct);

        // The 38th record is redelivered: the program never requested the next one, so processing may have failed. The
        // earlier records of its batch are not redelivered.
        Assert.Equal(Enumerable.Range(37, Records - 37), rest.Select(static r => r.Value));
    }

    [Fact]
    public async Task A_record_whose_handler_throws_is_redelivered()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, partitions: 1);
        await using var consumer = client.CreateConsumer(Options(topic));
        var seen = new List<int>();

        await Assert.ThrowsAsync<FormatException>(async () =>
        {
            await foreach (var record in consumer.ReadAsync(Ct))
            {
                seen.Add(record.Value);
                if (record.Value == 10)
                    throw new FormatException();
            }
        });
        seen.AddRange(await consumer.ReadAsync(Ct).Take(5).Select(static r => r.Value).ToListAsync(Ct));

        Assert.Equal([.. Enumerable.Range(0, 11), 10, 11, 12, 13, 14], seen);
    }

    [Fact]
    public async Task Members_share_the_partitions_and_none_is_read_by_two()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, partitions: 4);
        var (group, options) = (new GroupHistory(), await WithLongSessionAsync(client, topic));
        await using var first = client.CreateConsumer(group.Follow(options));
        await using var second = client.CreateConsumer(group.Follow(options));
        await using var reading = new Background(ct => group.ReadAsync(first, ct), ct => group.ReadAsync(second, ct));

        await group.UntilAsync(() => first.Partitions.Count == 2 && second.Partitions.Count == 2, Ct);
        await using var producer = client.CreateProducer<string, int>();
        for (var i = 0; i < Records; i++)
            await producer.EnqueueAsync(topic, "k", Records + i, new() { Partition = i % 4 }, Ct);
        await group.UntilAsync(() => group.Values.Count == 2 * Records, Ct);

        Assert.Empty(group.Overlaps);
        Assert.Equal(2 * Records, group.Deliveries);
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task The_partitions_of_a_crashed_member_move_to_the_other_members()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, partitions: 4);
        var group = new GroupHistory();
        await using var survivor = client.CreateConsumer(group.Follow(Options(topic)));
        var victim = client.CreateConsumer(group.Follow(Options(topic)));
        await using var reading = new Background(
            ct => group.ReadAsync(survivor, ct),
            ct => group.ReadAsync(victim, ct)
        );
        await group.UntilAsync(() => survivor.Partitions.Count == 2 && victim.Partitions.Count == 2, Ct);

        await victim.AbandonAsync();
        await using var producer = client.CreateProducer<string, int>();
        for (var i = 0; i < Records; i++)
            await producer.EnqueueAsync(topic, "k", Records + i, new() { Partition = i % 4 }, Ct);

        await group.UntilAsync(() => group.Values.Count == 2 * Records, Ct);
        Assert.Equal(4, survivor.Partitions.Count);
    }

    [Fact]
    public async Task A_partition_is_released_after_its_revocation_callback_and_offset_commit()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, partitions: 2);
        var revoked = new List<TopicPartition>();
        var options = Options(topic);
        options.OnPartitionsRevoked = (change, _) =>
        {
            revoked.AddRange(change.Partitions);
            return ValueTask.CompletedTask;
        };
        await using var first = client.CreateConsumer(options);
        await using var records = first.ReadAsync(Ct).GetAsyncEnumerator(Ct);
        for (var i = 0; i < Records; i++)
            Assert.True(await records.MoveNextAsync());
        var waiting = records.MoveNextAsync().AsTask();

        await using var second = client.CreateConsumer(Options(topic));
        await using var others = second.ReadAsync(Ct).GetAsyncEnumerator(Ct);
        var next = others.MoveNextAsync().AsTask();
        while (second.Partitions.Count == 0)
            await Task.Yield();
        await using var producer = client.CreateProducer<string, int>();
        await producer.SendAsync(topic, "k", 1000, new() { Partition = second.Partitions.Single().Partition }, Ct);

        Assert.True(await next);
        Assert.Equal(1000, others.Current.Value);
        Assert.Contains(second.Partitions.Single(), revoked);
        Assert.False(waiting.IsCompleted);
        await first.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => waiting);
        Assert.Equal(2, revoked.Distinct().Count());
    }

    [Fact]
    public async Task Batches_are_acknowledged_as_a_whole()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, partitions: 2);
        await using (var consumer = client.CreateConsumer(Options(topic)))
        {
            var read = 0;
            await foreach (var batch in consumer.ReadBatchesAsync(Ct))
            {
                Assert.All(batch, r => Assert.Equal((batch.Topic, batch.Partition), (r.Topic, r.Partition)));
                Assert.Equal(
                    batch.Select(static r => r.Offset),
                    Enumerable.Range((int)batch[0].Offset, batch.Count).Select(static o => (long)o)
                );
                read += batch.Count;
                if (read == Records)
                    break;
            }
        }

        await using var next = client.CreateConsumer(Options(topic));
        var again = await next.ReadBatchesAsync(Ct).FirstAsync(Ct);
        Assert.Equal(Records / 2 - 1, again[^1].Offset);
    }

    [Fact]
    public async Task After_out_of_order_acks_redelivery_starts_at_the_first_unacknowledged_record()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, partitions: 1);
        var options = Options(topic);
        options.AckMode = AckMode.Explicit;
        await using (var consumer = client.CreateConsumer(options))
        {
            var records = await consumer.ReadAsync(Ct).Take(20).ToListAsync(Ct);
            foreach (var record in records.Where(static r => r.Value != 7).Reverse())
                consumer.Acknowledge(record);
        }

        await using var next = client.CreateConsumer(Options(topic));
        Assert.Equal(7, (await next.ReadAsync(Ct).FirstAsync(Ct)).Value);
    }

    [Fact]
    public async Task Manual_mode_commits_nothing_automatically()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, partitions: 1);
        var options = Options(topic);
        options.AckMode = AckMode.Manual;
        await using (var consumer = client.CreateConsumer(options))
        {
            await foreach (var record in consumer.ReadAsync(Ct))
            {
                if (record.Value == 5)
                    await consumer.CommitAsync(Ct);
                if (record.Value == 50)
                    break;
            }
        }

        await using var next = client.CreateConsumer(Options(topic));
        Assert.Equal(5, (await next.ReadAsync(Ct).FirstAsync(Ct)).Value);
    }

    [Fact]
    public async Task Seeking_in_the_loop_decides_what_comes_next()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, partitions: 1);
        await using var consumer = client.CreateConsumer(Options(topic));
        var seen = new List<int>();

        await foreach (var record in consumer.ReadAsync(Ct))
        {
            seen.Add(record.Value);
            if (seen.Count == 3)
                await consumer.SeekAsync(topic, Position.AtOffsets(new Dictionary<int, long> { [0] = 63 }), Ct);
            if (seen.Count == 5)
                await consumer.SeekAsync(topic, Position.Earliest, Ct);
            if (seen.Count == 7)
                break;
        }

        Assert.Equal([0, 1, 2, 63, 64, 0, 1], seen);
    }

    [Fact]
    public async Task A_paused_partition_waits_and_loses_nothing()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, partitions: 2);
        await using var consumer = client.CreateConsumer(Options(topic));
        var seen = new List<int>();
        TopicPartition[] paused = [];

        await foreach (var record in consumer.ReadAsync(Ct))
        {
            seen.Add(record.Value);
            if (seen.Count == 5)
            {
                paused = [new TopicPartition(topic, record.Partition)];
                consumer.Pause(paused);
            }

            if (seen.Count == 5 + (Records / 2))
                consumer.Resume(paused);
            if (seen.Count == Records)
                break;
        }

        Assert.Single(seen.Skip(5).Take(Records / 2).Select(static v => v % 2).Distinct());
        Assert.Equal(Enumerable.Range(0, Records), seen.Order());
    }

    [Fact]
    public async Task Manually_assigned_partitions_are_read_independently_of_the_group()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, partitions: 4);
        var options = new ConsumerOptions<string, int> { GroupId = topic, Partitions = [new TopicPartition(topic, 2)] };
        await using (var consumer = client.CreateConsumer(options))
        {
            Assert.Equal([2, 6, 10], await consumer.ReadAsync(Ct).Take(3).Select(static r => r.Value).ToListAsync(Ct));
        }

        await using var another = broker.Connect();
        await using var next = another.CreateConsumer(options);
        Assert.Equal(10, (await next.ReadAsync(Ct).FirstAsync(Ct)).Value);
    }

    [Fact]
    public async Task A_restarted_static_member_regains_its_partitions_without_a_rebalance()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, partitions: 2);
        var group = new GroupHistory();
        var options = group.Follow(Options(topic));
        options.InstanceId = "a";
        await using var other = client.CreateConsumer(options with { InstanceId = "b" });
        var first = client.CreateConsumer(options);
        await using var reading = new Background(ct => group.ReadAsync(other, ct), ct => group.ReadAsync(first, ct));
        await group.UntilAsync(
            () => other.Partitions.Count == 1 && first.Partitions.Count == 1 && group.Owned == 2,
            Ct
        );
        var partitions = first.Partitions;

        await first.DisposeAsync();
        var changes = group.Changes;
        await using var again = client.CreateConsumer(options);
        await using var more = new Background(ct => group.ReadAsync(again, ct));
        await group.UntilAsync(() => again.Partitions.Count == 1 && group.Owned == 2, Ct);

        Assert.Equal(partitions, again.Partitions);
        Assert.Equal(changes + 1, group.Changes);
    }

    [Fact]
    public async Task A_consumer_may_wait_for_its_topic()
    {
        await using var client = broker.Connect();
        var topic = BrokerUnderTest.NewTopic();
        await using var consumer = client.CreateConsumer(Options(topic));
        var first = consumer.ReadAsync(Ct).FirstAsync(Ct).AsTask();

        await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 1 }, ct: Ct);
        await using var producer = client.CreateProducer<string, int>();
        await producer.SendAsync(topic, "k", 7, ct: Ct);

        Assert.Equal(7, (await first).Value);
    }

    [Fact]
    public async Task A_poison_record_is_reported_after_earlier_records_and_can_be_skipped()
    {
        await using var client = broker.Connect();
        var topic = BrokerUnderTest.NewTopic();
        await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 1 }, ct: Ct);
        await using var producer = client.CreateProducer<string, string>();
        foreach (var value in new[] { "one", "two", "3", "four" })
            await producer.EnqueueAsync(topic, "k", value, ct: Ct);
        await producer.FlushAsync(Ct);
        await using var consumer = client.CreateConsumer(Options(topic) with { ValueDeserializer = new WordLength() });
        var lengths = new List<int>();

        var failure = await Assert.ThrowsAsync<RecordFormatException>(async () =>
        {
            await foreach (var record in consumer.ReadAsync(Ct))
                lengths.Add(record.Value);
        });
        await consumer.SeekAsync(topic, Position.AtOffsets(new Dictionary<int, long> { [0] = failure.Offset + 1 }), Ct);
        lengths.Add((await consumer.ReadAsync(Ct).FirstAsync(Ct)).Value);

        Assert.Equal((new TopicPartition(topic, 0), 2), (failure.Partition, failure.Offset));
        Assert.Equal([3, 3, 4], lengths);
    }

    [Fact]
    public async Task Concurrent_reads_of_one_consumer_are_rejected()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, partitions: 1);
        await using var consumer = client.CreateConsumer(Options(topic));
        await using var records = consumer.ReadAsync(Ct).GetAsyncEnumerator(Ct);
        Assert.True(await records.MoveNextAsync());

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(async () =>
            await consumer.ReadAsync(Ct).FirstAsync(Ct)
        );

        Assert.Contains("create another consumer", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task No_record_is_lost_while_members_come_and_go()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, partitions: 6);
        await using var producer = client.CreateProducer<string, int>();
        var (group, options) = (new GroupHistory(), await WithLongSessionAsync(client, topic));
        var members = new Queue<(Consumer<string, int> Consumer, Background Reading)>();
        var sent = Records;

        for (var round = 0; round < 6; round++)
        {
            var newcomer = client.CreateConsumer(group.Follow(options));
            members.Enqueue((newcomer, new Background(ct => group.ReadAsync(newcomer, ct))));
            for (var i = 0; i < Records; i++)
                await producer.EnqueueAsync(topic, "k", sent++, new() { Partition = i % 6 }, Ct);
            await group.UntilAsync(() => newcomer.Partitions.Count > 0, Ct);
            if (members.Count < 3)
                continue;
            var (oldest, reading) = members.Dequeue();
            if (round % 2 == 0)
                await oldest.DisposeAsync();
            await reading.DisposeAsync();
            await oldest.DisposeAsync();
        }

        await group.UntilAsync(() => group.Values.Count == sent, Ct);
        Assert.Empty(group.Overlaps);
        foreach (var (_, reading) in members)
            await reading.DisposeAsync();
    }

    [Fact]
    public async Task Records_are_processed_concurrently_and_in_order_per_key()
    {
        await using var client = broker.Connect();
        var topic = BrokerUnderTest.NewTopic();
        await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 3 }, ct: Ct);
        await using var producer = client.CreateProducer<string, int>();
        for (var i = 0; i < 1000; i++)
            await producer.EnqueueAsync(topic, $"k{i % 20}", i, ct: Ct);
        await producer.FlushAsync(Ct);
        await using var consumer = client.CreateConsumer(Options(topic));
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        var seen = new ConcurrentDictionary<string, ConcurrentQueue<int>>();
        var (busy, busiest, done) = (0, 0, 0);
        var together = new TaskCompletionSource();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            consumer.RunAsync(
                async (record, _) =>
                {
                    var now = Interlocked.Increment(ref busy);
                    if (now > 1)
                        together.TrySetResult();
                    await together.Task;
                    lock (seen)
                        busiest = Math.Max(busiest, now);
                    seen.GetOrAdd(record.Key!, static _ => new()).Enqueue(record.Value); // all have keys
                    Interlocked.Decrement(ref busy);
                    if (Interlocked.Increment(ref done) == 1000)
                        await end.CancelAsync();
                },
                new() { MaxConcurrency = 8 },
                end.Token
            )
        );

        Assert.InRange(busiest, 2, 8);
        Assert.Equal(20, seen.Count);
        Assert.All(seen.Values, static values => Assert.Equal(values.Order(), values));
    }

    [Fact]
    public async Task Only_what_comes_before_the_first_unfinished_record_is_committed()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, partitions: 1);
        await using (var consumer = client.CreateConsumer(Options(topic)))
        {
            var done = 0;
            var others = new TaskCompletionSource();
            await Assert.ThrowsAsync<FormatException>(() =>
                consumer.RunAsync(
                    async (record, _) =>
                    {
                        if (record.Value == 30)
                        {
                            await others.Task;
                            throw new FormatException();
                        }

                        if (record.Value < 30 && Interlocked.Increment(ref done) == 30)
                            others.SetResult();
                    },
                    new() { Ordering = Ordering.None },
                    Ct
                )
            );
        }

        await using var next = client.CreateConsumer(Options(topic));
        Assert.Equal(30, (await next.ReadAsync(Ct).FirstAsync(Ct)).Value);
    }

    [Fact]
    public async Task Reading_does_not_run_ahead_of_an_unfinished_record_without_limit()
    {
        const int Sent = OffsetTracker.UnfinishedMax + 5000;
        const int Ahead = OffsetTracker.UnfinishedMax - 1; // without the stuck record
        await using var client = broker.Connect();
        var topic = BrokerUnderTest.NewTopic();
        await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 2 }, ct: Ct);
        await using var producer = client.CreateProducer<string, int>();
        for (var i = 0; i < Sent; i++)
            await producer.EnqueueAsync(topic, "k", i, new() { Partition = 0 }, Ct);
        await producer.FlushAsync(Ct);
        await using var consumer = client.CreateConsumer(Options(topic));
        var (done, ahead, others, all) = (
            0,
            new TaskCompletionSource(),
            new TaskCompletionSource(),
            new TaskCompletionSource()
        );
        var stuck = new TaskCompletionSource();
        await using var running = new Background(async ct =>
        {
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
                consumer.RunAsync(
                    async (record, token) =>
                    {
                        if (record.Partition == 1)
                        {
                            others.SetResult();
                            return;
                        }

                        if (record.Value == 0)
                            await stuck.Task.WaitAsync(token);
                        var now = Interlocked.Increment(ref done);
                        if (now == Ahead)
                            ahead.SetResult();
                        if (now == Sent)
                            all.SetResult();
                    },
                    new() { Ordering = Ordering.None },
                    ct
                )
            );
        });

        await ahead.Task.WaitAsync(Ct);
        await producer.SendAsync(topic, "k", 0, new() { Partition = 1 }, Ct);
        await others.Task.WaitAsync(Ct);
        Assert.Equal(Ahead, Volatile.Read(ref done));
        stuck.SetResult();
        await all.Task.WaitAsync(Ct);
    }

    private ConsumerOptions<string, int> Options(string topic) =>
        new()
        {
            GroupId = topic,
            Topics = [topic],
            AlterGroup = g => g with { IsClassic = isClassic, SessionTimeout = TimeSpan.FromSeconds(5) },
        };

    /// <summary>For tests that forbid two owners of a partition, which an expired session can cause.</summary>
    private async Task<ConsumerOptions<string, int>> WithLongSessionAsync(RaftLogClient client, string topic)
    {
        var changes = new Dictionary<string, string?> { ["consumer.session.timeout.ms"] = "60000" };
        await client.Admin.AlterGroupConfigAsync(topic, changes, Ct);
        return Options(topic) with
        {
            AlterGroup = g => g with { IsClassic = isClassic, SessionTimeout = TimeSpan.FromMinutes(1) },
        };
    }

    /// <summary>A topic with the numbers up to <see cref="Records"/>, in batches of about 25.</summary>
    private static async Task<string> FillAsync(RaftLogClient client, int partitions)
    {
        var topic = BrokerUnderTest.NewTopic();
        await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = partitions }, ct: Ct);
        await using var producer = client.CreateProducer<string, int>(new() { BatchBytes = 400 });
        for (var i = 0; i < Records; i++)
            await producer.EnqueueAsync(topic, "k", i, new() { Partition = i % partitions }, Ct);
        await producer.FlushAsync(Ct);
        return topic;
    }

    private sealed class WordLength : IDeserializer<int>
    {
        public int Deserialize(ReadOnlySpan<byte> data, in SerializationContext context) =>
            char.IsAsciiLetter((char)data[0]) ? data.Length : throw new FormatException("That is no word.");
    }
}

public class ConsumerTestsOnRaftLog(RaftLogBroker broker)
    : ConsumerTests(broker, isClassic: false),
        IClassFixture<RaftLogBroker>;

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class ConsumerTestsOnKafka(KafkaBroker broker) : ConsumerTests(broker, isClassic: false);

public class ClassicConsumerTestsOnRaftLog(RaftLogBroker broker)
    : ConsumerTests(broker, isClassic: true),
        IClassFixture<RaftLogBroker>;

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class ClassicConsumerTestsOnKafka(KafkaBroker broker) : ConsumerTests(broker, isClassic: true);
