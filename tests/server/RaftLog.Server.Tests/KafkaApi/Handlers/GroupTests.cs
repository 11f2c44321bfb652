using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Security.Authorization;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Handlers;

/// <summary>Requests to group coordinators over a socket, in every version.</summary>
public sealed class GroupTests
{
    private const string Group = "g";

    [Fact]
    public async Task FindCoordinator_creates_the_topic_and_names_the_leader_in_every_version()
    {
        await using var broker = await StartAsync();
        using var client = await broker.ConnectAsync();

        for (short version = 0; version <= 6; version++)
        {
            var request =
                version >= 4
                    ? new FindCoordinatorRequest { CoordinatorKeys = [Group, "h"] }
                    : new FindCoordinatorRequest { Key = Group };
            var response = await client.RoundTripAsync<FindCoordinatorRequest, FindCoordinatorResponse>(
                request,
                version
            );
            var rows =
                version >= 4
                    ? response
                        .Coordinators.Select(static row => (row.ErrorCode, row.NodeId, row.Host, row.Port))
                        .ToList()
                    : [(response.ErrorCode, response.NodeId, response.Host, response.Port)];
            Assert.All(rows, static row => Assert.Equal((ErrorCode.None, 1, "broker.test", 19092), row));
            Assert.Equal(version >= 4 ? 2 : 1, rows.Count);
        }

        Assert.True(broker.Cluster.Image.TryGetTopic(TopicNames.ConsumerOffsets, out var topic));
        Assert.Equal((4, true), (topic.Partitions.Length, topic.IsInternal));
    }

    [Theory]
    [InlineData(2, 6, ErrorCode.InvalidRequest)]
    [InlineData(7, 1, ErrorCode.InvalidRequest)]
    public async Task Other_kinds_of_coordinators_are_refused(sbyte keyType, short version, ErrorCode expected)
    {
        await using var broker = await StartAsync();
        using var client = await broker.ConnectAsync();
        var request = new FindCoordinatorRequest
        {
            Key = "tx",
            CoordinatorKeys = ["tx"],
            KeyType = keyType,
        };
        if (version >= 4)
            request.Key = "";
        else
            request.CoordinatorKeys = [];

        var response = await client.RoundTripAsync<FindCoordinatorRequest, FindCoordinatorResponse>(request, version);

        Assert.Equal(expected, version >= 4 ? response.Coordinators[0].ErrorCode : response.ErrorCode);
    }

    [Fact]
    public async Task Offsets_go_in_and_out_in_every_version()
    {
        await using var broker = await StartAsync();
        using var client = await broker.ConnectAsync();
        var id = await CreateTopicAsync(broker, "orders", 2);
        await FindAsync(client);

        for (short version = 2; version <= 10; version++)
        {
            var commit = await client.RoundTripAsync<OffsetCommitRequest, OffsetCommitResponse>(
                Commit(version, id, 100 + version),
                version
            );
            Assert.Equal(
                [ErrorCode.None, ErrorCode.UnknownTopicOrPartition],
                commit.Topics[0].Partitions.Select(static row => row.ErrorCode)
            );
            for (short fetched = 1; fetched <= 10; fetched++)
            {
                var (offset, epoch, metadata) = await FetchAsync(client, fetched, id);
                Assert.Equal((100L + version, "mine"), (offset, metadata));
                if (fetched >= 5)
                    Assert.Equal(version >= 6 ? 3 : -1, epoch);
            }
        }
    }

    [Fact]
    public async Task Commits_of_many_groups_at_once_on_many_connections_all_get_responses()
    {
        await using var broker = await StartAsync();
        var id = await CreateTopicAsync(broker, "orders", 2);
        var clients = new List<RawClient>();
        for (var i = 0; i < 8; i++)
            clients.Add(await broker.ConnectAsync());
        await FindAsync(clients[0]);

        await Task.WhenAll(
            clients.Select(
                (client, number) =>
                    Task.Run(
                        async () =>
                        {
                            for (var i = 0; i < 300; i++)
                                await client.SendAsync(Commit(8, id, i, $"group-{number}-{i % 20}"), 8);
                            for (var i = 0; i < 300; i++)
                            {
                                var response = await client.ReadAsync<OffsetCommitResponse>();
                                Assert.Equal(ErrorCode.None, response.Topics[0].Partitions[0].ErrorCode);
                            }
                        },
                        TestContext.Current.CancellationToken
                    )
            )
        );

        for (var number = 0; number < clients.Count; number++)
        {
            for (var i = 280; i < 300; i++)
                Assert.Equal(i, (await FetchAsync(clients[0], 8, id, $"group-{number}-{i % 20}")).Offset);
        }

        clients.ForEach(static client => client.Dispose());
    }

    [Fact]
    public async Task Topics_that_do_not_exist_are_refused_one_by_one_and_in_order()
    {
        await using var broker = await StartAsync();
        using var client = await broker.ConnectAsync();
        await CreateTopicAsync(broker, "b", 1);
        await FindAsync(client);
        var request = new OffsetCommitRequest
        {
            GroupId = Group,
            GenerationIdOrMemberEpoch = -1,
            Topics =
            [
                new() { Name = "a", Partitions = [new() { PartitionIndex = 0, CommittedOffset = 1 }] },
                new()
                {
                    Name = "b",
                    Partitions =
                    [
                        new()
                        {
                            PartitionIndex = 0,
                            CommittedOffset = 2,
                            CommittedMetadata = new string('x', 5000),
                        },
                        new() { PartitionIndex = 0, CommittedOffset = 3 },
                    ],
                },
            ],
        };

        var response = await client.RoundTripAsync<OffsetCommitRequest, OffsetCommitResponse>(request, 8);

        Assert.Equal(["a", "b"], response.Topics.Select(static topic => topic.Name));
        Assert.Equal(
            [ErrorCode.UnknownTopicOrPartition, ErrorCode.OffsetMetadataTooLarge, ErrorCode.None],
            response.Topics.SelectMany(static topic => topic.Partitions).Select(static row => row.ErrorCode)
        );
    }

    [Fact]
    public async Task Unknown_topic_ids_are_named_as_such()
    {
        await using var broker = await StartAsync();
        using var client = await broker.ConnectAsync();
        await FindAsync(client);
        var unknown = Guid.NewGuid();

        var commit = await client.RoundTripAsync<OffsetCommitRequest, OffsetCommitResponse>(Commit(10, unknown, 1), 10);
        var fetch = await client.RoundTripAsync<OffsetFetchRequest, OffsetFetchResponse>(
            new OffsetFetchRequest
            {
                Groups = [new() { GroupId = Group, Topics = [new() { TopicId = unknown, PartitionIndexes = [0] }] }],
            },
            10
        );

        Assert.All(commit.Topics[0].Partitions, static row => Assert.Equal(ErrorCode.UnknownTopicId, row.ErrorCode));
        var topic = Assert.Single(fetch.Groups[0].Topics);
        Assert.Equal((unknown, ErrorCode.UnknownTopicId), (topic.TopicId, topic.Partitions[0].ErrorCode));
    }

    [Fact]
    public async Task Before_the_topic_exists_nobody_coordinates_and_no_groups_are_listed()
    {
        await using var broker = await StartAsync();
        using var client = await broker.ConnectAsync();

        var heartbeat = await client.RoundTripAsync<HeartbeatRequest, HeartbeatResponse>(
            new HeartbeatRequest { GroupId = Group },
            4
        );
        var fetch = await client.RoundTripAsync<OffsetFetchRequest, OffsetFetchResponse>(
            new OffsetFetchRequest { GroupId = Group, Topics = [new() { Name = "t", PartitionIndexes = [0] }] },
            1
        );
        var list = await client.RoundTripAsync<ListGroupsRequest, ListGroupsResponse>(new ListGroupsRequest(), 5);

        Assert.Equal(ErrorCode.NotCoordinator, heartbeat.ErrorCode);

        // Those clients treat a response without an error as "nothing committed" (KP-66).
        Assert.Equal(ErrorCode.NotCoordinator, fetch.Topics[0].Partitions[0].ErrorCode);
        Assert.Equal((ErrorCode.None, 0), (list.ErrorCode, list.Groups.Count));
    }

    [Fact]
    public async Task A_join_that_waits_does_not_keep_what_is_behind_it_from_being_done()
    {
        await using var broker = await StartAsync(delayMs: 60_000);
        using var client = await broker.ConnectAsync();
        using var other = await broker.ConnectAsync();
        await CreateTopicAsync(broker, "orders", 1);
        await FindAsync(client);

        await client.SendAsync(Join(), 3);
        await client.SendAsync(Commit(8, Guid.Empty, 7, "someone-else"), 8);

        // The commit takes effect immediately, although its response is queued behind the join.
        await BrokerCluster.EventuallyAsync(async () =>
            await FetchAsync(other, 8, Guid.Empty, "someone-else") is (7, _, _)
        );
    }

    [Fact]
    public async Task Groups_are_described_listed_filtered_and_deleted_in_every_version()
    {
        await using var broker = await StartAsync();
        using var client = await broker.ConnectAsync();
        await CreateTopicAsync(broker, "orders", 1);
        await FindAsync(client);
        var joined = await client.RoundTripAsync<JoinGroupRequest, JoinGroupResponse>(Join(), 3);
        await client.RoundTripAsync<SyncGroupRequest, SyncGroupResponse>(
            new SyncGroupRequest
            {
                GroupId = Group,
                MemberId = joined.MemberId,
                GenerationId = 1,
                Assignments = [new() { MemberId = joined.MemberId, Assignment = "x"u8.ToArray() }],
            },
            3
        );

        for (short version = 0; version <= 6; version++)
        {
            var request = new DescribeGroupsRequest
            {
                Groups = [Group, "none"],
                IncludeAuthorizedOperations = version >= 3,
            };
            var response = await client.RoundTripAsync<DescribeGroupsRequest, DescribeGroupsResponse>(request, version);
            Assert.Equal(["Stable", "Dead"], response.Groups.Select(static row => row.GroupState));
            Assert.Equal(
                [ErrorCode.None, version >= 6 ? ErrorCode.GroupIdNotFound : ErrorCode.None],
                response.Groups.Select(static row => row.ErrorCode)
            );
            Assert.Equal("/127.0.0.1", response.Groups[0].Members[0].ClientHost);
            const int All = (1 << 3) | (1 << 6) | (1 << 8) | (1 << 10) | (1 << 11);
            const int Unknown = int.MinValue;
            if (version >= 3)
                Assert.Equal(
                    [All, version >= 6 ? Unknown : All],
                    response.Groups.Select(static row => row.AuthorizedOperations)
                );
            await broker.Metrics.WaitForAsync(metrics =>
                metrics.Answered.Count(static a => a.Api == ApiKey.DescribeGroups) == version + 1
            );
            Assert.Equal(
                version >= 6 ? ErrorCode.GroupIdNotFound : ErrorCode.None,
                broker.Metrics.Answered.Last(static a => a.Api == ApiKey.DescribeGroups).Error
            );
        }

        for (short version = 0; version <= 5; version++)
        {
            Assert.Single(
                (
                    await client.RoundTripAsync<ListGroupsRequest, ListGroupsResponse>(new ListGroupsRequest(), version)
                ).Groups
            );
        }

        Assert.Empty(
            (
                await client.RoundTripAsync<ListGroupsRequest, ListGroupsResponse>(
                    new ListGroupsRequest { StatesFilter = ["Empty"] },
                    4
                )
            ).Groups
        );
        Assert.Single(
            (
                await client.RoundTripAsync<ListGroupsRequest, ListGroupsResponse>(
                    new ListGroupsRequest { StatesFilter = ["stable"], TypesFilter = ["Classic"] },
                    5
                )
            ).Groups
        );
        Assert.Empty(
            (
                await client.RoundTripAsync<ListGroupsRequest, ListGroupsResponse>(
                    new ListGroupsRequest { TypesFilter = ["consumer"] },
                    5
                )
            ).Groups
        );
        for (short version = 0; version <= 2; version++)
        {
            var response = await client.RoundTripAsync<DeleteGroupsRequest, DeleteGroupsResponse>(
                new DeleteGroupsRequest { GroupsNames = [Group, "none"] },
                version
            );
            Assert.Equal(
                [ErrorCode.NonEmptyGroup, ErrorCode.GroupIdNotFound],
                response.Results.Select(static row => row.ErrorCode)
            );
        }
    }

    [Fact]
    public async Task A_user_without_access_to_a_group_learns_nothing_of_it()
    {
        await using var broker = await StartAsync(new Denies(AclResource.Group));
        using var client = await broker.ConnectAsync();
        await CreateTopicAsync(broker, "orders", 1);

        Assert.Equal(
            ErrorCode.GroupAuthorizationFailed,
            (await client.RoundTripAsync<JoinGroupRequest, JoinGroupResponse>(Join(), 9)).ErrorCode
        );
        Assert.Equal(
            ErrorCode.GroupAuthorizationFailed,
            (
                await client.RoundTripAsync<SyncGroupRequest, SyncGroupResponse>(
                    new SyncGroupRequest { GroupId = Group },
                    5
                )
            ).ErrorCode
        );
        Assert.Equal(
            ErrorCode.GroupAuthorizationFailed,
            (
                await client.RoundTripAsync<HeartbeatRequest, HeartbeatResponse>(
                    new HeartbeatRequest { GroupId = Group },
                    4
                )
            ).ErrorCode
        );
        Assert.Equal(
            ErrorCode.GroupAuthorizationFailed,
            (
                await client.RoundTripAsync<LeaveGroupRequest, LeaveGroupResponse>(
                    new LeaveGroupRequest { GroupId = Group },
                    5
                )
            ).ErrorCode
        );
        Assert.Equal(
            ErrorCode.GroupAuthorizationFailed,
            (await client.RoundTripAsync<OffsetCommitRequest, OffsetCommitResponse>(Commit(8, Guid.Empty, 1), 8))
                .Topics[0]
                .Partitions[0]
                .ErrorCode
        );
        Assert.Equal(
            ErrorCode.GroupAuthorizationFailed,
            (
                await client.RoundTripAsync<OffsetDeleteRequest, OffsetDeleteResponse>(
                    new OffsetDeleteRequest { GroupId = Group },
                    0
                )
            ).ErrorCode
        );
        Assert.Equal(
            ErrorCode.GroupAuthorizationFailed,
            (
                await client.RoundTripAsync<FindCoordinatorRequest, FindCoordinatorResponse>(
                    new FindCoordinatorRequest { Key = Group },
                    3
                )
            ).ErrorCode
        );
        Assert.Equal(
            ErrorCode.GroupAuthorizationFailed,
            (
                await client.RoundTripAsync<DescribeGroupsRequest, DescribeGroupsResponse>(
                    new DescribeGroupsRequest { Groups = [Group] },
                    6
                )
            )
                .Groups[0]
                .ErrorCode
        );
        Assert.Equal(
            ErrorCode.GroupAuthorizationFailed,
            (
                await client.RoundTripAsync<DeleteGroupsRequest, DeleteGroupsResponse>(
                    new DeleteGroupsRequest { GroupsNames = [Group] },
                    2
                )
            )
                .Results[0]
                .ErrorCode
        );
        Assert.Equal(
            ErrorCode.GroupAuthorizationFailed,
            (
                await client.RoundTripAsync<OffsetFetchRequest, OffsetFetchResponse>(
                    new OffsetFetchRequest { GroupId = Group, Topics = null },
                    7
                )
            ).ErrorCode
        );
    }

    [Fact]
    public async Task Unauthorized_topics_get_errors_in_request_order()
    {
        await using var broker = await StartAsync(new Denies(AclResource.Topic, "secret"));
        using var client = await broker.ConnectAsync();
        await CreateTopicAsync(broker, "orders", 1);
        await CreateTopicAsync(broker, "secret", 1);
        await FindAsync(client);
        var request = new OffsetFetchRequest
        {
            GroupId = Group,
            Topics =
            [
                new() { Name = "secret", PartitionIndexes = [0] },
                new() { Name = "orders", PartitionIndexes = [0] },
            ],
        };

        var response = await client.RoundTripAsync<OffsetFetchRequest, OffsetFetchResponse>(request, 7);

        Assert.Equal(
            [("secret", ErrorCode.TopicAuthorizationFailed), ("orders", ErrorCode.None)],
            response.Topics.Select(static topic => (topic.Name, topic.Partitions[0].ErrorCode))
        );
    }

    private static Task<TestBroker> StartAsync(IAuthorizer? authorizer = null, int delayMs = 0) =>
        TestBroker.StartAsync(
            new TestBrokerOptions
            {
                Authorizer = authorizer,
                Alter = options =>
                {
                    options.Listeners[0].Advertised = "broker.test:19092";
                    options.Groups["group.initial.rebalance.delay.ms"] = $"{delayMs}";
                    options.Groups["offsets.topic.num.partitions"] = "4";
                },
            }
        );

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

    private static async Task FindAsync(RawClient client) =>
        Assert.Equal(
            ErrorCode.None,
            (
                await client.RoundTripAsync<FindCoordinatorRequest, FindCoordinatorResponse>(
                    new FindCoordinatorRequest { Key = Group },
                    3
                )
            ).ErrorCode
        );

    private static JoinGroupRequest Join() =>
        new()
        {
            GroupId = Group,
            SessionTimeoutMs = 10_000,
            RebalanceTimeoutMs = 60_000,
            ProtocolType = "consumer",
            Protocols = [new() { Name = "range", Metadata = "m"u8.ToArray() }],
        };

    private static OffsetCommitRequest Commit(short version, Guid id, long offset, string group = Group)
    {
        var topic = new OffsetCommitRequest.Topic
        {
            Partitions =
            [
                new()
                {
                    PartitionIndex = 0,
                    CommittedOffset = offset,
                    CommittedLeaderEpoch = version >= 6 ? 3 : -1,
                    CommittedMetadata = "mine",
                },
                new() { PartitionIndex = 9, CommittedOffset = offset },
            ],
        };
        if (version >= 10)
            topic.TopicId = id;
        else
            topic.Name = "orders";
        return new OffsetCommitRequest
        {
            GroupId = group,
            GenerationIdOrMemberEpoch = -1,
            Topics = [topic],
        };
    }

    private static async Task<(long Offset, int Epoch, string? Metadata)> FetchAsync(
        RawClient client,
        short version,
        Guid id,
        string group = Group
    )
    {
        if (version >= 8)
        {
            var asked = new OffsetFetchRequest.TopicsRow { PartitionIndexes = [0] };
            if (version >= 10)
                asked.TopicId = id;
            else
                asked.Name = "orders";
            var batched = await client.RoundTripAsync<OffsetFetchRequest, OffsetFetchResponse>(
                new OffsetFetchRequest { Groups = [new() { GroupId = group, Topics = [asked] }] },
                version
            );
            var found = batched.Groups[0].Topics[0].Partitions[0];
            return (found.CommittedOffset, found.CommittedLeaderEpoch, found.Metadata);
        }

        var response = await client.RoundTripAsync<OffsetFetchRequest, OffsetFetchResponse>(
            new OffsetFetchRequest { GroupId = group, Topics = [new() { Name = "orders", PartitionIndexes = [0] }] },
            version
        );
        var row = response.Topics[0].Partitions[0];
        return (row.CommittedOffset, row.CommittedLeaderEpoch, row.Metadata);
    }

    /// <summary>Denies all operations on one resource type, or on one resource.</summary>
    private sealed class Denies(AclResource resource, string? name = null) : IAuthorizer
    {
        public bool HasAcls => true;

        public bool Allows(
            IAuthorizableRequest context,
            AclOperation operation,
            AclResource asked,
            string askedName,
            OnDenial onDenial
        ) => asked != resource || (name is not null && askedName != name);

        public bool AllowsAny(IAuthorizableRequest context, AclOperation operation, AclResource asked) =>
            asked != resource;
    }
}
