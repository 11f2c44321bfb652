using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Security.Authorization;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Handlers;

/// <summary>ConsumerGroupHeartbeat and ConsumerGroupDescribe over a socket.</summary>
public sealed class ConsumerGroupTests
{
    private const string Group = "g";

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_member_joins_reads_commits_and_leaves_in_every_version(short version)
    {
        await using var broker = await StartAsync();
        using var client = await broker.ConnectAsync();
        var topic = await CreateTopicAsync(broker, "orders", 2);

        var joined = await BeatAsync(client, Join(version), version);

        Assert.Equal((ErrorCode.None, 1, 5000), (joined.ErrorCode, joined.MemberEpoch, joined.HeartbeatIntervalMs));
        var assigned = Assert.Single(joined.Assignment!.TopicPartitions); // set on a join
        Assert.Equal(topic, assigned.TopicId);
        Assert.Equal([0, 1], assigned.Partitions);
        var memberId = joined.MemberId!; // sent by the client or generated
        var beat = await BeatAsync(
            client,
            new ConsumerGroupHeartbeatRequest
            {
                GroupId = Group,
                MemberId = memberId,
                MemberEpoch = 1,
            },
            version
        );
        Assert.Equal((ErrorCode.None, 1, null), (beat.ErrorCode, beat.MemberEpoch, beat.Assignment));
        var row = Assert.Single((await DescribeAsync(client, version)).Groups);
        Assert.Equal(
            ("Stable", 1, "orders"),
            (row.GroupState, row.GroupEpoch, row.Members[0].Assignment.TopicPartitions[0].TopicName)
        );
        Assert.Equal(version == 0 ? -1 : 1, row.Members[0].MemberType);

        Assert.Equal(ErrorCode.None, await CommitAsync(client, memberId, 1));
        Assert.Equal(ErrorCode.StaleMemberEpoch, await CommitAsync(client, memberId, 2));
        var gone = await BeatAsync(
            client,
            new ConsumerGroupHeartbeatRequest
            {
                GroupId = Group,
                MemberId = memberId,
                MemberEpoch = -1,
            },
            version
        );
        Assert.Equal((ErrorCode.None, -1), (gone.ErrorCode, gone.MemberEpoch));
    }

    [Fact]
    public async Task A_new_topic_is_assigned_to_the_next_joining_member()
    {
        await using var broker = await StartAsync();
        using var client = await broker.ConnectAsync();
        await CreateTopicAsync(broker, "other", 1);
        Assert.Empty((await BeatAsync(client, Join(1), 1)).Assignment!.TopicPartitions); // set on a join

        var topic = await CreateTopicAsync(broker, "orders", 1);

        var beat = await BeatAsync(
            client,
            new ConsumerGroupHeartbeatRequest
            {
                GroupId = Group,
                MemberId = "m",
                MemberEpoch = 1,
            },
            1
        );
        Assert.Equal(topic, Assert.Single(beat.Assignment!.TopicPartitions).TopicId); // set when it changes
    }

    [Fact]
    public async Task Without_the_feature_heartbeats_are_refused()
    {
        await using var broker = await StartAsync();
        using var client = await broker.ConnectAsync();
        await broker.Cluster.DecideAsync(
            static machine => machine.DecideUpdateFeatures([new FeatureUpdate("group.version", 0)], false),
            TestContext.Current.CancellationToken
        );

        Assert.Equal(ErrorCode.UnsupportedVersion, (await BeatAsync(client, Join(1), 1)).ErrorCode);
    }

    [Theory]
    [InlineData("g", ErrorCode.GroupAuthorizationFailed)]
    [InlineData("orders", ErrorCode.TopicAuthorizationFailed)]
    public async Task Unauthorized_access_is_rejected(string name, ErrorCode expected)
    {
        var authorizer = new RecordingAuthorizer();
        await using var broker = await StartAsync(authorizer);
        using var client = await broker.ConnectAsync();
        await CreateTopicAsync(broker, "orders", 1);
        await BeatAsync(client, Join(1), 1);
        authorizer.Forbids = (_, asked) => asked == name;

        Assert.Equal(expected, (await BeatAsync(client, Join(1), 1)).ErrorCode);
        Assert.Equal(expected, Assert.Single((await DescribeAsync(client, 1)).Groups).ErrorCode);
    }

    [Fact]
    public async Task Topics_the_client_may_not_see_match_no_expression()
    {
        await using var broker = await StartAsync(
            new RecordingAuthorizer
            {
                Forbids = static (check, name) => check.Resource == AclResource.Topic && name == "orders-b",
            }
        );
        using var client = await broker.ConnectAsync();
        var topic = await CreateTopicAsync(broker, "orders-a", 1);
        await CreateTopicAsync(broker, "orders-b", 1);
        var join = Join(1);
        (join.SubscribedTopicNames, join.SubscribedTopicRegex) = (null, "orders-.*");

        // A join response always has an assignment.
        Assert.Equal(topic, Assert.Single((await BeatAsync(client, join, 1)).Assignment!.TopicPartitions).TopicId);
    }

    [Fact]
    public async Task The_coordinator_serves_other_clients_while_an_expression_is_matched()
    {
        var authorizer = new RecordingAuthorizer();
        await using var broker = await StartAsync(authorizer);
        using var subscriber = await broker.ConnectAsync();
        using var other = await broker.ConnectAsync();
        await CreateTopicAsync(broker, "orders", 1);
        await CreateTopicAsync(broker, "slow", 1);
        var isMatching = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var mayFinish = new ManualResetEventSlim();
        var cancellation = TestContext.Current.CancellationToken;
        authorizer.Forbids = (_, name) =>
            name == "slow" && isMatching.TrySetResult() && !mayFinish.Wait(TimeSpan.FromSeconds(30), cancellation);
        var join = Join(1);
        (join.SubscribedTopicNames, join.SubscribedTopicRegex) = (null, "s.*");

        await subscriber.SendAsync(join, 1);
        await subscriber.SendAsync(
            new ConsumerGroupHeartbeatRequest
            {
                GroupId = Group,
                MemberId = join.MemberId,
                MemberEpoch = -1,
            },
            1
        );
        await isMatching.Task.WaitAsync(cancellation);
        var committed = await CommitAsync(other, "", -1);
        mayFinish.Set();

        Assert.Equal(ErrorCode.None, committed);
        // A join response always has an assignment.
        Assert.Single((await subscriber.ReadAsync<ConsumerGroupHeartbeatResponse>()).Assignment!.TopicPartitions);
        // The leave did not overtake the join.
        Assert.Equal(ErrorCode.None, (await subscriber.ReadAsync<ConsumerGroupHeartbeatResponse>()).ErrorCode);
    }

    [Fact]
    [Slow(SlowBecause.Exhaustive)]
    public async Task An_expression_is_rejected_only_beyond_the_full_budget()
    {
        await using var broker = await StartAsync();
        using var client = await broker.ConnectAsync();
        for (var i = 0; i < 30; i++)
            await CreateTopicAsync(broker, $"{i}".PadLeft(TopicNames.LengthMax, '0'), 1);
        var join = Join(1);

        join.SubscribedTopicRegex = "(.*.*.*.*.*.*){1000}";
        Assert.Equal(ErrorCode.InvalidRegularExpression, (await BeatAsync(client, join, 1)).ErrorCode);
        join.SubscribedTopicRegex = "(.*[0-7](.?){20}){40}";
        Assert.Equal(30, (await BeatAsync(client, join, 1)).Assignment?.TopicPartitions.Count);
    }

    [Fact]
    public async Task A_nonexistent_group_is_described_as_such()
    {
        await using var broker = await StartAsync();
        using var client = await broker.ConnectAsync();

        var row = Assert.Single((await DescribeAsync(client, 1)).Groups);

        Assert.Equal((ErrorCode.GroupIdNotFound, "Group g not found."), (row.ErrorCode, row.ErrorMessage));
    }

    private static async Task<TestBroker> StartAsync(IAuthorizer? authorizer = null)
    {
        var broker = await TestBroker.StartAsync(
            new TestBrokerOptions
            {
                Authorizer = authorizer,
                Alter = static options => options.Groups["offsets.topic.num.partitions"] = "4",
            }
        );
        using var client = await broker.ConnectAsync();
        var found = await client.RoundTripAsync<FindCoordinatorRequest, FindCoordinatorResponse>(
            new FindCoordinatorRequest { Key = Group },
            3
        );
        Assert.Equal(ErrorCode.None, found.ErrorCode);
        return broker;
    }

    private static async Task<Guid> CreateTopicAsync(TestBroker broker, string name, int partitions)
    {
        var id = broker.Cluster.NewTopicId();
        await broker.Cluster.DecideAsync(
            machine =>
                machine.DecideCreateTopics(
                    [
                        new NewTopic
                        {
                            Name = name,
                            Id = id,
                            Partitions = partitions,
                            ReplicationFactor = 1,
                        },
                    ],
                    validateOnly: false
                ),
            TestContext.Current.CancellationToken
        );
        return id;
    }

    private static ConsumerGroupHeartbeatRequest Join(short version) =>
        new()
        {
            GroupId = Group,
            MemberId = version == 0 ? "" : "m",
            RebalanceTimeoutMs = 60_000,
            SubscribedTopicNames = ["orders"],
            TopicPartitions = [],
        };

    private static Task<ConsumerGroupHeartbeatResponse> BeatAsync(
        RawClient client,
        ConsumerGroupHeartbeatRequest request,
        short version
    ) => client.RoundTripAsync<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>(request, version);

    private static Task<ConsumerGroupDescribeResponse> DescribeAsync(RawClient client, short version) =>
        client.RoundTripAsync<ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse>(
            new ConsumerGroupDescribeRequest { GroupIds = [Group] },
            version
        );

    private static async Task<ErrorCode> CommitAsync(RawClient client, string memberId, int epoch)
    {
        var request = new OffsetCommitRequest
        {
            GroupId = Group,
            MemberId = memberId,
            GenerationIdOrMemberEpoch = epoch,
            Topics =
            [
                new()
                {
                    Name = "orders",
                    Partitions =
                    [
                        new()
                        {
                            PartitionIndex = 0,
                            CommittedOffset = 7,
                            CommittedMetadata = "",
                        },
                    ],
                },
            ],
        };
        var response = await client.RoundTripAsync<OffsetCommitRequest, OffsetCommitResponse>(request, 9);
        return Assert.Single(Assert.Single(response.Topics).Partitions).ErrorCode;
    }
}
