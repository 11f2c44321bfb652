using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.Logging;
using RaftLog.Client.Connections;
using RaftLog.Client.Tests.Brokers;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Client.Tests.Consuming;

/// <summary>Records that cannot be read, callbacks that throw, and handlers that hang.</summary>
public abstract class ConsumerFailureTests(BrokerUnderTest broker)
{
    private readonly TaskCompletionSource _looking = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_batch_ends_before_a_record_that_cannot_be_read()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, 1, "one", "three", "4");
        await using var consumer = client.CreateConsumer(Options(topic));
        var lengths = new List<int>();

        var failure = await Assert.ThrowsAsync<RecordFormatException>(async () =>
        {
            await foreach (var batch in consumer.ReadBatchesAsync(Ct))
                lengths.AddRange(batch.Select(static r => r.Value));
        });

        Assert.Equal(2, failure.Offset);
        Assert.Equal([3, 5], lengths);
    }

    [Fact]
    public async Task A_poison_record_is_not_reported_while_earlier_ones_were_dropped_from_the_lanes()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, 1, "one", "three", "4");
        var words = new WordLength();
        await using var consumer = client.CreateConsumer(Options(topic) with { ValueDeserializer = words });
        var lengths = new ConcurrentQueue<int>();

        await Assert.ThrowsAsync<RecordFormatException>(() =>
            consumer.RunAsync(
                async (record, ct) =>
                {
                    await words.Refused.Task;
                    lengths.Enqueue(record.Value);

                    // A seek drops the queued records as a revocation does.
                    if (lengths.Count == 1)
                        await consumer.SeekAsync(topic, Position.Earliest, ct);
                },
                new() { MaxConcurrency = 1 },
                Ct
            )
        );

        Assert.Equal([3, 3, 5], lengths);
    }

    [Fact]
    public async Task Handlers_get_all_records_before_one_that_cannot_be_read()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, 1, "one", "three", "eleven", "4");
        var words = new WordLength();
        await using var consumer = client.CreateConsumer(Options(topic) with { ValueDeserializer = words });
        var lengths = new ConcurrentQueue<int>();

        var failure = await Assert.ThrowsAsync<RecordFormatException>(() =>
            consumer.RunAsync(
                async (record, _) =>
                {
                    await words.Refused.Task;
                    lengths.Enqueue(record.Value);
                },
                new() { MaxConcurrency = 1 },
                Ct
            )
        );

        Assert.Equal(3, failure.Offset);
        Assert.Equal([3, 5, 6], lengths);
    }

    [Fact]
    public async Task A_handler_that_fails_before_a_record_that_cannot_be_read_is_reported_first()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, 1, "one", "three", "4");
        var words = new WordLength();
        await using var consumer = client.CreateConsumer(Options(topic) with { ValueDeserializer = words });

        await Assert.ThrowsAsync<TimeoutException>(() =>
            consumer.RunAsync(
                async (record, _) =>
                {
                    await words.Refused.Task;
                    if (record.Value == 5)
                        throw new TimeoutException();
                },
                new() { MaxConcurrency = 1 },
                Ct
            )
        );

        var again = await consumer.ReadAsync(Ct).FirstAsync(Ct);
        Assert.Equal(5, again.Value);
    }

    [Fact]
    public async Task A_topic_that_does_not_exist_is_reported_once_and_read_when_it_does()
    {
        var (logs, told) = (
            new RecordingLogs(),
            new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
        );
        logs.Written = () =>
        {
            if (logs.Of(LogLevel.Warning).Length > 0)
                told.TrySetResult();
        };
        await using var client = broker.Connect(o => o.LoggerFactory = logs);
        var topic = BrokerUnderTest.NewTopic();
        await using var consumer = client.CreateConsumer(Options(topic));
        var reading = consumer.ReadAsync(Ct).FirstAsync(Ct).AsTask();
        await told.Task.WaitAsync(Ct);

        await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 1 }, ct: Ct);
        await using var producer = client.CreateProducer<string, string>();
        await producer.SendAsync(topic, "k", "word", ct: Ct);

        Assert.Equal(4, (await reading).Value);
        Assert.Equal(
            [$"Group {topic}: topic {topic} does not exist. It will be consumed once it is created"],
            logs.Of(LogLevel.Warning)
        );
    }

    [Theory]
    [InlineData(ApiKey.FindCoordinator)]
    [InlineData(ApiKey.ConsumerGroupHeartbeat)]
    public async Task Joining_respects_the_call_timeout_even_if_the_request_timeout_is_longer(ApiKey silent)
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, 1, "word");
        await using var hasty = broker.Connect(static o =>
            (o.RequestTimeout, o.CallTimeout) = (TimeSpan.FromHours(1), TimeSpan.FromSeconds(1))
        );
        await using var consumer = hasty.CreateConsumer(Options(topic));
        broker.Proxy.Plan(silent, Fault.HoldResponse);

        var failure = await Assert.ThrowsAsync<RaftLogException>(async () =>
            await consumer.ReadAsync(Ct).FirstAsync(Ct)
        );
        broker.Proxy.ReleaseHeldResponses();

        Assert.StartsWith($"Joining group {topic} failed", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_manually_assigned_consumer_is_notified_when_its_group_has_subscribed_members()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, 1, "one", "three");
        await using var member = client.CreateConsumer(Options(topic));
        await member.ReadAsync(Ct).FirstAsync(Ct);
        await using var loner = client.CreateConsumer(
            Options(topic) with
            {
                Topics = [],
                Partitions = [new TopicPartition(topic, 0)],
            }
        );
        await loner.ReadAsync(Ct).Take(2).ToListAsync(Ct);

        var failure = await Assert.ThrowsAsync<RaftLogException>(() => loner.CommitAsync(Ct));

        Assert.Equal(ErrorCode.UnknownMemberId, failure.ErrorCode);
        Assert.EndsWith(
            "a separate GroupId for a consumer with manually assigned Partitions.",
            failure.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_member_that_is_stuck_in_a_record_gets_no_partitions_until_it_is_done()
    {
        await using var client = broker.Connect();
        var words = Enumerable.Repeat("word", 30).ToArray();
        var topic = await FillAsync(client, 2, words);
        var (release, lost) = (new TaskCompletionSource(), new TaskCompletionSource());
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var stuck = client.CreateConsumer(
            Options(topic) with
            {
                ProcessingTimeMax = TimeSpan.FromSeconds(1),
                OnPartitionsLost = (_, _) =>
                {
                    if (begun.Task.IsCompleted)
                        lost.TrySetResult();
                    return ValueTask.CompletedTask;
                },
            }
        );
        await using var running = new Background(async ct =>
        {
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
                stuck.RunAsync(
                    (_, _) =>
                    {
                        begun.TrySetResult();
                        return new ValueTask(release.Task);
                    },
                    new() { MaxConcurrency = 1 },
                    ct
                )
            );
        });
        await begun.Task.WaitAsync(Ct);
        while ((await client.Admin.DescribeGroupAsync(topic, Ct)).Members.Count > 0)
            await Task.Yield();

        await using var other = client.CreateConsumer(Options(topic));
        var read = await other.ReadAsync(Ct).Take(words.Length).ToListAsync(Ct);

        Assert.Equal(words.Length, read.Select(static r => (r.Partition, r.Offset)).Distinct().Count());
        Assert.False(lost.Task.IsCompleted);
        release.SetResult();
        await lost.Task.WaitAsync(Ct);
    }

    [Fact]
    public async Task The_heartbeat_loop_stops_while_it_waits_for_lost_partitions_to_be_released()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, 1, "one", "three");
        await using var idle = client.CreateConsumer(
            Options(topic) with
            {
                ProcessingTimeMax = TimeSpan.FromSeconds(1),
            }
        );
        await idle.ReadAsync(Ct).FirstAsync(Ct);
        await Waiting.UntilAsync(async () => (await client.Admin.DescribeGroupAsync(topic, Ct)).Members.Count == 0);

        var stopping = idle.AbandonAsync();

        await Waiting.UntilAsync(() => stopping.IsCompleted);
        Assert.True(stopping.IsCompletedSuccessfully);
    }

    [Fact]
    public async Task Disposing_a_consumer_reports_the_partitions_that_it_has_lost()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, 1, "one");
        var lost = new List<TopicPartition>();
        var idle = client.CreateConsumer(
            Options(topic) with
            {
                ProcessingTimeMax = TimeSpan.FromMilliseconds(500),
                OnPartitionsLost = (change, _) =>
                {
                    lost.AddRange(change.Partitions);
                    return default;
                },
            }
        );
        await idle.ReadAsync(Ct).FirstAsync(Ct);
        await Waiting.UntilAsync(() => idle.GetPosition(new(topic, 0)) is null);

        await idle.DisposeAsync();

        Assert.Equal(new TopicPartition(topic, 0), Assert.Single(lost));
    }

    [Fact]
    public async Task A_partition_is_handed_over_even_if_the_revocation_callback_throws()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, 2, "one", "three");
        var first = client.CreateConsumer(
            Options(topic) with
            {
                OnPartitionsRevoked = static (_, _) => throw new TimeoutException(),
            }
        );
        var reading = first.ReadAsync(Ct).Take(3).ToListAsync(Ct).AsTask();
        while (first.Partitions.Count < 2)
            await Task.Yield();

        await using var second = client.CreateConsumer(Options(topic));
        await using var others = new Background(async ct =>
        {
            await Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
                await second.ReadAsync(ct).Take(3).ToListAsync(ct)
            );
        });

        await Assert.ThrowsAsync<TimeoutException>(() => reading);
        while (second.Partitions.Count == 0)
            await Task.Yield();
        await Assert.ThrowsAsync<TimeoutException>(() => first.DisposeAsync().AsTask());
    }

    [Fact]
    public async Task A_revocation_callback_can_send_while_its_client_is_disposed()
    {
        var client = broker.Connect();
        var topic = await FillAsync(client, 1, "one");
        var (producer, written) = (client.CreateProducer<string, string>(), default(RecordMetadata));
        var consumer = client.CreateConsumer(
            Options(topic) with
            {
                OnPartitionsRevoked = async (_, ct) => written = await producer.SendAsync(topic, "k", "sum", ct: ct),
            }
        );
        await consumer.ReadAsync(Ct).FirstAsync(Ct);

        await client.DisposeAsync();

        Assert.Equal(1, written.Offset);
    }

    [Fact]
    public async Task A_client_closes_its_connections_although_a_callback_throws()
    {
        var client = broker.Connect();
        var topic = await FillAsync(client, 1, "one");
        var consumer = client.CreateConsumer(
            Options(topic) with
            {
                OnPartitionsRevoked = static (_, _) => throw new TimeoutException(),
            }
        );
        await consumer.ReadAsync(Ct).FirstAsync(Ct);

        await Assert.ThrowsAsync<TimeoutException>(() => client.DisposeAsync().AsTask());

        var address = new BrokerAddress(IPAddress.Loopback.ToString(), broker.Proxy.Broker!.Port); // set at startup
        await Assert.ThrowsAsync<ObjectDisposedException>(() => client.Core.ProduceConnections.GetAsync(address, Ct));
    }

    [Fact]
    public async Task Concurrent_dispose_calls_all_wait_for_the_consumer_to_close()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, 1, "one");
        var (revoking, release) = (new TaskCompletionSource(), new TaskCompletionSource());
        var consumer = client.CreateConsumer(
            Options(topic) with
            {
                OnPartitionsRevoked = async (_, _) =>
                {
                    revoking.SetResult();
                    await release.Task;
                },
            }
        );
        await consumer.ReadAsync(Ct).FirstAsync(Ct);
        var first = consumer.DisposeAsync().AsTask();
        await revoking.Task.WaitAsync(Ct);

        var others = new[] { consumer.DisposeAsync().AsTask(), client.DisposeAsync().AsTask() };

        Assert.DoesNotContain(others, static o => o.IsCompleted);
        release.SetResult();
        await Task.WhenAll([first, .. others]).WaitAsync(Ct);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_consumer_may_be_disposed_in_its_callbacks(bool atOnce)
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, 1, "one");
        Consumer<string, int>? consumer = null;
        var calls = 0;
        consumer = client.CreateConsumer(
            Options(topic) with
            {
                OnPartitionsAssigned = (_, _) => atOnce ? DisposeAsync() : ValueTask.CompletedTask,
                OnPartitionsRevoked = (_, _) => DisposeAsync(),
            }
        );

        if (atOnce)
            await Assert.ThrowsAsync<ObjectDisposedException>(async () => await consumer.ReadAsync(Ct).FirstAsync(Ct));
        else
            await consumer.ReadAsync(Ct).FirstAsync(Ct);
        await consumer.DisposeAsync().AsTask().WaitAsync(Ct);

        Assert.Equal(atOnce ? 2 : 1, calls);
        Assert.Empty((await client.Admin.DescribeGroupAsync(topic, Ct)).Members);

        ValueTask DisposeAsync()
        {
            calls++;
            return consumer!.DisposeAsync(); // assigned before any callback
        }
    }

    [Fact]
    public async Task A_consumer_commits_although_its_client_is_disposed_in_its_callback()
    {
        await using var other = broker.Connect();
        var topic = await FillAsync(other, 1, "one", "three");
        var client = broker.Connect();
        var consumer = client.CreateConsumer(
            Options(topic) with
            {
                CommitInterval = TimeSpan.FromHours(1),
                OnPartitionsRevoked = (_, _) => client.DisposeAsync(),
            }
        );
        await consumer.ReadAsync(Ct).Take(2).ToListAsync(Ct);

        await consumer.DisposeAsync().AsTask().WaitAsync(Ct);

        Assert.Equal(1, (await other.Admin.ListGroupOffsetsAsync(topic, Ct))[new TopicPartition(topic, 0)]);
    }

    [Fact]
    public async Task A_consumer_may_be_disposed_by_its_handler()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, 1, "one");
        var consumer = client.CreateConsumer(Options(topic));

        await Assert.ThrowsAsync<ObjectDisposedException>(() =>
            consumer.RunAsync((_, _) => consumer.DisposeAsync(), ct: Ct)
        );
        await consumer.DisposeAsync().AsTask().WaitAsync(Ct);

        Assert.Equal(1, (await client.Admin.ListGroupOffsetsAsync(topic, Ct))[new TopicPartition(topic, 0)]);
    }

    [Fact]
    public async Task The_offset_of_a_revoked_partition_is_left_to_its_new_owner()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, 2, "one", "three", "eleven", "seven");
        var revoked = new TaskCompletionSource<PartitionsChange>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var first = client.CreateConsumer(
            Options(topic) with
            {
                AckMode = AckMode.Manual,
                OnPartitionsRevoked = (change, _) =>
                {
                    revoked.TrySetResult(change);
                    return ValueTask.CompletedTask;
                },
            }
        );
        await using var second = client.CreateConsumer(Options(topic) with { AckMode = AckMode.Manual });
        await first.ReadAsync(Ct).Take(4).ToListAsync(Ct);
        await using var reading = new Background(
            async ct =>
                await Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
                    await first.ReadAsync(ct).Take(100).ToListAsync(ct)
                ),
            async ct =>
                await Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
                    await second.ReadAsync(ct).Take(100).ToListAsync(ct)
                )
        );
        var change = await revoked.Task.WaitAsync(Ct);
        while (second.Partitions.Count == 0)
            await Task.Yield();

        await change.CommitAsync(Ct);

        Assert.Empty(await client.Admin.ListGroupOffsetsAsync(topic, Ct));
    }

    [Fact]
    public async Task Reading_can_be_cancelled_during_an_offset_reset()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, 1, "one", "three");
        await using var consumer = client.CreateConsumer(StartTooFar(topic));
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        var reading = consumer.ReadAsync(end.Token).FirstAsync(end.Token).AsTask();
        await _looking.Task.WaitAsync(Ct);

        await end.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading);
        broker.Proxy.ReleaseHeldResponses();
    }

    [Fact]
    public async Task A_seek_during_an_offset_reset_takes_precedence()
    {
        await using var client = broker.Connect();
        var topic = await FillAsync(client, 1, "one", "three");
        await using var consumer = client.CreateConsumer(StartTooFar(topic));
        var reading = consumer.ReadAsync(Ct).FirstAsync(Ct).AsTask();
        await _looking.Task.WaitAsync(Ct);

        await consumer.SeekAsync(topic, Position.AtOffsets(new Dictionary<int, long> { [0] = 1 }), Ct);
        broker.Proxy.ReleaseHeldResponses();

        Assert.Equal(1, (await reading).Offset);
    }

    /// <summary>
    /// Starts a consumer beyond the log end, and holds the response to the resulting ListOffsets request.
    /// </summary>
    private ConsumerOptions<string, int> StartTooFar(string topic) =>
        Options(topic) with
        {
            OnPartitionsAssigned = async (change, ct) =>
            {
                await change.SeekAsync(topic, Position.AtOffsets(new Dictionary<int, long> { [0] = 1000 }), ct);
                var asked = broker.Proxy.Requests[ApiKey.ListOffsets];
                broker.Proxy.Plan(ApiKey.ListOffsets, Fault.HoldResponse);
                _ = Task.Run(
                    async () =>
                    {
                        while (broker.Proxy.Requests[ApiKey.ListOffsets] == asked)
                            await Task.Yield();
                        _looking.SetResult();
                    },
                    Ct
                );
            },
        };

    private static ConsumerOptions<string, int> Options(string topic) =>
        new()
        {
            GroupId = topic,
            Topics = [topic],
            ValueDeserializer = new WordLength(),
        };

    /// <summary>A topic with some words, each in a batch of its own.</summary>
    private static async Task<string> FillAsync(RaftLogClient client, int partitions, params string[] words)
    {
        var topic = BrokerUnderTest.NewTopic();
        await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = partitions }, ct: Ct);
        await using var producer = client.CreateProducer<string, string>();
        for (var i = 0; i < words.Length; i++)
            await producer.SendAsync(topic, "k", words[i], new() { Partition = i % partitions }, Ct);
        return topic;
    }

    private sealed class WordLength : IDeserializer<int>
    {
        internal TaskCompletionSource Refused { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public int Deserialize(ReadOnlySpan<byte> data, in SerializationContext context)
        {
            if (char.IsAsciiLetter((char)data[0]))
                return data.Length;
            Refused.TrySetResult();
            throw new FormatException("That is no word.");
        }
    }
}

public class ConsumerFailureTestsOnRaftLog(RaftLogBroker broker)
    : ConsumerFailureTests(broker),
        IClassFixture<RaftLogBroker>;

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class ConsumerFailureTestsOnKafka(KafkaBroker broker) : ConsumerFailureTests(broker);
