using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Security.Authorization;
using RaftLog.Server.Tests.KafkaApi.Handlers.Admin;
using RaftLog.TestKit.Brokers;
using static RaftLog.Protocol.AclOperation;

namespace RaftLog.Server.Tests.Security.Authorization;

/// <summary>
/// Every served API with the permissions it requires. The topics and the group in the requests are created beforehand.
/// </summary>
internal static class AccessTable
{
    internal const string Topic = "orders";
    internal const string Group = "billing";

    private const sbyte GroupType = 32;
    private const string NoTopic = nameof(ErrorCode.TopicAuthorizationFailed);
    private const string NoGroup = nameof(ErrorCode.GroupAuthorizationFailed);
    private const string NoCluster = nameof(ErrorCode.ClusterAuthorizationFailed);

    /// <summary>Topics that are deleted.</summary>
    internal static string[] Doomed { get; } = ["doomed-by-name", "doomed-by-id", "doomed-by-cluster-acl"];

    internal static IReadOnlyList<AccessCase> Cases { get; } =
    [
        .. Records(),
        .. Topics(),
        .. Configs(),
        .. ClusterApis(),
        .. Groups(),
        .. TransactionAccess.Cases(),
        .. ShareGroupAccess.Cases(),
    ];

    private static IEnumerable<AccessCase> Records() =>
        [
            new("produce", ApiKey.Produce, 9, _ => Batches.Produce(Topic, 0, Batches.Of("a")), "", OnTopic(Write)),
            new("fetch", ApiKey.Fetch, 12, _ => Batches.Fetch(Topic, 0, 0), "", OnTopic(Read)),
            new(
                "produce by id",
                ApiKey.Produce,
                13,
                ids => ById(Batches.Produce("", 0, Batches.Of("a")), ids(Topic)),
                "",
                OnTopic(Write)
            ),
            new("fetch by id", ApiKey.Fetch, 13, ids => ById(Batches.Fetch("", 0, 0), ids(Topic)), "", OnTopic(Read)),
            new(
                "list offsets",
                ApiKey.ListOffsets,
                7,
                _ => new ListOffsetsRequest
                {
                    ReplicaId = -1,
                    Topics = [new() { Name = Topic, Partitions = [new() { Timestamp = -1 }] }],
                },
                "",
                OnTopic(Describe)
            ),
            new(
                "find the end of an epoch",
                ApiKey.OffsetForLeaderEpoch,
                4,
                _ => new OffsetForLeaderEpochRequest
                {
                    ReplicaId = -1,
                    Topics = [new() { Topic = Topic, Partitions = [new()] }],
                },
                "",
                OnTopic(Describe)
            ),
            new(
                "find the end of an epoch as a broker",
                ApiKey.OffsetForLeaderEpoch,
                4,
                _ => new OffsetForLeaderEpochRequest
                {
                    ReplicaId = -1,
                    Topics = [new() { Topic = Topic, Partitions = [new()] }],
                },
                "",
                OnCluster(ClusterAction, NoTopic)
            ),
            new(
                "describe producers",
                ApiKey.DescribeProducers,
                0,
                _ => new DescribeProducersRequest { Topics = [new() { Name = Topic, PartitionIndexes = [0] }] },
                "",
                OnTopic(Read)
            ),
            new(
                "delete records",
                ApiKey.DeleteRecords,
                2,
                _ => AdminRequests.DeleteRecords(Topic, (0, 0)),
                "",
                OnTopic(Delete)
            ),
            new("get a producer id", ApiKey.InitProducerId, 4, _ => ProducerId, "", OnCluster(IdempotentWrite)),
            new(
                "get a producer id for some topic",
                ApiKey.InitProducerId,
                4,
                _ => ProducerId,
                "",
                OnTopic(Write, "anything", NoCluster)
            ),
        ];

    private static IEnumerable<AccessCase> Topics() =>
        [
            new("see a topic", ApiKey.Metadata, 9, _ => Metadata(Topic), "", OnTopic(Describe)),
            new(
                "see a topic by id",
                ApiKey.Metadata,
                12,
                ids => new MetadataRequest { Topics = [new() { Name = null, TopicId = ids(Topic) }] },
                $" {Topic}",
                OnTopic(Describe, Topic, $"{NoTopic} null")
            )
            {
                Sees = static response =>
                    $"{ResponseInspector.ErrorsIn(response)} {((MetadataResponse)response).Topics.Single().Name ?? "null"}",
            },
            new(
                "see all topics",
                ApiKey.Metadata,
                9,
                _ => new MetadataRequest { Topics = null },
                Topic,
                OnTopic(Describe, Topic, "")
            )
            {
                Sees = static response =>
                    string.Join(' ', ((MetadataResponse)response).Topics.Select(static topic => topic.Name)),
            },
            new(
                "create a topic by asking for it",
                ApiKey.Metadata,
                9,
                _ => Metadata("asked-for", creates: true),
                "",
                OnTopic(Describe, "asked-for"),
                OnTopic(Create, "asked-for")
            ),
            new(
                "create any topic by asking for it",
                ApiKey.Metadata,
                9,
                _ => Metadata("asked-for-too", creates: true),
                "",
                OnTopic(Describe, "asked-for-too"),
                OnCluster(Create, NoTopic)
            ),
            new(
                "describe a topic's partitions",
                ApiKey.DescribeTopicPartitions,
                0,
                _ => AdminRequests.DescribePartitions(Topic),
                "",
                OnTopic(Describe)
            ),
            new(
                "describe all topics' partitions",
                ApiKey.DescribeTopicPartitions,
                0,
                _ => AdminRequests.DescribePartitions(),
                Topic,
                OnTopic(Describe, Topic, "")
            )
            {
                Sees = static response =>
                    string.Join(
                        ' ',
                        ((DescribeTopicPartitionsResponse)response).Topics.Select(static topic => topic.Name)
                    ),
            },
            new(
                "create a topic",
                ApiKey.CreateTopics,
                7,
                _ => Creation("created"),
                "",
                OnTopic(Create, "created"),
                OnTopic(DescribeConfigs, "created")
            ),
            new(
                "create any topic",
                ApiKey.CreateTopics,
                7,
                _ => Creation("created-too"),
                "",
                OnCluster(Create, NoTopic),
                OnTopic(DescribeConfigs, "created-too")
            ),
            new(
                "delete a topic",
                ApiKey.DeleteTopics,
                6,
                _ => AdminRequests.DeleteByName(Doomed[0]),
                "",
                OnTopic(Delete, Doomed[0])
            ),
            new(
                "delete a topic by id",
                ApiKey.DeleteTopics,
                6,
                ids => AdminRequests.DeleteById(ids(Doomed[1])),
                $" {Doomed[1]}",
                OnTopic(Delete, Doomed[1], $"{NoTopic} null")
            )
            {
                Sees = static response =>
                    $"{ResponseInspector.ErrorsIn(response)} {((DeleteTopicsResponse)response).Responses.Single().Name ?? "null"}",
            },
            new(
                "delete any topic",
                ApiKey.DeleteTopics,
                6,
                _ => AdminRequests.DeleteByName(Doomed[2]),
                "",
                OnCluster(Delete, NoTopic)
            ),
            new(
                "delete a topic that is not there",
                ApiKey.DeleteTopics,
                6,
                _ => AdminRequests.DeleteByName("nowhere"),
                nameof(ErrorCode.UnknownTopicOrPartition),
                OnTopic(Describe, "nowhere")
            ),
            new("add partitions", ApiKey.CreatePartitions, 3, _ => Growth(), "", OnTopic(Alter)),
        ];

    private static IEnumerable<AccessCase> Configs()
    {
        const sbyte OfTopic = AdminRequests.TopicType;
        const sbyte OfBroker = AdminRequests.BrokerType;
        return
        [
            new(
                "see a topic's configs",
                ApiKey.DescribeConfigs,
                4,
                _ => AdminRequests.DescribeConfigs(OfTopic, Topic),
                "",
                OnTopic(DescribeConfigs)
            ),
            new(
                "see a broker's configs",
                ApiKey.DescribeConfigs,
                4,
                _ => AdminRequests.DescribeConfigs(OfBroker, "1"),
                "",
                OnCluster(DescribeConfigs)
            ),
            new(
                "see a group's configs",
                ApiKey.DescribeConfigs,
                4,
                _ => AdminRequests.DescribeConfigs(GroupType, Group),
                "",
                OnGroup(DescribeConfigs)
            ),
            new(
                "change a topic's configs",
                ApiKey.IncrementalAlterConfigs,
                1,
                _ => AdminRequests.Change(OfTopic, Topic, (0, "retention.ms", "90000000")),
                "",
                OnTopic(AlterConfigs)
            ),
            new(
                "change the brokers' configs",
                ApiKey.IncrementalAlterConfigs,
                1,
                _ => AdminRequests.Change(OfBroker, "", (1, "log.cleaner.threads", null)),
                "",
                OnCluster(AlterConfigs)
            ),
            new(
                "change a group's configs",
                ApiKey.IncrementalAlterConfigs,
                1,
                _ => AdminRequests.Change(GroupType, Group, (1, "consumer.session.timeout.ms", null)),
                "",
                OnGroup(AlterConfigs)
            ),
            new(
                "replace a topic's configs",
                ApiKey.AlterConfigs,
                2,
                _ => AdminRequests.Replace(OfTopic, Topic, ("retention.ms", "90000000")),
                "",
                OnTopic(AlterConfigs)
            ),
            new(
                "replace the brokers' configs",
                ApiKey.AlterConfigs,
                2,
                _ => AdminRequests.Replace(OfBroker, ""),
                "",
                OnCluster(AlterConfigs)
            )
            {
                WorksInKafka = nameof(ErrorCode.InvalidConfig),
            },
            new(
                "replace a group's configs",
                ApiKey.AlterConfigs,
                2,
                _ => AdminRequests.Replace(GroupType, Group),
                "",
                OnGroup(AlterConfigs)
            ),
            new(
                "list what has configs",
                ApiKey.ListConfigResources,
                1,
                _ => new ListConfigResourcesRequest(),
                "",
                OnCluster(DescribeConfigs)
            ),
        ];
    }

    private static IEnumerable<AccessCase> ClusterApis()
    {
        return
        [
            Ordinary("describe rules", ApiKey.DescribeAcls, 3, Describe),
            new(
                "create rules",
                ApiKey.CreateAcls,
                3,
                _ => new CreateAclsRequest
                {
                    Creations =
                    [
                        new()
                        {
                            ResourceType = 2,
                            ResourceName = "unused",
                            Principal = "User:nobody",
                            Host = "*",
                            Operation = 3,
                            PermissionType = 3,
                        },
                    ],
                },
                "",
                OnCluster(Alter)
            ),
            new(
                "delete rules",
                ApiKey.DeleteAcls,
                3,
                _ => new DeleteAclsRequest
                {
                    Filters =
                    [
                        new()
                        {
                            ResourceTypeFilter = 2,
                            ResourceNameFilter = "unused",
                            PatternTypeFilter = 3,
                            Operation = 1,
                            PermissionType = 1,
                        },
                    ],
                },
                "",
                OnCluster(Alter)
            ),
            Ordinary("describe the log folders", ApiKey.DescribeLogDirs, 4, Describe),
            Ordinary(
                "move replicas between folders",
                ApiKey.AlterReplicaLogDirs,
                2,
                Alter,
                nameof(ErrorCode.LogDirNotFound)
            ),
            Ordinary("elect leaders", ApiKey.ElectLeaders, 2, Alter, nameof(ErrorCode.ElectionNotNeeded)),
            Ordinary("move replicas", ApiKey.AlterPartitionReassignments, 0, Alter),
            Ordinary("list moves of replicas", ApiKey.ListPartitionReassignments, 0, Describe),
            Ordinary("describe quotas", ApiKey.DescribeClientQuotas, 1, DescribeConfigs),
            new(
                "describe users",
                ApiKey.DescribeUserScramCredentials,
                0,
                _ => new DescribeUserScramCredentialsRequest { Users = [] },
                "",
                OnCluster(Describe)
            ),
            new(
                "change quotas",
                ApiKey.AlterClientQuotas,
                1,
                _ => AdminRequests.Ordinary(ApiKey.AlterClientQuotas, 1, Topic),
                "",
                OnCluster(AlterConfigs)
            ),
            Ordinary("change users", ApiKey.AlterUserScramCredentials, 0, Alter),
            Ordinary("describe the quorum", ApiKey.DescribeQuorum, 2, Describe),
            new(
                "change features",
                ApiKey.UpdateFeatures,
                2,
                _ => AdminRequests.Features(("no.such.feature", 1)),
                nameof(ErrorCode.InvalidUpdateVersion),
                OnCluster(Alter)
            ),
            new(
                "unregister a broker",
                ApiKey.UnregisterBroker,
                0,
                _ => new UnregisterBrokerRequest { BrokerId = 9 },
                nameof(ErrorCode.BrokerIdNotRegistered),
                OnCluster(Alter)
            ),
            new(
                "add a voter",
                ApiKey.AddRaftVoter,
                0,
                _ => new AddRaftVoterRequest
                {
                    VoterId = 9,
                    VoterDirectoryId = AdminHarness.DirectoryOf(9),
                    TimeoutMs = 1000,
                },
                nameof(ErrorCode.BrokerIdNotRegistered),
                OnCluster(Alter)
            )
            {
                WorksInKafka = nameof(ErrorCode.InvalidRequest),
            },
            new(
                "remove a voter",
                ApiKey.RemoveRaftVoter,
                0,
                _ => new RemoveRaftVoterRequest { VoterId = 9, VoterDirectoryId = AdminHarness.DirectoryOf(9) },
                nameof(ErrorCode.VoterNotFound),
                OnCluster(Alter)
            )
            {
                WorksInKafka = nameof(ErrorCode.UnsupportedVersion),
            },
            new(
                "see what one may do to the cluster",
                ApiKey.DescribeCluster,
                1,
                _ => new DescribeClusterRequest { IncludeClusterAuthorizedOperations = true, EndpointType = 1 },
                "256",
                OnCluster(Describe, "0")
            )
            {
                Sees = static response => $"{((DescribeClusterResponse)response).ClusterAuthorizedOperations}",
            },
        ];

        static AccessCase Ordinary(
            string title,
            ApiKey api,
            short version,
            AclOperation operation,
            string works = ""
        ) => new(title, api, version, _ => AdminRequests.Ordinary(api, version, Topic), works, OnCluster(operation));
    }

    private static IEnumerable<AccessCase> Groups() =>
        [
            new(
                "find a group's coordinator",
                ApiKey.FindCoordinator,
                4,
                _ => new FindCoordinatorRequest { CoordinatorKeys = [Group] },
                "",
                OnGroup(Describe)
            ),
            new(
                "join a group",
                ApiKey.JoinGroup,
                9,
                _ => new JoinGroupRequest
                {
                    GroupId = "joined",
                    SessionTimeoutMs = 10_000,
                    RebalanceTimeoutMs = 10_000,
                    ProtocolType = "consumer",
                    Protocols = [new() { Name = "range" }],
                },
                nameof(ErrorCode.MemberIdRequired),
                OnGroup(Read, "joined")
            ),
            new(
                "get an assignment",
                ApiKey.SyncGroup,
                5,
                _ => new SyncGroupRequest
                {
                    GroupId = Group,
                    MemberId = "m",
                    ProtocolType = "consumer",
                    ProtocolName = "range",
                },
                nameof(ErrorCode.UnknownMemberId),
                OnGroup(Read)
            ),
            new(
                "stay in a group",
                ApiKey.Heartbeat,
                4,
                _ => new HeartbeatRequest { GroupId = Group, MemberId = "m" },
                nameof(ErrorCode.UnknownMemberId),
                OnGroup(Read)
            ),
            new(
                "leave a group",
                ApiKey.LeaveGroup,
                5,
                _ => new LeaveGroupRequest { GroupId = Group, Members = [new() { MemberId = "m" }] },
                nameof(ErrorCode.UnknownMemberId),
                OnGroup(Read)
            ),
            new("commit offsets", ApiKey.OffsetCommit, 8, _ => Commit(Group), "", OnGroup(Read), OnTopic(Read)),
            new(
                "commit offsets by id",
                ApiKey.OffsetCommit,
                10,
                ids => Commit(Group, ids(Topic)),
                "",
                OnGroup(Read),
                OnTopic(Read)
            ),
            new(
                "read offsets by id",
                ApiKey.OffsetFetch,
                10,
                ids => new OffsetFetchRequest
                {
                    Groups =
                    [
                        new() { GroupId = Group, Topics = [new() { TopicId = ids(Topic), PartitionIndexes = [0] }] },
                    ],
                },
                "",
                OnGroup(Describe),
                OnTopic(Describe)
            ),
            new(
                "read offsets",
                ApiKey.OffsetFetch,
                7,
                _ => new OffsetFetchRequest
                {
                    GroupId = Group,
                    Topics = [new() { Name = Topic, PartitionIndexes = [0] }],
                },
                "",
                OnGroup(Describe),
                OnTopic(Describe)
            ),
            new(
                "read all offsets",
                ApiKey.OffsetFetch,
                7,
                _ => new OffsetFetchRequest { GroupId = Group, Topics = null },
                $" {Topic}",
                OnGroup(Describe, Group, $"{NoGroup} "),
                OnTopic(Describe, Topic, " ")
            )
            {
                Sees = static response =>
                    $"{ResponseInspector.ErrorsIn(response)} {string.Join(' ', ((OffsetFetchResponse)response).Topics.Select(static topic => topic.Name))}",
            },
            new(
                "delete offsets",
                ApiKey.OffsetDelete,
                0,
                _ => new OffsetDeleteRequest
                {
                    GroupId = Group,
                    Topics = [new() { Name = Topic, Partitions = [new()] }],
                },
                "",
                OnGroup(Delete),
                OnTopic(Read)
            ),
            new(
                "describe a group",
                ApiKey.DescribeGroups,
                5,
                _ => new DescribeGroupsRequest { Groups = [Group] },
                "",
                OnGroup(Describe)
            ),
            new("list groups", ApiKey.ListGroups, 4, _ => new ListGroupsRequest(), Group, OnGroup(Describe, Group, ""))
            {
                Sees = GroupsIn,
            },
            new("list all groups", ApiKey.ListGroups, 4, _ => new ListGroupsRequest(), Group, OnCluster(Describe, ""))
            {
                Sees = GroupsIn,
            },
            new(
                "delete a group",
                ApiKey.DeleteGroups,
                2,
                _ => new DeleteGroupsRequest { GroupsNames = ["nobody"] },
                nameof(ErrorCode.GroupIdNotFound),
                OnGroup(Delete, "nobody")
            ),
            new(
                "join a group of the new protocol",
                ApiKey.ConsumerGroupHeartbeat,
                1,
                _ => new ConsumerGroupHeartbeatRequest
                {
                    GroupId = "modern",
                    MemberId = "m",
                    RebalanceTimeoutMs = 10_000,
                    SubscribedTopicNames = [Topic],
                    TopicPartitions = [],
                },
                "",
                OnGroup(Read, "modern"),
                OnTopic(Describe)
            ),
            new(
                "describe a group of the new protocol",
                ApiKey.ConsumerGroupDescribe,
                1,
                _ => new ConsumerGroupDescribeRequest { GroupIds = ["modern"] },
                "",
                OnGroup(Describe, "modern"),
                OnTopic(Describe)
            ),
        ];

    /// <summary>Commits an offset without group membership.</summary>
    internal static OffsetCommitRequest Commit(string group, Guid id = default) =>
        new()
        {
            GroupId = group,
            Topics =
            [
                new()
                {
                    Name = Topic,
                    TopicId = id,
                    Partitions = [new() { CommittedOffset = 1 }],
                },
            ],
        };

    private static ProduceRequest ById(ProduceRequest request, Guid id)
    {
        request.TopicData[0].TopicId = id;
        return request;
    }

    private static FetchRequest ById(FetchRequest request, Guid id)
    {
        request.Topics[0].TopicId = id;
        return request;
    }

    private static InitProducerIdRequest ProducerId =>
        new()
        {
            TransactionalId = null,
            ProducerId = -1,
            ProducerEpoch = -1,
        };

    private static MetadataRequest Metadata(string topic, bool creates = false) =>
        new() { Topics = [new() { Name = topic }], AllowAutoTopicCreation = creates };

    private static CreateTopicsRequest Creation(string topic)
    {
        var request = AdminRequests.Create(AdminRequests.Topic(topic));
        request.ValidateOnly = true;
        return request;
    }

    private static CreatePartitionsRequest Growth()
    {
        var request = AdminRequests.Grow((Topic, 3));
        request.ValidateOnly = true;
        return request;
    }

    private static string GroupsIn(IWireMessage response) =>
        string.Join(
            ' ',
            ((ListGroupsResponse)response).Groups.Select(static group => group.GroupId).Where(static id => id == Group)
        );

    internal static AccessNeed OnTopic(AclOperation operation, string name = Topic, string without = NoTopic) =>
        new(new AccessCheck(operation, AclResource.Topic), name, without);

    internal static AccessNeed OnGroup(AclOperation operation, string name = Group, string without = NoGroup) =>
        new(new AccessCheck(operation, AclResource.Group), name, without);

    internal static AccessNeed OnCluster(AclOperation operation, string without = NoCluster) =>
        new(new AccessCheck(operation, AclResource.Cluster), IAuthorizer.ClusterName, without);
}
