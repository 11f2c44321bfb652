using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace RaftLog.Server.Tests.Compatibility.Groups;

/// <summary>A broker with a short heartbeat interval and session timeout for consumer groups.</summary>
public sealed class ConsumerGroupsBroker : IAsyncLifetime
{
    private DiskBroker? _broker;

    internal DiskBroker Broker => _broker ?? throw new InvalidOperationException("The broker is not started.");

    public async ValueTask InitializeAsync() =>
        _broker = await DiskBroker.StartAsync(static o =>
        {
            o.Groups["group.initial.rebalance.delay.ms"] = "0";
            o.Groups["group.consumer.min.heartbeat.interval.ms"] = "100";
            o.Groups["group.consumer.heartbeat.interval.ms"] = "200";
            o.Groups["group.consumer.min.session.timeout.ms"] = "1000";
            o.Groups["group.consumer.session.timeout.ms"] = "6000";
        });

    public async ValueTask DisposeAsync() => await Broker.DisposeAsync();
}

/// <summary>Groups of librdkafka's consumers over the protocol of KIP-848.</summary>
public sealed class ConsumerProtocolTests(ConsumerGroupsBroker quick) : IClassFixture<ConsumerGroupsBroker>
{
    private const int Partitions = GroupLife.Partitions;

    private string Bootstrap => quick.Broker.Bootstrap;

    [Theory]
    [InlineData("uniform")]
    [InlineData("range")]
    [Slow(SlowBecause.RealTime)]
    public async Task Members_come_and_go_and_every_record_is_read(string assignor)
    {
        var topic = $"kip848-come-and-go-{assignor}";
        await GroupLife.MembersComeAndGoAsync(Bootstrap, topic, () => Start(topic, assignor: assignor));
    }

    [Fact]
    [Slow(SlowBecause.RealTime)]
    public async Task A_killed_members_partitions_go_to_the_others_after_its_session_timeout()
    {
        await Client.CreateTopicAsync(Bootstrap, "kip848-killed", Partitions);
        using var first = Start("kip848-killed");
        var victim = Start("kip848-killed");
        await GroupLife.UntilShared([first, victim]);

        victim.Kill();

        await GroupClient.UntilAsync("the survivor has everything", () => first.Assigned.Count == Partitions);
        await GroupClient.ProduceAsync(Bootstrap, "kip848-killed", Partitions, 0, 60);
        await GroupClient.UntilAsync("it reads", () => first.Read.Count == 60);
    }

    [Fact]
    public async Task A_restarted_static_member_gets_its_partitions_back_without_a_rebalance()
    {
        const string topic = "kip848-static";
        await Client.CreateTopicAsync(Bootstrap, topic, Partitions);
        using var first = Start(topic, static config => config.GroupInstanceId = "one");
        var second = Start(topic, static config => config.GroupInstanceId = "two");
        await GroupLife.UntilShared([first, second]);
        var had = second.Assigned.ToHashSet();
        var assignments = first.Assignments;

        second.Dispose();
        using var again = Start(topic, static config => config.GroupInstanceId = "two");

        await GroupClient.UntilAsync("it has what it had", () => had.SetEquals(again.Assigned));
        Assert.Equal(assignments, first.Assignments);
    }

    [Fact]
    public async Task A_group_instance_id_that_is_in_use_is_rejected()
    {
        const string topic = "kip848-taken";
        await Client.CreateTopicAsync(Bootstrap, topic, 1);
        using var first = Start(topic, static config => config.GroupInstanceId = "same");
        await GroupClient.UntilAsync("the first has it", () => first.Assigned.Count == 1);

        using var second = Start(topic, static config => config.GroupInstanceId = "same");

        await GroupClient.UntilAsync("the second is told", () =>
            second.Failure is KafkaException { Error.Code: ErrorCode.UnreleasedInstanceId }
            || second.Errors.Any(static error => error.Code == ErrorCode.UnreleasedInstanceId)
        );
        Assert.Single(first.Assigned);
    }

    [Fact]
    public async Task A_regular_expression_is_resolved_by_the_broker_and_finds_topics_that_come_later()
    {
        await Client.CreateTopicAsync(Bootstrap, "kip848-regex-a", 2);
        await Client.CreateTopicAsync(Bootstrap, "kip848-other", 2);
        using var member = Start("^kip848-regex-.*", group: "kip848-regex");
        await GroupClient.UntilAsync("it has the first", () => member.Assigned.Count == 2);

        await Client.CreateTopicAsync(Bootstrap, "kip848-regex-b", 3);
        await GroupClient.UntilAsync("it has both", () => member.Assigned.Count == 5);
        await GroupClient.ProduceAsync(Bootstrap, "kip848-regex-b", 3, 0, 30);

        await GroupClient.UntilAsync("it reads", () => member.Read.Count == 30);
        Assert.All(member.Assigned, static row =>
            Assert.StartsWith("kip848-regex-", row.Topic, StringComparison.Ordinal)
        );
        Assert.Null(member.Failure);
    }

    [Fact]
    public async Task An_invalid_regular_expression_is_rejected()
    {
        // The client's regex engine supports backreferences, but RE2 does not.
        using var member = Start(@"^kip848-(a)\1", group: "kip848-no-regex");

        await GroupClient.UntilAsync("it is told", () =>
            member.Errors.Any(IsRefusal) || (member.Failure is KafkaException { Error: { } error } && IsRefusal(error))
        );
    }

    [Fact]
    public async Task New_partitions_are_assigned_and_those_of_a_deleted_topic_are_taken_away()
    {
        const string topic = "kip848-grows";
        await Client.CreateTopicAsync(Bootstrap, topic, 2);
        using var member = Start(topic);
        await GroupClient.UntilAsync("it has two", () => member.Assigned.Count == 2);
        using var admin = Client.Admin(Bootstrap);

        await admin.CreatePartitionsAsync([new PartitionsSpecification { Topic = topic, IncreaseTo = 5 }]);
        await GroupClient.UntilAsync("it has five", () => member.Assigned.Count == 5);
        await admin.DeleteTopicsAsync([topic]);

        await GroupClient.UntilAsync("it has none", () => member.Assigned.Count == 0);
    }

    [Fact]
    public async Task A_group_that_starts_again_resumes_from_its_commits()
    {
        const string topic = "kip848-resumes";
        await Client.CreateTopicAsync(Bootstrap, topic, 2);
        await GroupClient.ProduceAsync(Bootstrap, topic, 2, 0, 100);
        using (var member = Start(topic))
        {
            await GroupClient.UntilAsync("all is read", () => member.Read.Count == 100);
        }

        await GroupClient.ProduceAsync(Bootstrap, topic, 2, 100, 50);
        using var again = Start(topic);

        await GroupClient.UntilAsync("the rest is read", () => again.Read.Count >= 50);
        Assert.All(again.Read, static row =>
            Assert.InRange(int.Parse(row.Value, System.Globalization.CultureInfo.InvariantCulture), 100, 149)
        );
    }

    [Fact]
    public async Task A_consumer_protocol_group_is_listed_described_and_deleted()
    {
        const string topic = "kip848-seen";
        await Client.CreateTopicAsync(Bootstrap, topic, 2);
        using var admin = Client.Admin(Bootstrap);
        using (var member = Start(topic))
        {
            await GroupClient.UntilAsync("it has everything", () => member.Assigned.Count == 2);
            var listed = await admin.ListConsumerGroupsAsync(
                new ListConsumerGroupsOptions { MatchTypes = [ConsumerGroupType.Consumer] }
            );
            Assert.Contains(listed.Valid, static group =>
                group is { GroupId: "kip848-seen", Type: ConsumerGroupType.Consumer, State: ConsumerGroupState.Stable }
            );
            var described = Assert.Single((await admin.DescribeConsumerGroupsAsync([topic])).ConsumerGroupDescriptions);
            Assert.Equal((ConsumerGroupState.Stable, "uniform"), (described.State, described.PartitionAssignor));
            Assert.Equal(2, Assert.Single(described.Members).Assignment.TopicPartitions.Count);
            await Assert.ThrowsAsync<DeleteGroupsException>(() => admin.DeleteGroupsAsync([topic]));
        }

        await admin.DeleteGroupsAsync([topic]);
        var unknown = await Assert.ThrowsAsync<DeleteGroupsException>(() => admin.DeleteGroupsAsync([topic]));
        Assert.Equal(ErrorCode.GroupIdNotFound, unknown.Results[0].Error.Code);
    }

    [Theory]
    [InlineData(PartitionAssignmentStrategy.Range)]
    [InlineData(PartitionAssignmentStrategy.CooperativeSticky)]
    [Slow(SlowBecause.RealTime)]
    public async Task A_group_changes_its_protocol_member_by_member_and_back(PartitionAssignmentStrategy strategy)
    {
        var topic = $"kip848-migrates-{strategy}";
        await Client.CreateTopicAsync(Bootstrap, topic, Partitions);
        await GroupClient.ProduceAsync(Bootstrap, topic, Partitions, 0, 120);
        using var first = StartClassic(topic, strategy);
        using var second = StartClassic(topic, strategy);
        await GroupLife.UntilShared([first, second]);

        // Upgrade: one more member, of the new protocol.
        using var third = Start(topic);
        await GroupLife.UntilShared([first, second, third]);
        await GroupClient.ProduceAsync(Bootstrap, topic, Partitions, 120, 120);
        await GroupClient.UntilAsync("what came meanwhile is read", () =>
            GroupLife.ReadBy([first, second, third]).Distinct().Count() == 240
        );
        Assert.Equal(ConsumerGroupType.Consumer, await TypeOfAsync(topic));

        // The classic members are replaced, one by one.
        first.Dispose();
        using var fourth = Start(topic);
        await GroupLife.UntilShared([second, third, fourth]);
        await GroupClient.ProduceAsync(Bootstrap, topic, Partitions, 240, 120);

        // Downgrade: the members of the new protocol leave.
        third.Dispose();
        fourth.Dispose();
        await GroupLife.UntilShared([second]);
        await GroupClient.ProduceAsync(Bootstrap, topic, Partitions, 360, 120);

        await GroupClient.UntilAsync("no record is skipped", () =>
            GroupLife.ReadBy([first, second, third, fourth]).Distinct().Count() == 480
        );
        Assert.Equal(ConsumerGroupType.Classic, await TypeOfAsync(topic));
        Assert.All<GroupClient>([first, second, third, fourth], static member => Assert.Null(member.Failure));
    }

    [Fact]
    public async Task Members_go_on_where_they_were_when_the_broker_comes_back()
    {
        var life = new ConsumerGroupsBroker();
        await life.InitializeAsync();
        await using var broker = life.Broker;
        await Client.CreateTopicAsync(broker.Bootstrap, "kip848-resumed", 3);
        await GroupClient.ProduceAsync(broker.Bootstrap, "kip848-resumed", 3, 0, 300);
        using var member = new GroupClient(broker.Bootstrap, "kip848-resumed", "kip848-resumed", static config =>
        {
            GroupClient.ByConsumerProtocol(config);
            config.ReconnectBackoffMs = 10;
            config.ReconnectBackoffMaxMs = 100;
        });
        await GroupClient.UntilAsync("all is read", () => member.Read.Count == 300);
        var assignments = member.Assignments;

        await broker.RestartAsync();
        await GroupClient.ProduceAsync(broker.Bootstrap, "kip848-resumed", 3, 300, 300);

        await GroupClient.UntilAsync("the rest is read", () =>
            member.Read.Select(static row => row.Value).Distinct().Count() == 600
        );
        Assert.Equal(assignments, member.Assignments);
        Assert.Null(member.Failure);
    }

    /// <summary>The library has no name for INVALID_REGULAR_EXPRESSION.</summary>
    private static bool IsRefusal(Error error) => (int)error.Code == 128;

    private async Task<ConsumerGroupType> TypeOfAsync(string group)
    {
        using var admin = Client.Admin(Bootstrap);
        return (await admin.ListConsumerGroupsAsync()).Valid.Single(row => row.GroupId == group).Type;
    }

    private GroupClient Start(
        string topic,
        Action<ConsumerConfig>? configure = null,
        string? group = null,
        string? assignor = null
    ) => new(Bootstrap, group ?? topic, topic, config =>
        {
            GroupClient.ByConsumerProtocol(config);
            config.GroupRemoteAssignor = assignor;
            configure?.Invoke(config);
        });

    private GroupClient StartClassic(string topic, PartitionAssignmentStrategy strategy) =>
        new(Bootstrap, topic, topic, config => config.PartitionAssignmentStrategy = strategy);
}
