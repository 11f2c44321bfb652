using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Raft;
using static RaftLog.Server.Tests.KafkaApi.Handlers.Admin.AdminRequests;

namespace RaftLog.Server.Tests.KafkaApi.Handlers.Admin;

/// <summary>DescribeCluster, DescribeQuorum, UpdateFeatures, ListPartitionReassignments and the ACL APIs.</summary>
public sealed class ClusterApisTests
{
    [Fact]
    public async Task The_cluster_is_described_with_the_endpoints_of_the_receiving_listener()
    {
        using var bench = new AdminHarness();
        await bench.RegisterAsync(2);
        await bench.RegisterAsync(3, listener: "elsewhere");
        await bench.RegisterAsync(4, fenced: true);

        var response = await DescribeAsync(bench, new());

        Assert.Equal(
            (ErrorCode.None, null, bench.Cluster.ClusterId, 1),
            (response.ErrorCode, response.ErrorMessage, response.ClusterId, response.ControllerId)
        );
        Assert.Equal(
            [(1, "broker.test", 19092, "r1", false), (2, "broker2.test", 19092, null, false)],
            response.Brokers.Select(static b => (b.BrokerId, b.Host, b.Port, b.Rack, b.IsFenced))
        );
        Assert.Equal(int.MinValue, response.ClusterAuthorizedOperations);
    }

    [Fact]
    public async Task Fenced_brokers_are_named_when_asked_for()
    {
        using var bench = new AdminHarness();
        await bench.RegisterAsync(4, fenced: true);

        var response = await DescribeAsync(bench, new() { IncludeFencedBrokers = true });

        Assert.Equal([(1, false), (4, true)], response.Brokers.Select(static b => (b.BrokerId, b.IsFenced)));
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(4)]
    public async Task A_controller_that_clients_cannot_reach_is_stood_in_for_by_a_broker_that_forwards(int controller)
    {
        using var bench = new AdminHarness();
        await bench.RegisterAsync(4, fenced: true);
        bench.Cluster.Controller = new NodeId(controller);

        Assert.Equal(1, (await DescribeAsync(bench, new())).ControllerId);
    }

    [Fact]
    public async Task No_controller_is_named_when_no_broker_could_take_a_request()
    {
        using var bench = new AdminHarness();
        bench.Cluster.Controller = NodeId.None;
        bench.Cluster.Fence(1);

        Assert.Equal(-1, (await DescribeAsync(bench, new())).ControllerId);
    }

    [Theory]
    [InlineData(
        2,
        ErrorCode.MismatchedEndpointType,
        "The request was sent to an endpoint of type BROKER, but we wanted an endpoint of type CONTROLLER"
    )]
    [InlineData(0, ErrorCode.UnsupportedEndpointType, "Unsupported endpoint type 0")]
    [InlineData(7, ErrorCode.UnsupportedEndpointType, "Unsupported endpoint type 7")]
    public async Task Only_brokers_can_be_described(sbyte endpointType, ErrorCode error, string message)
    {
        using var bench = new AdminHarness();

        var response = await DescribeAsync(bench, new() { EndpointType = endpointType });

        Assert.Equal((error, message, 0), (response.ErrorCode, response.ErrorMessage, response.Brokers.Count));
    }

    [Fact]
    public async Task Authorized_operations_are_a_bit_per_operation_and_none_for_those_who_may_not_describe()
    {
        using var bench = new AdminHarness();
        var all = await DescribeAsync(bench, new() { IncludeClusterAuthorizedOperations = true });
        bench.Allowed = static (operation, _, _) => operation is AclOperation.Describe or AclOperation.Alter;
        var some = await DescribeAsync(bench, new() { IncludeClusterAuthorizedOperations = true });
        bench.Allowed = static (operation, _, _) => operation != AclOperation.Describe;
        var none = await DescribeAsync(bench, new() { IncludeClusterAuthorizedOperations = true });

        // Create 5, alter 7, describe 8, cluster action 9, describe configs 10, alter configs 11, idempotent write 12
        // (KP-26).
        Assert.Equal(0b1_1111_1010_0000, all.ClusterAuthorizedOperations);
        Assert.Equal((1 << 7) | (1 << 8), some.ClusterAuthorizedOperations);
        Assert.Equal(0, none.ClusterAuthorizedOperations);
    }

    [Fact]
    public async Task The_quorum_is_described_by_its_leader()
    {
        using var bench = new AdminHarness();
        await bench.RegisterAsync(2);
        var (learner, leaving) = (new Guid(9, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1), new Guid(8, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1));
        bench.Status = bench.Status with
        {
            Configuration = new RaftConfiguration
            {
                Voters = bench.Status.Configuration.Voters,
                OutgoingVoters = [.. bench.Status.Configuration.Voters, new Member(new NodeId(2), leaving)],
                Learners = [new Member(new NodeId(5), learner)],
            },
        };

        bench.Members.Add(
            new(
                new Member(new NodeId(2), leaving),
                IsVoter: true,
                new LogIndex(6),
                new LogIndex(5),
                IsActive: true,
                IsInSync: false,
                false,
                false,
                LagTicks: 0
            )
        );
        bench.Members.Add(
            new(
                new Member(new NodeId(5), learner),
                IsVoter: false,
                new LogIndex(0),
                new LogIndex(0),
                IsActive: false,
                IsInSync: false,
                false,
                false,
                LagTicks: 0
            )
        );

        var response = await QuorumAsync(bench, DescribeQuorum("__cluster_metadata", 0), 2);

        var topic = Assert.Single(response.Topics);
        var row = Assert.Single(topic.Partitions);
        Assert.Equal(
            (ErrorCode.None, null, "__cluster_metadata"),
            (response.ErrorCode, response.ErrorMessage, topic.TopicName)
        );
        Assert.Equal(
            (ErrorCode.None, null, 0, 1, 3, 8L),
            (row.ErrorCode, row.ErrorMessage, row.PartitionIndex, row.LeaderId, row.LeaderEpoch, row.HighWatermark)
        );
        var nowMs = bench.Time.GetUtcNow().ToUnixTimeMilliseconds();
        Assert.Equal(
            [(1, AdminHarness.NodeUuid, 9L, nowMs, nowMs), (2, leaving, 7L, nowMs, -1L)],
            row.CurrentVoters.Select(static v =>
                (v.ReplicaId, v.ReplicaDirectoryId, v.LogEndOffset, v.LastFetchTimestamp, v.LastCaughtUpTimestamp)
            )
        );
        Assert.Equal(
            [(5, learner, 1L)],
            row.Observers.Select(static o => (o.ReplicaId, o.ReplicaDirectoryId, o.LogEndOffset))
        );
        Assert.Equal([1, 2], response.Nodes.Select(static node => node.NodeId));
        var listener = Assert.Single(response.Nodes[0].Listeners);
        Assert.Equal(("EXTERNAL", "broker.test", (ushort)19092), (listener.Name, listener.Host, listener.Port));
    }

    [Theory]
    [InlineData("__cluster_metadata", 1)]
    [InlineData("orders", 0)]
    public async Task There_is_one_quorum(string topic, int partition)
    {
        using var bench = new AdminHarness();

        var row = Assert.Single(
            Assert.Single((await QuorumAsync(bench, DescribeQuorum(topic, partition), 2)).Topics).Partitions
        );

        Assert.Equal(
            (ErrorCode.UnknownTopicOrPartition, "This server does not host this topic-partition.", partition),
            (row.ErrorCode, row.ErrorMessage, row.PartitionIndex)
        );
    }

    [Fact]
    public async Task A_follower_does_not_describe_the_quorum()
    {
        using var bench = new AdminHarness();
        bench.Status = bench.Status with { Leader = new NodeId(2) };

        var row = Assert.Single(
            Assert.Single((await QuorumAsync(bench, DescribeQuorum("__cluster_metadata", 0), 0)).Topics).Partitions
        );

        Assert.Equal(ErrorCode.NotLeaderOrFollower, row.ErrorCode);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Finalizing_the_current_level_has_no_effect(short version)
    {
        using var bench = new AdminHarness();
        var epoch = bench.Cluster.Image.FeaturesEpoch;

        var response = await FinalizeAsync(bench, Features(("metadata.version", 29)), version);

        Assert.Equal((ErrorCode.None, null), (response.ErrorCode, response.ErrorMessage));
        Assert.Equal(
            version <= 1 ? ["metadata.version"] : Array.Empty<string>(),
            response.Results.Select(static row => row.Feature)
        );
        Assert.All(response.Results, static row => Assert.Equal(ErrorCode.None, row.ErrorCode));
        Assert.Equal(epoch, bench.Cluster.Image.FeaturesEpoch);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task One_feature_that_cannot_be_finalized_fails_all(short version)
    {
        using var bench = new AdminHarness();

        var response = await FinalizeAsync(bench, Features(("metadata.version", 29), ("streams.version", 1)), version);

        Assert.Equal(ErrorCode.InvalidUpdateVersion, response.ErrorCode);
        Assert.Equal(
            "The update failed for all features since the following feature had an error: "
                + "Invalid update version 1 for feature streams.version: this cluster does not support the feature.",
            response.ErrorMessage
        );
        Assert.Empty(response.Results);
    }

    [Fact]
    public async Task An_unknown_upgrade_type_and_a_feature_named_twice_are_refused()
    {
        using var bench = new AdminHarness();
        var unknown = Features(("metadata.version", 29));
        unknown.FeatureUpdates[0].UpgradeType = 4;

        var first = await FinalizeAsync(bench, unknown, 1);
        var second = await FinalizeAsync(bench, Features(("metadata.version", 29), ("metadata.version", 29)), 2);

        Assert.Equal(ErrorCode.InvalidUpdateVersion, first.ErrorCode);
        Assert.EndsWith(
            "The controller does not support the given upgrade type.",
            first.ErrorMessage,
            StringComparison.Ordinal
        );
        Assert.Equal(
            (ErrorCode.InvalidRequest, "Each feature must appear at most once."),
            (second.ErrorCode, second.ErrorMessage)
        );
    }

    [Fact]
    public async Task No_reassignments_are_under_way()
    {
        using var bench = new AdminHarness();

        var response = await bench.RoundTripAsync<
            ListPartitionReassignmentsRequest,
            ListPartitionReassignmentsResponse
        >(new() { Topics = [new() { Name = "orders", PartitionIndexes = [0] }] }, 0);

        Assert.Equal((ErrorCode.None, null, 0), (response.ErrorCode, response.ErrorMessage, response.Topics.Count));
    }

    [Fact]
    public async Task Access_rules_are_disabled_in_Kafkas_words_for_each_rule_and_filter()
    {
        using var bench = new AdminHarness();
        var creations = (CreateAclsRequest)Ordinary(ApiKey.CreateAcls, 3, "a");
        creations.Creations.Add(((CreateAclsRequest)Ordinary(ApiKey.CreateAcls, 3, "b")).Creations[0]);

        var described = await bench.RoundTripAsync<DescribeAclsRequest, DescribeAclsResponse>(
            (DescribeAclsRequest)Ordinary(ApiKey.DescribeAcls, 3, "a"),
            3
        );
        var created = await bench.RoundTripAsync<CreateAclsRequest, CreateAclsResponse>(creations, 3);
        var deleted = await bench.RoundTripAsync<DeleteAclsRequest, DeleteAclsResponse>(
            (DeleteAclsRequest)Ordinary(ApiKey.DeleteAcls, 3, "a"),
            3
        );

        Assert.Equal(
            (ErrorCode.SecurityDisabled, "No Authorizer is configured on the broker", 0),
            (described.ErrorCode, described.ErrorMessage, described.Resources.Count)
        );
        Assert.Equal(2, created.Results.Count);
        Assert.All(created.Results, static row =>
            Assert.Equal(
                (ErrorCode.SecurityDisabled, "No Authorizer is configured."),
                (row.ErrorCode, row.ErrorMessage)
            )
        );
        var filter = Assert.Single(deleted.FilterResults);
        Assert.Equal(
            (ErrorCode.SecurityDisabled, "No Authorizer is configured.", 0),
            (filter.ErrorCode, filter.ErrorMessage, filter.MatchingAcls.Count)
        );
    }

    [Fact]
    public async Task Log_directories_report_their_space_and_require_describe_permission()
    {
        using var bench = new AdminHarness();

        var response = await LogDirsAsync(bench, 4);
        bench.Allowed = static (_, _, _) => false;
        var rejected = await LogDirsAsync(bench, 3);
        var refusedWithoutCode = await LogDirsAsync(bench, 2);

        var directory = Assert.Single(response.Results);
        Assert.Equal(
            (ErrorCode.None, "/data", 1000L, 400L),
            (directory.ErrorCode, directory.LogDir, directory.TotalBytes, directory.UsableBytes)
        );
        Assert.Equal((ErrorCode.ClusterAuthorizationFailed, 0), (rejected.ErrorCode, rejected.Results.Count));
        Assert.Empty(refusedWithoutCode.Results);
    }

    private static Task<DescribeClusterResponse> DescribeAsync(AdminHarness bench, DescribeClusterRequest request) =>
        bench.RoundTripAsync<DescribeClusterRequest, DescribeClusterResponse>(request, 2);

    private static Task<DescribeQuorumResponse> QuorumAsync(
        AdminHarness bench,
        DescribeQuorumRequest request,
        short version
    ) => bench.RoundTripAsync<DescribeQuorumRequest, DescribeQuorumResponse>(request, version);

    private static Task<UpdateFeaturesResponse> FinalizeAsync(
        AdminHarness bench,
        UpdateFeaturesRequest request,
        short version
    ) => bench.RoundTripAsync<UpdateFeaturesRequest, UpdateFeaturesResponse>(request, version);

    private static Task<DescribeLogDirsResponse> LogDirsAsync(AdminHarness bench, short version) =>
        bench.RoundTripAsync<DescribeLogDirsRequest, DescribeLogDirsResponse>(new() { Topics = null }, version);
}
