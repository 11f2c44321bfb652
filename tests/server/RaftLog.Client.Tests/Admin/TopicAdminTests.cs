using Microsoft.Extensions.Time.Testing;
using RaftLog.Client.Tests.Brokers;
using RaftLog.Protocol;

namespace RaftLog.Client.Tests.Admin;

public abstract class TopicAdminTests(BrokerUnderTest broker)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_topic_lives_from_its_creation_to_its_deletion()
    {
        await using var client = broker.Connect();
        var topic = new NewTopic(BrokerUnderTest.NewTopic()) { Partitions = 3, ReplicationFactor = 1 };

        await client.Admin.CreateTopicAsync(topic, ct: Ct);
        await client.Admin.CreateTopicAsync(topic, ifNotExists: true, Ct);
        var again = await Assert.ThrowsAsync<RaftLogException>(() => client.Admin.CreateTopicAsync(topic, ct: Ct));
        var description = await client.Admin.DescribeTopicAsync(topic.Name, Ct);
        var ends = await client.Admin.ListOffsetsAsync(topic.Name, Position.End, Ct);
        await client.Admin.DeleteTopicAsync(topic.Name, Ct);

        Assert.Contains($"Topic '{topic.Name}' already exists.", again.Message, StringComparison.Ordinal);
        Assert.Equal(3, description.Partitions.Count);
        Assert.All(description.Partitions, static p => Assert.Equal([p.Leader], p.InSyncReplicas));
        Assert.Equal([0L, 0L, 0L], ends.Values);
        Assert.Equal(
            ErrorCode.UnknownTopicOrPartition,
            (await Assert.ThrowsAsync<RaftLogException>(() => client.Admin.DeleteTopicAsync(topic.Name, Ct))).ErrorCode
        );
    }

    [Fact]
    public async Task A_change_whose_response_was_lost_succeeds_if_it_was_applied()
    {
        await using var client = broker.Connect();
        var topic = new NewTopic(BrokerUnderTest.NewTopic()) { Partitions = 1 };
        broker.Proxy.Plan(ApiKey.CreateTopics, Fault.CutBeforeResponse);
        broker.Proxy.Plan(ApiKey.DeleteTopics, Fault.CutBeforeResponse);

        await client.Admin.CreateTopicAsync(topic, ct: Ct);
        await client.Admin.DeleteTopicAsync(topic.Name, Ct);

        await Assert.ThrowsAsync<RaftLogException>(() => client.Admin.DescribeTopicAsync(topic.Name, Ct));
    }

    [Fact]
    public async Task A_topic_created_by_another_client_is_not_attributed_to_a_lost_request()
    {
        await using var client = broker.Connect();
        var topic = BrokerUnderTest.NewTopic();
        await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 3 }, ct: Ct);
        broker.Proxy.Plan(ApiKey.CreateTopics, Fault.CutBeforeRequest);
        broker.Proxy.Plan(ApiKey.CreatePartitions, Fault.CutBeforeRequest);

        var create = await Assert.ThrowsAsync<RaftLogException>(() =>
            client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 1 }, ct: Ct)
        );
        var grow = await Assert.ThrowsAsync<RaftLogException>(() => client.Admin.CreatePartitionsAsync(topic, 2, Ct));

        Assert.Equal((ErrorCode.TopicAlreadyExists, ErrorCode.InvalidPartitions), (create.ErrorCode, grow.ErrorCode));
        Assert.Contains("It has 3 partitions, not 1.", create.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_call_timeout_applies_even_if_the_request_timeout_is_longer()
    {
        var (clock, topic) = (new FakeTimeProvider(), BrokerUnderTest.NewTopic());
        await using var other = broker.Connect();
        await other.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 1 }, ct: Ct);
        await using var client = broker.Connect(o =>
            (o.TimeProvider, o.RequestTimeout, o.CallTimeout) = (clock, TimeSpan.FromDays(1), TimeSpan.FromSeconds(10))
        );

        var offsets = await FailureOfAsync(ApiKey.ListOffsets, () =>
            client.Admin.ListOffsetsAsync(topic, Position.End, Ct)
        );
        var deletion = await FailureOfAsync(ApiKey.DeleteTopics, () => client.Admin.DeleteTopicAsync(topic, Ct));
        broker.Proxy.ReleaseHeldResponses();

        Assert.Equal((ErrorCode.RequestTimedOut, ErrorCode.RequestTimedOut), (offsets.ErrorCode, deletion.ErrorCode));

        async Task<RaftLogException> FailureOfAsync(ApiKey unanswered, Func<Task> begin)
        {
            var before = broker.Proxy.Requests.GetValueOrDefault(unanswered);
            broker.Proxy.Plan(unanswered, Fault.HoldResponse);
            var call = begin();
            await clock.AdvanceUntilAsync(ClockSteps.Small, () =>
                broker.Proxy.Requests.GetValueOrDefault(unanswered) > before
            );
            await clock.AdvanceUntilAsync(client.Options.CallTimeout, () => call.IsCompleted);
            return await Assert.ThrowsAsync<RaftLogException>(() => call);
        }
    }

    [Fact]
    public async Task A_topic_is_described_although_the_first_broker_does_not_know_it()
    {
        await using var client = broker.Connect(static o => o.TimeProvider = new StoppedClock());
        var topic = BrokerUnderTest.NewTopic();
        await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 2 }, ct: Ct);
        broker.Proxy.Plan(ApiKey.Metadata, Fault.RespondUnknownTopic);

        var description = await client.Admin.DescribeTopicAsync(topic, Ct);

        Assert.Equal(2, description.Partitions.Count);
    }

    [Fact]
    public async Task Topics_are_listed_with_their_partitions()
    {
        await using var client = broker.Connect();
        var name = BrokerUnderTest.NewTopic();
        await client.Admin.CreateTopicAsync(new NewTopic(name) { Partitions = 3 }, ct: Ct);

        var topic = await client.Admin.ListTopicsAsync(Ct).SingleAsync(t => t.Name == name, Ct);

        Assert.Equal((3, false), (topic.Partitions, topic.IsInternal));
        Assert.Equal((await client.Admin.DescribeTopicAsync(name, Ct)).Id, topic.Id);
    }

    [Fact]
    public async Task A_topic_gets_more_partitions_and_never_fewer()
    {
        await using var client = broker.Connect();
        var topic = BrokerUnderTest.NewTopic();
        await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 1 }, ct: Ct);

        await client.Admin.CreatePartitionsAsync(topic, 3, Ct);
        await using var producer = client.CreateProducer<string, string>();
        var sent = await producer.SendAsync(topic, "k", "v", new() { Partition = 2 }, Ct);

        Assert.Equal(2, sent.Partition);
        Assert.Equal(
            ErrorCode.InvalidPartitions,
            (
                await Assert.ThrowsAsync<RaftLogException>(() => client.Admin.CreatePartitionsAsync(topic, 2, Ct))
            ).ErrorCode
        );
    }

    [Fact]
    public async Task Configs_are_set_and_reset_individually()
    {
        await using var client = broker.Connect();
        var topic = BrokerUnderTest.NewTopic();
        await client.Admin.CreateTopicAsync(
            new NewTopic(topic) { Partitions = 1, Config = { ["max.message.bytes"] = "5000" } },
            ct: Ct
        );
        var before = await client.Admin.DescribeTopicConfigAsync(topic, Ct);

        await client.Admin.AlterTopicConfigAsync(
            topic,
            new Dictionary<string, string?> { ["retention.ms"] = "7000", ["max.message.bytes"] = null },
            Ct
        );

        // Kafka responds before its brokers have applied the change.
        var after = before;
        await Waiting.UntilAsync(async () =>
            (after = await client.Admin.DescribeTopicConfigAsync(topic, Ct))["retention.ms"].IsOverridden
        );
        var failure = await Assert.ThrowsAsync<RaftLogException>(() =>
            client.Admin.AlterTopicConfigAsync(topic, new Dictionary<string, string?> { ["retention.ms"] = "soon" }, Ct)
        );

        Assert.Equal(new ConfigValue { Value = "5000", IsOverridden = true }, before["max.message.bytes"]);
        Assert.False(before["retention.ms"].IsOverridden);
        Assert.Equal(new ConfigValue { Value = "7000", IsOverridden = true }, after["retention.ms"]);
        Assert.False(after["max.message.bytes"].IsOverridden);
        Assert.Equal(ErrorCode.InvalidConfig, failure.ErrorCode);
    }

    [Fact]
    public async Task Records_before_a_position_are_deleted()
    {
        await using var client = broker.Connect();
        var topic = BrokerUnderTest.NewTopic();
        await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 2 }, ct: Ct);
        await using var producer = client.CreateProducer<string, int>();
        for (var i = 0; i < 10; i++)
            await producer.EnqueueAsync(topic, "k", i, new() { Partition = i % 2 }, Ct);
        await producer.FlushAsync(Ct);

        var some = await client.Admin.DeleteRecordsAsync(
            topic,
            Position.AtOffsets(new Dictionary<int, long> { [1] = 3 }),
            Ct
        );
        var starts = await client.Admin.ListOffsetsAsync(topic, Position.Earliest, Ct);
        var all = await client.Admin.DeleteRecordsAsync(topic, Position.End, Ct);

        Assert.Equal(new Dictionary<int, long> { [1] = 3 }, some);
        Assert.Equal(new Dictionary<int, long> { [0] = 0, [1] = 3 }, starts);
        Assert.Equal(new Dictionary<int, long> { [0] = 5, [1] = 5 }, all);
        var tooFar = Position.AtOffsets(new Dictionary<int, long> { [0] = 50, [1] = 5 });
        var failure = await Assert.ThrowsAsync<RaftLogException>(() =>
            client.Admin.DeleteRecordsAsync(topic, tooFar, Ct)
        );
        Assert.Equal(ErrorCode.OffsetOutOfRange, failure.ErrorCode);
        Assert.Contains($"Partition {topic}-0: ", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Deleting_records_before_a_time_keeps_a_record_that_arrives_during_the_lookup()
    {
        await using var client = broker.Connect();
        var topic = await client.CreateFilledAsync(1, [0]);
        await using var producer = client.CreateProducer<string, int>();
        var time = DateTimeOffset.UtcNow.AddMinutes(1);
        var lookups = broker.Proxy.Requests.GetValueOrDefault(ApiKey.ListOffsets);
        broker.Proxy.Plan(ApiKey.ListOffsets, Fault.HoldResponse);

        var deleting = client.Admin.DeleteRecordsAsync(topic, Position.AtTime(time), Ct);
        await Waiting.UntilAsync(() => broker.Proxy.Requests.GetValueOrDefault(ApiKey.ListOffsets) > lookups);
        var newer = await producer.SendAsync(topic, "k", 1, new() { Timestamp = time }, Ct);
        broker.Proxy.ReleaseHeldResponses();

        Assert.Equal(newer.Offset, (await deleting)[0]);
    }

    [Fact]
    public async Task Describing_producers_includes_the_partitions_that_another_client_has_added()
    {
        await using var client = broker.Connect();
        await using var other = broker.Connect();
        var topic = await client.CreateFilledAsync(1, []);

        await other.Admin.CreatePartitionsAsync(topic, 2, Ct);

        Assert.Equal(2, (await client.Admin.DescribeProducersAsync(topic, Ct)).Count);
    }
}

public class TopicAdminTestsOnRaftLog(RaftLogBroker broker) : TopicAdminTests(broker), IClassFixture<RaftLogBroker>;

[Collection(KafkaBroker.Collection)]
[Slow(SlowBecause.Processes)]
public class TopicAdminTestsOnKafka(KafkaBroker broker) : TopicAdminTests(broker);
