using RaftLog.Client.Tests.Brokers;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Client.Tests.Consuming;

/// <summary>Position, lag, and commits of given records and offsets.</summary>
public abstract class ConsumerPositionTests(BrokerUnderTest broker)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Position_and_lag_follow_delivery_seeks_and_writes_to_a_paused_partition()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(1, [0, 1, 2]);
        var partition = new TopicPartition(topic, 0);
        await using var consumer = client.CreateConsumer(Options(topic));
        Assert.Null(consumer.GetPosition(partition));
        Assert.Empty(await consumer.GetLagAsync(Ct));
        await using var records = consumer.ReadAsync(Ct).GetAsyncEnumerator(Ct);

        await records.MoveNextAsync();
        Assert.Equal(1, consumer.GetPosition(partition));
        consumer.Pause([partition]);
        await client.CreateProducer<string, int>().SendAsync(topic, "k", 3, ct: Ct);
        Assert.Equal(3, (await consumer.GetLagAsync(Ct))[partition].Lag);

        await consumer.SeekPartitionAsync(partition, Position.End, Ct);
        Assert.Equal(new PartitionLag(4, 4), (await consumer.GetLagAsync(Ct))[partition]);
    }

    [Fact]
    public async Task A_manually_assigned_partition_can_be_paused_before_the_first_read()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(2, [0, 1]);
        TopicPartition[] both = [new(topic, 0), new(topic, 1)];
        await using var consumer = client.CreateConsumer(Options(topic) with { Partitions = both });

        consumer.Pause(both);
        consumer.Resume([both[1]]);

        Assert.Equal([1, 1], await consumer.ReadAsync(Ct).Take(2).Select(static r => r.Partition).ToListAsync(Ct));
    }

    [Fact]
    public async Task A_seek_accepts_an_offset_in_a_partition_that_another_client_has_added()
    {
        await using var client = broker.Connect();
        await using var other = broker.Connect();
        var topic = await client.CreateFilledAsync(1, []);
        await other.Admin.CreatePartitionsAsync(topic, 2, Ct);
        await using var producer = other.CreateProducer<string, int>();
        await producer.SendAsync(topic, "k", 0, new() { Partition = 1 }, Ct);
        await producer.SendAsync(topic, "k", 1, new() { Partition = 1 }, Ct);
        await using var consumer = client.CreateConsumer(Options(topic) with { Partitions = [new(topic, 1)] });

        await consumer.SeekAsync(topic, Position.AtOffsets(new Dictionary<int, long> { [1] = 1 }), Ct);

        Assert.Equal(1, (await consumer.ReadAsync(Ct).FirstAsync(Ct)).Value);
    }

    [Fact]
    public async Task An_empty_partition_list_does_not_replace_the_subscription()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(1, [7]);
        await using var consumer = client.CreateConsumer(Options(topic) with { Topics = [topic], Partitions = [] });

        Assert.Equal(7, (await consumer.ReadAsync(Ct).FirstAsync(Ct)).Value);
    }

    [Fact]
    public async Task With_explicit_acks_the_position_is_the_first_unacknowledged_record()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(1, [0, 1, 2]);
        await using var consumer = client.CreateConsumer(Options(topic) with { AckMode = AckMode.Explicit });
        var read = await consumer.ReadAsync(Ct).Take(3).ToListAsync(Ct);

        consumer.Acknowledge(read[0]);
        consumer.Acknowledge(read[2]);

        Assert.Equal(1, consumer.GetPosition(new(topic, 0)));
    }

    [Theory]
    [InlineData(AckMode.OnNext, Isolation.ReadCommitted, 2)]
    [InlineData(AckMode.Transactional, Isolation.ReadCommitted, 2)]
    [InlineData(AckMode.OnNext, Isolation.ReadUncommitted, 3)]
    public async Task Markers_and_open_transactions_leave_no_lag(AckMode mode, Isolation isolation, long end)
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(1, []);
        await using var producer = client.CreateProducer<string, int>(new() { TransactionalId = topic });
        await using (var aborted = await producer.BeginTransactionAsync(Ct))
            await aborted.SendAsync(topic, "k", 0, ct: Ct);
        await using var open = await producer.BeginTransactionAsync(Ct);
        await open.SendAsync(topic, "k", 1, ct: Ct);
        await using var consumer = client.CreateConsumer(Options(topic) with { AckMode = mode, Isolation = isolation });
        await using var reading = new Background(ct =>
            Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
                await consumer.ReadBatchesAsync(ct).CountAsync(ct)
            )
        );

        await Waiting.UntilAsync(() => consumer.GetPosition(new(topic, 0)) == end);

        Assert.Equal(new PartitionLag(end, end), (await consumer.GetLagAsync(Ct))[new(topic, 0)]);
    }

    [Fact]
    public async Task A_given_record_is_committed_exactly_and_never_backwards()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(1, [0, 1, 2, 3, 4]);
        await using var consumer = client.CreateConsumer(Options(topic) with { AckMode = AckMode.Manual });
        var read = await consumer.ReadAsync(Ct).Take(5).ToListAsync(Ct);

        Assert.Empty(await consumer.CommitRecordsAsync([read[1], read[0]], Ct));
        Assert.Equal(2, await CommittedAsync());
        Assert.Empty(await consumer.CommitRecordsAsync([read[0]], Ct));
        Assert.Equal(2, await CommittedAsync());
        Assert.Empty(await consumer.CommitRecordsAsync([read[4]], Ct));
        await consumer.CommitAsync(Ct);
        Assert.Equal(5, await CommittedAsync());

        async Task<long> CommittedAsync() => (await client.Admin.ListGroupOffsetsAsync(topic, Ct))[new(topic, 0)];
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_handler_commits_its_own_record(bool isThrough)
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(1, [0, 1, 2]);
        await using var consumer = client.CreateConsumer(Options(topic) with { AckMode = AckMode.Manual });

        await using var running = new Background(ct =>
            Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
                consumer.RunAsync(
                    async (record, token) =>
                        await (
                            isThrough
                                ? consumer.CommitThroughAsync(record, token)
                                : consumer.CommitRecordsAsync([record], token)
                        ),
                    new() { Ordering = Ordering.None },
                    ct
                )
            )
        );

        await Waiting.UntilAsync(async () =>
            (await client.Admin.ListGroupOffsetsAsync(topic, Ct)).GetValueOrDefault(new(topic, 0)) == 3
        );
    }

    [Theory]
    [InlineData(AckMode.Explicit)]
    [InlineData(AckMode.Manual)]
    public async Task A_record_of_a_deleted_topic_commits_nothing_in_its_successor(AckMode mode)
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(1, [0]);
        await using var consumer = client.CreateConsumer(Options(topic) with { AckMode = mode });
        await using var records = consumer.ReadAsync(Ct).GetAsyncEnumerator(Ct);
        await records.MoveNextAsync();
        var old = records.Current;
        await client.Admin.DeleteTopicAsync(topic, Ct);
        await client.CreateFilledAsync(1, [10], topic);
        await records.MoveNextAsync();
        Assert.Equal(10, records.Current.Value);

        if (mode == AckMode.Explicit)
            consumer.Acknowledge(old);
        else
            Assert.Single(await consumer.CommitRecordsAsync([old], Ct));
        await consumer.CommitAsync(Ct);

        Assert.Equal(0, (await client.Admin.ListGroupOffsetsAsync(topic, Ct)).GetValueOrDefault(new(topic, 0)));
    }

    [Fact]
    public async Task Lag_leaves_out_a_partition_that_is_revoked_during_the_lookup()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(1, [0]);
        var consumer = client.CreateConsumer(Options(topic) with { AckMode = AckMode.Manual });
        await consumer.ReadAsync(Ct).FirstAsync(Ct);
        broker.Proxy.Plan(ApiKey.ListOffsets, [.. Enumerable.Repeat(Fault.CutBeforeRequest, 10_000)]);
        try
        {
            var lag = consumer.GetLagAsync(Ct);
            await consumer.DisposeAsync();

            Assert.Empty(await lag);
        }
        finally
        {
            broker.Proxy.ClearFaults(ApiKey.ListOffsets);
        }
    }

    [Fact]
    public async Task Offsets_that_are_not_owned_or_not_delivered_are_reported_and_not_committed()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(2, [0, 1, 2]);
        await using var consumer = client.CreateConsumer(Options(topic) with { AckMode = AckMode.Manual });
        await consumer.ReadAsync(Ct).FirstAsync(Ct);

        var skipped = await consumer.CommitOffsetsAsync(
            new Dictionary<TopicPartition, long> { [new(topic, 0)] = 2, [new(topic, 1)] = 1 },
            Ct
        );

        Assert.Equal([0, 1], skipped.Select(static p => p.Partition));
        Assert.Empty(await client.Admin.ListGroupOffsetsAsync(topic, Ct));
    }

    [Fact]
    public async Task Committing_given_offsets_needs_manual_mode_and_valid_offsets()
    {
        await using var client = broker.Connect();
        await using var automatic = client.CreateConsumer(Options("unused"));
        await using var manual = client.CreateConsumer(Options("unused") with { AckMode = AckMode.Manual });

        await Assert.ThrowsAsync<InvalidOperationException>(() => automatic.CommitRecordsAsync([], Ct));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() =>
            manual.CommitOffsetsAsync(new Dictionary<TopicPartition, long> { [new("unused", 0)] = -1 }, Ct)
        );
    }

    private static ConsumerOptions<string, int> Options(string topic) =>
        new()
        {
            GroupId = topic,
            Partitions = [new(topic, 0)],
            FetchWaitMax = TimeSpan.FromMilliseconds(20),
        };
}

public class ConsumerPositionTestsOnRaftLog(RaftLogBroker broker)
    : ConsumerPositionTests(broker),
        IClassFixture<RaftLogBroker>;

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class ConsumerPositionTestsOnKafka(KafkaBroker broker) : ConsumerPositionTests(broker);
