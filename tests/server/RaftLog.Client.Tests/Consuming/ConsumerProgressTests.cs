using Microsoft.Extensions.Time.Testing;
using RaftLog.Client.Tests.Brokers;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Client.Tests.Consuming;

/// <summary>Every partition makes progress, no record is skipped, and each partition has one owner.</summary>
public abstract class ConsumerProgressTests(BrokerUnderTest broker, bool isClassic)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Partitions_of_all_topics_take_turns_when_a_response_holds_one_batch()
    {
        await using var client = broker.Connect();
        string[] topics = [await client.CreateFilledAsync(2, [0, 1, 2]), await client.CreateFilledAsync(2, [0, 1, 2])];
        // With committed offsets, no partition starts late because of a slow ListOffsets request.
        foreach (var topic in topics)
        {
            var starts = new Dictionary<TopicPartition, long> { [new(topic, 0)] = 0, [new(topic, 1)] = 0 };
            await client.Admin.AlterGroupOffsetsAsync(topics[0], starts, Ct);
        }
        await using var consumer = client.CreateConsumer(
            Options(topics[0]) with
            {
                Topics = topics,
                FetchBytesMax = 1,
            }
        );

        var records = await consumer.ReadAsync(Ct).Take(8).ToListAsync(Ct);

        Assert.Equal([0, 0, 0, 0, 1, 1, 1, 1], records.Select(static r => r.Value));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_recreated_topic_is_read_from_its_start(bool choosesPartitions)
    {
        await using var admin = broker.Connect();
        await using var client = broker.Connect();
        var topic = await admin.CreateFilledAsync(1, [0, 1]);
        var options = choosesPartitions
            ? Options(topic) with
            {
                Topics = [],
                Partitions = [new(topic, 0)],
            }
            : Options(topic);
        await using var consumer = client.CreateConsumer(options);
        await using var records = consumer.ReadAsync(Ct).GetAsyncEnumerator(Ct);
        for (var i = 0; i < 2; i++)
            Assert.True(await records.MoveNextAsync());

        await admin.Admin.DeleteTopicAsync(topic, Ct);
        await admin.CreateFilledAsync(1, [10, 11, 12], topic);
        await consumer.CommitAsync(Ct);

        Assert.True(await records.MoveNextAsync());
        Assert.Equal(10, records.Current.Value);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_group_that_started_at_the_end_reads_an_added_partition_from_its_start(bool isReset)
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(1, [0]);
        var options = Options(topic) with { StartAt = Position.End };
        await using (var first = client.CreateConsumer(options))
        {
            await using var reading = new Background(ct =>
                Assert.ThrowsAnyAsync<OperationCanceledException>(() => first.ReadAsync(ct).FirstAsync(ct).AsTask())
            );
            await Waiting.UntilAsync(() => first.Partitions.Count == 1);
        }

        if (isReset)
            await client.Admin.AlterGroupOffsetsAsync(
                topic,
                new Dictionary<TopicPartition, long> { [new(topic, 0)] = 1 },
                Ct
            );
        await client.Admin.CreatePartitionsAsync(topic, 2, ct: Ct);
        await using var other = broker.Connect();
        await Waiting.UntilAsync(async () => (await other.Admin.DescribeTopicAsync(topic, Ct)).Partitions.Count == 2);
        await other.CreateProducer<string, int>().SendAsync(topic, "k", 1, new() { Partition = 1 }, Ct);
        await using var next = other.CreateConsumer(options);

        Assert.Equal(1, (await next.ReadAsync(Ct).FirstAsync(Ct)).Value);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_consumer_that_starts_at_the_end_reads_a_later_topic_from_its_start(bool usesPattern)
    {
        await using var client = broker.Connect();
        var old = await client.CreateFilledAsync(1, [0]);
        var (later, isWritten) = ($"{old}-later", new TaskCompletionSource());
        var options = Options(old) with
        {
            Topics = usesPattern ? [] : [old, later],
            TopicPattern = usesPattern ? $"{old}.*" : null,
            TopicPatternRefreshInterval = TimeSpan.FromMilliseconds(100),
            StartAt = Position.End,

            // The consumer looks up the later topic's start only after this callback.
            OnPartitionsAssigned = async (_, ct) => await isWritten.Task.WaitAsync(ct),
        };
        await using var consumer = client.CreateConsumer(options);
        var first = consumer.ReadAsync(Ct).FirstAsync(Ct).AsTask();
        await Waiting.UntilAsync(() => consumer.Partitions.Count == 1);

        await client.Admin.CreateTopicAsync(new(later) { Partitions = 1 }, ct: Ct);
        await client.CreateProducer<string, int>().SendAsync(later, "k", 1, ct: Ct);
        isWritten.SetResult();

        Assert.Equal(1, (await first).Value);
    }

    [Fact]
    public async Task A_member_whose_heartbeats_fail_loses_its_partitions_after_its_session_and_rejoins_after_a_long_outage()
    {
        var (clock, lost, logs) = (new FakeTimeProvider(), new TaskCompletionSource(), new RecordingLogs());
        ApiKey[] failing = isClassic ? [ApiKey.Heartbeat, ApiKey.JoinGroup] : [ApiKey.ConsumerGroupHeartbeat];
        await using var admin = broker.Connect();
        var topic = await admin.CreateFilledAsync(1, [0]);
        await using var client = broker.Connect(o => (o.TimeProvider, o.LoggerFactory) = (clock, logs));
        await using var consumer = client.CreateConsumer(
            Options(topic) with
            {
                AckMode = AckMode.Manual,
                OnPartitionsLost = (_, _) =>
                {
                    lost.TrySetResult();
                    return ValueTask.CompletedTask;
                },
            }
        );
        await using var ending = clock.AdvanceWhileDisposing(consumer);
        await using var records = consumer.ReadAsync(Ct).GetAsyncEnumerator(Ct);
        var reading = records.MoveNextAsync().AsTask();
        await clock.AdvanceUntilAsync(ClockSteps.Small * 10, () => reading.IsCompleted);
        reading = records.MoveNextAsync().AsTask();

        foreach (var api in failing)
            broker.Proxy.Plan(api, [.. Enumerable.Repeat(Fault.CutBeforeRequest, 10_000)]);
        await clock.AdvanceUntilAsync(TimeSpan.FromMilliseconds(250), () => lost.Task.IsCompleted);
        await clock.AdvanceUntilAsync(TimeSpan.FromSeconds(10), () =>
            reading.IsCompleted
            || logs.Lines.Any(static line => line.Text.Contains("keeps retrying", StringComparison.Ordinal))
        );
        foreach (var api in failing)
            broker.Proxy.ClearFaults(api);

        // Nothing was committed, so the record comes again with the new assignment.
        await clock.AdvanceUntilAsync(ClockSteps.Small * 50, () => reading.IsCompleted);
        Assert.True(await reading);
        Assert.Equal(0, records.Current.Offset);
    }

    [Fact]
    public async Task A_new_group_reads_other_partitions_while_one_has_no_leader()
    {
        var clock = new FakeTimeProvider();
        await using var admin = broker.Connect();
        var topic = await admin.CreateFilledAsync(2, [0]);
        await using var client = broker.Connect(o => (o.TimeProvider, o.CallTimeout) = (clock, TimeSpan.FromDays(1)));
        await using var consumer = client.CreateConsumer(
            Options(topic) with
            {
                AckMode = AckMode.Manual,
                SessionTimeout = TimeSpan.FromMinutes(10),
                AlterGroup = g => g with { IsClassic = isClassic },
            }
        );
        await using var ending = clock.AdvanceWhileDisposing(consumer);
        await using var records = consumer.ReadAsync(Ct).GetAsyncEnumerator(Ct);
        broker.Proxy.Plan(ApiKey.Metadata, [.. Enumerable.Repeat(Fault.HideLastLeader, 10_000)]);

        var first = await NextPartitionAsync();
        broker.Proxy.ClearFaults(ApiKey.Metadata);

        Assert.Equal((0, 1), (first, await NextPartitionAsync()));

        async Task<int> NextPartitionAsync()
        {
            var next = records.MoveNextAsync().AsTask();
            await clock.AdvanceUntilAsync(ClockSteps.Small * 50, () => next.IsCompleted);
            Assert.True(await next);
            return records.Current.Partition;
        }
    }

    private ConsumerOptions<string, int> Options(string topic) =>
        new()
        {
            GroupId = topic,
            Topics = [topic],
            AlterGroup = g => g with { IsClassic = isClassic, SessionTimeout = TimeSpan.FromSeconds(5) },
        };
}

public class ConsumerProgressTestsOnRaftLog(RaftLogBroker broker)
    : ConsumerProgressTests(broker, isClassic: false),
        IClassFixture<RaftLogBroker>;

public class ClassicConsumerProgressTestsOnRaftLog(RaftLogBroker broker)
    : ConsumerProgressTests(broker, isClassic: true),
        IClassFixture<RaftLogBroker>;

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class ConsumerProgressTestsOnKafka(KafkaBroker broker) : ConsumerProgressTests(broker, isClassic: false);

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class ClassicConsumerProgressTestsOnKafka(KafkaBroker broker) : ConsumerProgressTests(broker, isClassic: true);
