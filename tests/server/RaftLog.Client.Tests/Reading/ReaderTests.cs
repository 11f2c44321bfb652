using RaftLog.Client.Tests.Brokers;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Client.Tests.Reading;

public abstract class ReaderTests(BrokerUnderTest broker)
{
    private const int Records = 100;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Start_and_end_offsets_inside_a_batch_are_respected()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, partitions: 1);
        await using var reader = client.CreateReader<string, int>(topic);

        var records = await reader.ReadAsync(At(37), At(63), Ct).ToListAsync(Ct);

        Assert.Equal(Enumerable.Range(37, 26), records.Select(static r => r.Value));
        Assert.Equal(Enumerable.Range(37, 26), records.Select(static r => (int)r.Offset));
    }

    [Fact]
    public async Task All_partitions_are_read_to_their_ends_and_empty_topics_end_at_once()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, partitions: 5);
        var empty = BrokerUnderTest.NewTopic();
        await client.Admin.CreateTopicAsync(new NewTopic(empty) { Partitions = 2 }, ct: Ct);
        await using var reader = client.CreateReader<string, int>(topic);
        await using var nothing = client.CreateReader<string, int>(empty);

        var records = await reader.ReadAsync(Position.Earliest, Position.End, Ct).ToListAsync(Ct);

        Assert.Equal(Enumerable.Range(0, Records), records.Select(static r => r.Value).Order());
        Assert.All(records.GroupBy(static r => r.Partition), static p =>
            Assert.Equal(p.Select(static r => r.Value).Order(), p.Select(static r => r.Value))
        );
        Assert.Empty(await nothing.ReadAsync(Position.Earliest, Position.End, Ct).ToListAsync(Ct));
    }

    [Fact]
    public async Task Reading_from_a_timestamp_starts_at_the_first_record_at_or_after_it()
    {
        await using var client = broker.Connect();
        var topic = BrokerUnderTest.NewTopic();
        await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 1 }, ct: Ct);
        await using var producer = client.CreateProducer<string, int>();
        var start = DateTimeOffset.FromUnixTimeMilliseconds(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - 100_000);
        for (var i = 0; i < 10; i++)
            await producer.EnqueueAsync(topic, "k", i, new() { Timestamp = start.AddSeconds(i) }, Ct);
        await producer.FlushAsync(Ct);
        await using var reader = client.CreateReader<string, int>(topic);

        Assert.Equal(
            [7, 8, 9],
            await reader
                .ReadAsync(Position.AtTime(start.AddSeconds(6.5)), Position.End, Ct)
                .Select(static r => r.Value)
                .ToListAsync(Ct)
        );
        Assert.Empty(await reader.ReadAsync(Position.AtTime(start.AddSeconds(60)), Position.End, Ct).ToListAsync(Ct));
    }

    [Fact]
    public async Task A_reader_without_an_end_gets_what_is_written_later()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, partitions: 1);
        await using var producer = client.CreateProducer<string, int>(new() { Linger = TimeSpan.Zero });
        await using var reader = client.CreateReader<string, int>(topic);
        await using var records = reader.ReadAsync(At(Records), ct: Ct).GetAsyncEnumerator(Ct);

        var next = records.MoveNextAsync().AsTask();
        await producer.SendAsync(topic, "k", 7, ct: Ct);

        Assert.True(await next);
        Assert.Equal(7, records.Current.Value);
    }

    [Fact]
    public async Task Faults_on_the_way_neither_lose_nor_repeat_records()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, partitions: 1);
        await using var reader = client.CreateReader<string, int>(topic, new() { PartitionBytesMax = 1 });
        broker.Proxy.Plan(
            ApiKey.Fetch,
            Fault.CutBeforeResponse,
            Fault.None,
            Fault.RespondNotLeader,
            Fault.CutBeforeRequest
        );

        var values = await reader
            .ReadAsync(Position.Earliest, Position.End, Ct)
            .Select(static r => r.Value)
            .ToListAsync(Ct);

        Assert.Equal(Enumerable.Range(0, Records), values);
    }

    [Fact]
    public async Task A_partition_that_gets_its_leader_late_is_read_beside_the_others()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, partitions: 2);
        await using var newcomer = broker.Connect();
        await using var reader = newcomer.CreateReader<string, int>(topic);
        broker.Proxy.Plan(ApiKey.Metadata, Fault.HideLastLeader);

        var from = Position.AtOffsets(new Dictionary<int, long> { [0] = 0, [1] = 0 });
        var records = await reader
            .ReadAsync(from, ct: Ct)
            .Take(Records)
            .ToListAsync(Ct)
            .AsTask()
            .WaitAsync(BrokerCluster.WaitTimeout, Ct);

        Assert.Equal(Enumerable.Range(0, Records), records.Select(static r => r.Value).Order());
    }

    [Fact]
    public async Task An_offset_that_a_partition_does_not_have_is_an_error_that_names_it()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, partitions: 1);
        await using var reader = client.CreateReader<string, int>(topic);

        var failure = await Assert.ThrowsAsync<RaftLogException>(async () =>
            await reader.ReadAsync(At(5000), ct: Ct).FirstAsync(Ct)
        );

        Assert.Equal(ErrorCode.OffsetOutOfRange, failure.ErrorCode);
        Assert.Contains("Offset 5000 of partition 0 is out of range", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_offset_beyond_the_end_is_an_error_also_for_a_reader_that_stops_there()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, partitions: 1);
        await using var reader = client.CreateReader<string, int>(topic);

        var failure = await Assert.ThrowsAsync<RaftLogException>(async () =>
            await reader.ReadAsync(At(Records + 1), Position.End, Ct).ToListAsync(Ct)
        );

        Assert.Equal(ErrorCode.OffsetOutOfRange, failure.ErrorCode);
        Assert.Contains(
            $"Offset {Records + 1} of partition 0 is out of range",
            failure.Message,
            StringComparison.Ordinal
        );
        Assert.Empty(await reader.ReadAsync(At(Records), Position.End, Ct).ToListAsync(Ct));
        Assert.Empty(await reader.ReadAsync(At(Records), At(7), Ct).ToListAsync(Ct));
    }

    [Fact]
    public async Task Partitions_without_a_saved_offset_are_skipped_or_start_at_the_given_position()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, partitions: 4);
        await using var reader = client.CreateReader<string, int>(topic);
        var kept = new Dictionary<int, long> { [1] = 20 };

        var one = await reader.ReadAsync(Position.AtOffsets(kept), Position.End, Ct).ToListAsync(Ct);
        var all = await reader
            .ReadAsync(Position.AtOffsets(kept, others: Position.Earliest), Position.End, Ct)
            .ToListAsync(Ct);

        Assert.Equal([(1, 5)], one.CountBy(static r => r.Partition).Select(static p => (p.Key, p.Value)));
        Assert.Equal(
            [(0, 25), (1, 5), (2, 25), (3, 25)],
            all.CountBy(static r => r.Partition).Select(static p => (p.Key, p.Value)).Order()
        );
    }

    [Fact]
    public async Task A_poison_record_is_reported_after_earlier_records_and_a_new_call_can_skip_it()
    {
        await using var client = broker.Connect();
        var topic = BrokerUnderTest.NewTopic();
        await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 1 }, ct: Ct);
        await using var producer = client.CreateProducer<string, byte[]>();
        foreach (var length in new[] { 4, 4, 3, 4 })
            await producer.EnqueueAsync(topic, "k", new byte[length], ct: Ct);
        await producer.FlushAsync(Ct);
        await using var reader = client.CreateReader<string, int>(topic);
        var offsets = new List<long>();

        var failure = await Assert.ThrowsAsync<RecordFormatException>(async () =>
        {
            await foreach (var record in reader.ReadAsync(Position.Earliest, Position.End, Ct))
                offsets.Add(record.Offset);
        });
        offsets.Add((await reader.ReadAsync(At(failure.Offset + 1), Position.End, Ct).SingleAsync(Ct)).Offset);

        Assert.Equal((new TopicPartition(topic, 0), 2), (failure.Partition, failure.Offset));
        Assert.Equal([0, 1, 3], offsets);
    }

    [Fact]
    public async Task A_truncated_partition_is_an_error_and_is_not_reread()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, partitions: 1);
        await using var reader = client.CreateReader<string, int>(topic);
        await using var records = reader.ReadAsync(Position.Earliest, ct: Ct).GetAsyncEnumerator(Ct);
        for (var i = 0; i < Records; i++)
            Assert.True(await records.MoveNextAsync());

        await client.Admin.DeleteTopicAsync(topic, Ct);
        await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 1 }, ct: Ct);
        await using var producer = client.CreateProducer<string, int>();
        await producer.SendAsync(topic, "k", 0, ct: Ct);

        var failure = await Assert.ThrowsAsync<RaftLogException>(() => records.MoveNextAsync().AsTask());
        Assert.Equal(ErrorCode.OffsetOutOfRange, failure.ErrorCode);
    }

    [Fact]
    public async Task Partitions_take_turns_when_a_response_holds_one_batch()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(3, [0, 1]);
        await using var reader = client.CreateReader<string, int>(topic, new() { FetchBytesMax = 1 });

        var records = await reader.ReadAsync(Position.Earliest, Position.End, Ct).ToListAsync(Ct);

        Assert.Equal([0, 0, 0, 1, 1, 1], records.Select(static r => r.Value));
    }

    [Fact]
    public async Task A_recreated_topic_is_an_error_although_it_has_the_readers_offset()
    {
        await using var admin = broker.Connect();
        await using var client = broker.Connect();
        var topic = await admin.CreateFilledAsync(1, [0, 1]);
        await using var reader = client.CreateReader<string, int>(topic);
        await using var records = reader.ReadAsync(Position.Earliest, ct: Ct).GetAsyncEnumerator(Ct);
        for (var i = 0; i < 2; i++)
            Assert.True(await records.MoveNextAsync());

        await admin.Admin.DeleteTopicAsync(topic, Ct);
        await admin.CreateFilledAsync(1, [10, 11, 12], topic);

        var failure = await Assert.ThrowsAsync<RaftLogException>(() => records.MoveNextAsync().AsTask());
        Assert.Contains("deleted and created again", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cancelled_reader_delivers_no_more_of_the_records_it_has_fetched()
    {
        await using var client = broker.Connect();
        await using var reader = client.CreateReader<string, int>(await FillAsync(client, partitions: 1));
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        await using var records = reader
            .ReadAsync(Position.Earliest, Position.End, end.Token)
            .GetAsyncEnumerator(end.Token);
        Assert.True(await records.MoveNextAsync());

        await end.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => records.MoveNextAsync().AsTask());
    }

    [Fact]
    public async Task A_call_reads_the_partitions_that_another_client_has_added_since_the_last_call()
    {
        await using var admin = broker.Connect();
        await using var client = broker.Connect();
        var topic = await admin.CreateFilledAsync(1, [0]);
        await using var reader = client.CreateReader<string, int>(topic);
        Assert.Single(await reader.ReadAsync(Position.Earliest, Position.End, Ct).ToListAsync(Ct));

        await admin.Admin.CreatePartitionsAsync(topic, 2, Ct);
        await admin.CreateProducer<string, int>().SendAsync(topic, "k", 1, new() { Partition = 1 }, Ct);

        Assert.Equal(2, await reader.ReadAsync(Position.Earliest, Position.End, Ct).CountAsync(Ct));
    }

    [Fact]
    public async Task Resumed_offsets_pass_transaction_markers_so_that_deleting_what_was_read_is_no_error()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(1, []);
        await using var producer = client.CreateProducer<string, int>(new() { TransactionalId = topic });
        await using (var transaction = await producer.BeginTransactionAsync(Ct))
        {
            await transaction.EnqueueAsync(topic, "k", 7, ct: Ct);
            await transaction.CommitAsync(Ct);
        }

        await using var reader = client.CreateReader<string, int>(topic);
        var (next, values) = (new Dictionary<int, long>(), new List<int>());
        await Waiting.UntilAsync(async () =>
        {
            await foreach (var record in reader.ResumeAsync(next, Position.End, Ct))
                values.Add(record.Value);
            return values.Count > 0;
        });
        await client.Admin.DeleteRecordsAsync(topic, Position.End, Ct);

        Assert.Equal((7, 2), (Assert.Single(values), next[0]));
        Assert.Empty(await reader.ResumeAsync(next, Position.End, Ct).ToListAsync(Ct));
    }

    private static Position At(long offset) => Position.AtOffsets(new Dictionary<int, long> { [0] = offset });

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
}

public class ReaderTestsOnRaftLog(RaftLogBroker broker) : ReaderTests(broker), IClassFixture<RaftLogBroker>;

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class ReaderTestsOnKafka(KafkaBroker broker) : ReaderTests(broker);
