using System.Collections.Concurrent;
using RaftLog.Client.Tests.Brokers;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Client.Tests.Sharing;

public abstract class ShareConsumerTests(BrokerUnderTest broker) : IAsyncDisposable
{
    private readonly string _name = BrokerUnderTest.NewTopic();
    private RaftLogClient? _client;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private RaftLogClient Client => _client ??= broker.Connect();

    [Fact]
    public async Task Workers_share_one_partition_and_a_failed_record_returns()
    {
        await PrepareAsync(records: 40);
        ConcurrentBag<long> done = [];
        ConcurrentDictionary<int, bool> workers = [];
        ShareConsumer<string, string>[] consumers = [Consumer(2), Consumer(2), Consumer(2)];

        var running = Task.WhenAll(
            consumers.Select(
                (consumer, i) =>
                    consumer.RunAsync(
                        async (delivery, _) =>
                        {
                            workers[i] = true;
                            await Waiting.UntilAsync(() => workers.Count == consumers.Length);
                            if (delivery is { Record.Offset: 7, DeliveryCount: 1 })
                                throw new InvalidOperationException();
                            done.Add(delivery.Record.Offset);
                        },
                        Ct
                    )
            )
        );
        await FinishedAsync();
        await Client.DisposeAsync();
        await running;

        Assert.Equal(Enumerable.Range(0, 40).Select(static i => (long)i), done.Order());
    }

    [Fact]
    public async Task Only_released_and_unacknowledged_records_reach_the_next_member()
    {
        await PrepareAsync(records: 4);
        await using (var first = Consumer())
        {
            var held = await first.ReadAsync(Ct).Take(4).ToListAsync(Ct);
            Assert.All(
                await Task.WhenAll(held[0].AcceptAsync(), held[1].RejectAsync(), held[2].ReleaseAsync()),
                Assert.True
            );
            await Assert.ThrowsAsync<InvalidOperationException>(held[0].RejectAsync);
        }

        Assert.Equal(
            [2, 3],
            await Consumer().ReadAsync(Ct).Take(2).Select(static d => d.Record.Offset).Order().ToListAsync(Ct)
        );
    }

    [Fact]
    public async Task A_read_committed_group_skips_aborted_records_and_markers()
    {
        await PrepareAsync(records: 0, ("share.isolation.level", "read_committed"));
        var producer = Client.CreateProducer(new ProducerOptions<string, string> { TransactionalId = _name });
        foreach (var value in (string[])["first", "aborted", "last"])
        {
            await using var transaction = await producer.BeginTransactionAsync(Ct);
            await transaction.SendAsync(_name, "k", value, ct: Ct);
            if (value != "aborted")
                await transaction.CommitAsync(Ct);
        }

        Assert.Equal(
            ["first", "last"],
            await Consumer().ReadAsync(Ct).Take(2).Select(static d => d.Record.Value!).ToListAsync(Ct)
        );
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_lock_is_renewed_while_that_of_an_overdue_record_expires()
    {
        await PrepareAsync(records: 2, ("share.record.lock.duration.ms", "6000"));
        var renewed = await Consumer(1).ReadAsync(Ct).FirstAsync(Ct);
        var impatient = Client.CreateShareConsumer<string, string>(
            new()
            {
                GroupId = _name,
                Topics = [_name],
                ProcessingTimeMax = TimeSpan.FromMilliseconds(1),
            }
        );

        var overdue = await impatient.ReadAsync(Ct).Take(2).ToListAsync(Ct);

        Assert.Equal([(1, 1), (1, 2)], overdue.Select(static d => ((int)d.Record.Offset, d.DeliveryCount)));
        Assert.True(overdue[0].LockLost.IsCancellationRequested);
        Assert.False(await overdue[0].AcceptAsync());
        Assert.True(await renewed.AcceptAsync());
    }

    [Fact]
    public async Task An_administrator_resets_describes_and_deletes_a_group()
    {
        await PrepareAsync(records: 5);
        await Client.Admin.AlterShareOffsetsAsync(
            _name,
            new Dictionary<TopicPartition, long> { [new(_name, 0)] = 3 },
            Ct
        );
        await using (var consumer = Consumer())
        {
            Assert.Equal(3, (await consumer.ReadAsync(Ct).FirstAsync(Ct)).Record.Offset);
            Assert.True(
                await Client.Admin.DescribeGroupAsync(_name, Ct)
                    is { IsShareGroup: true, Members: [{ Partitions.Count: 1 }] }
            );
        }

        Assert.Equal(
            ConfigSource.Group,
            (await Client.Admin.DescribeGroupConfigAsync(_name, Ct))["share.auto.offset.reset"].Source
        );
        await Client.Admin.DeleteShareOffsetsAsync(_name, _name, Ct);
        Assert.Empty(await Client.Admin.ListShareOffsetsAsync(_name, Ct));
        await Client.Admin.DeleteGroupAsync(_name, Ct);
    }

    [Fact]
    public async Task The_id_of_a_consumer_group_is_reported_to_the_reader()
    {
        await PrepareAsync(records: 1);
        await Client
            .CreateConsumer<string, string>(new() { GroupId = _name, Topics = [_name] })
            .ReadAsync(Ct)
            .FirstAsync(Ct);

        var failure = await Assert.ThrowsAsync<RaftLogException>(() =>
            Consumer().RunAsync(static (_, _) => default, Ct)
        );

        Assert.Equal(ErrorCode.GroupIdNotFound, failure.ErrorCode);
    }

    [Fact]
    public async Task A_transient_deserializer_failure_costs_no_delivery_attempt()
    {
        await PrepareAsync(records: 1);
        var consumer = Client.CreateShareConsumer<string, string>(
            new()
            {
                GroupId = _name,
                Topics = [_name],
                ValueDeserializer = new UnavailableOnce(),
            }
        );

        Assert.Equal(1, (await consumer.ReadAsync(Ct).FirstAsync(Ct)).DeliveryCount);
    }

    [Fact]
    public async Task A_job_that_reads_one_record_acquires_no_other()
    {
        await PrepareAsync(records: 4);
        for (var offset = 0; offset < 4; offset++)
        {
            await using var consumer = Consumer();
            var delivery = await consumer.ReadAsync(Ct).FirstAsync(Ct);
            Assert.Equal((offset, 1), ((int)delivery.Record.Offset, delivery.DeliveryCount));
            Assert.True(await delivery.AcceptAsync());
        }
    }

    [Fact]
    public async Task Prefetched_records_are_released_when_the_reading_ends()
    {
        await PrepareAsync(records: 4);
        var prefetching = Client.CreateShareConsumer<string, string>(
            new()
            {
                GroupId = _name,
                Topics = [_name],
                Prefetch = 8,
            }
        );
        await prefetching.ReadAsync(Ct).FirstAsync(Ct);

        var others = await Consumer().ReadAsync(Ct).Take(3).ToListAsync(Ct);

        Assert.Equal([1, 2, 3], others.Select(static d => d.Record.Offset).Order());
        Assert.All(others, d => Assert.Equal(broker is KafkaBroker ? 2 : 1, d.DeliveryCount));
    }

    [Fact]
    public async Task A_stopping_consumer_releases_the_records_of_its_last_fetch_while_a_job_runs()
    {
        await PrepareAsync(records: 1);
        using var stop = new CancellationTokenSource();
        var (begun, finish) = (new TaskCompletionSource(), new TaskCompletionSource());
        var running = Consumer()
            .RunAsync(
                async (_, _) =>
                {
                    begun.SetResult();
                    await finish.Task;
                },
                stop.Token
            );
        await begun.Task.WaitAsync(Ct);
        await stop.CancelAsync();

        await Client.CreateProducer<string, string>().SendAsync(_name, "k", "late", ct: Ct);

        Assert.Equal("late", (await Consumer().ReadAsync(Ct).FirstAsync(Ct)).Record.Value);
        finish.SetResult();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [Fact]
    public async Task A_missing_topic_is_logged()
    {
        var logs = new RecordingLogs();
        _client = broker.Connect(o => o.LoggerFactory = logs);

        var running = Consumer().RunAsync(static (_, _) => default, Ct);

        await Waiting.UntilAsync(() =>
            logs.Has($"Warning: Group {_name}: topic {_name} does not exist. It will be consumed once it is created")
        );
        await Client.DisposeAsync();
        await running;
    }

    private sealed class UnavailableOnce : IDeserializer<string>
    {
        private int _calls;

        public string Deserialize(ReadOnlySpan<byte> data, in SerializationContext context) =>
            _calls++ == 0 ? throw new HttpRequestException("The registry is down.") : "value";
    }

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return _client?.DisposeAsync() ?? default;
    }

    private ShareConsumer<string, string> Consumer(int concurrency = 4) =>
        Client.CreateShareConsumer<string, string>(
            new()
            {
                GroupId = _name,
                Topics = [_name],
                MaxConcurrency = concurrency,
            }
        );

    private Task FinishedAsync() =>
        Waiting.UntilAsync(async () =>
            (await Client.Admin.ListShareOffsetsAsync(_name, Ct)).Values.Any(static p => p.Lag == 0)
        );

    private async Task PrepareAsync(int records, params (string, string?)[] configs)
    {
        await Client.Admin.AlterGroupConfigAsync(
            _name,
            configs.Append(("share.auto.offset.reset", "earliest")).ToDictionary(),
            Ct
        );
        await Client.Admin.CreateTopicAsync(new(_name) { Partitions = 1 }, ct: Ct);
        await using var producer = Client.CreateProducer<string, string>();
        for (var i = 0; i < records; i++)
            await producer.EnqueueAsync(_name, "k", $"{i}", ct: Ct);
    }
}

public class ShareConsumerTestsOnRaftLog(RaftLogBroker broker)
    : ShareConsumerTests(broker),
        IClassFixture<RaftLogBroker>;

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class ShareConsumerTestsOnKafka(KafkaBroker broker) : ShareConsumerTests(broker);
