using System.Collections.Concurrent;
using RaftLog.Client.Tests.Brokers;

namespace RaftLog.Client.Tests.Consuming;

public abstract class PatternSubscriptionTests(BrokerUnderTest broker)
{
    private const int MatchesNothingEvent = 134;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_pattern_picks_up_new_topics_beside_the_named_ones(bool isClassic)
    {
        var logs = new RecordingLogs();
        await using var client = broker.Connect(o => o.LoggerFactory = logs);
        var name = await client.CreateFilledAsync(1, [1]);
        await client.CreateFilledAsync(1, [2], $"{name}-a.retry");
        await using var consumer = client.CreateConsumer(Options(name, isClassic) with { Topics = [name] });
        var reading = consumer.ReadAsync(Ct).Take(2).ToListAsync(Ct);
        await Waiting.UntilAsync(() => consumer.Partitions.Count == 1);

        await client.CreateFilledAsync(1, [3], $"{name}-a");

        Assert.Equal([1, 3], (await reading).Select(static r => r.Value));
        Assert.Equal([name, $"{name}-a"], consumer.Partitions.Select(static p => p.Topic).Order());
        Assert.Single(logs.Lines, static l => l.Event == MatchesNothingEvent);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Slow(SlowBecause.RealTime)]
    public async Task A_member_may_start_without_a_match(bool isClassic)
    {
        await using var client = broker.Connect();
        var name = BrokerUnderTest.NewTopic();
        await using var consumer = client.CreateConsumer(Options(name, isClassic));
        var reading = consumer.ReadAsync(Ct).FirstAsync(Ct).AsTask();
        await Waiting.UntilAsync(async () =>
            reading.IsCompleted || await client.Admin.ListGroupsAsync(Ct).AnyAsync(g => g.GroupId == name, Ct)
        );

        await client.CreateFilledAsync(1, [1], $"{name}-a");

        Assert.Equal(1, (await reading).Value);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Slow(SlowBecause.RealTime)]
    public async Task A_deleted_topic_is_revoked_before_the_refresh_interval_is_over(bool isClassic)
    {
        await using var client = broker.Connect();
        var name = BrokerUnderTest.NewTopic();
        var (kept, deleted) = (
            await client.CreateFilledAsync(1, [], $"{name}-a"),
            await client.CreateFilledAsync(1, [], $"{name}-b")
        );
        var revoked = new ConcurrentQueue<string>();
        await using var consumer = client.CreateConsumer(
            Options(name, isClassic) with
            {
                TopicPatternRefreshInterval = TimeSpan.FromHours(1),
                OnPartitionsRevoked = (change, _) =>
                {
                    foreach (var partition in change.Partitions)
                        revoked.Enqueue(partition.Topic);
                    return ValueTask.CompletedTask;
                },
            }
        );
        var reading = consumer.ReadAsync(Ct).FirstAsync(Ct).AsTask();
        await Waiting.UntilAsync(() => consumer.Partitions.Count == 2);

        await client.Admin.DeleteTopicAsync(deleted, ct: Ct);
        await Waiting.UntilAsync(() => revoked.Contains(deleted));
        await client.CreateProducer<string, int>().SendAsync(kept, "k", 1, ct: Ct);

        Assert.Equal(1, (await reading).Value);
        Assert.Equal(kept, consumer.Partitions.Single().Topic);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Slow(SlowBecause.RealTime)]
    public async Task A_static_member_gets_a_topic_that_was_created_while_it_was_down(bool isClassic)
    {
        await using var client = broker.Connect();
        var name = BrokerUnderTest.NewTopic();
        var options = Options(name, isClassic) with { InstanceId = "one" };
        await client.CreateFilledAsync(1, [1], $"{name}-a");
        await using (var before = client.CreateConsumer(options))
            await before.ReadAsync(Ct).FirstAsync(Ct);

        await client.CreateFilledAsync(1, [2], $"{name}-b");
        await using var after = client.CreateConsumer(options);

        Assert.Equal($"{name}-b", (await after.ReadAsync(Ct).FirstAsync(static r => r.Value == 2, Ct)).Topic);
    }

    private static ConsumerOptions<string, int> Options(string name, bool isClassic) =>
        new()
        {
            GroupId = name,
            TopicPattern = $"{name}-[a-z]",
            TopicPatternRefreshInterval = TimeSpan.FromMilliseconds(50),
            FetchWaitMax = TimeSpan.FromMilliseconds(20),
            SessionTimeout = TimeSpan.FromSeconds(5),
            AlterGroup = group => group with { IsClassic = isClassic },
        };
}

public class PatternSubscriptionTestsOnRaftLog(RaftLogBroker broker)
    : PatternSubscriptionTests(broker),
        IClassFixture<RaftLogBroker>;

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class PatternSubscriptionTestsOnKafka(KafkaBroker broker) : PatternSubscriptionTests(broker);
