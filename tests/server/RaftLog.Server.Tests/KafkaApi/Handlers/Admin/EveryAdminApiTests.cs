using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Server.Tests.KafkaApi.Handlers.Admin;

/// <summary>
/// Properties of every admin API in every version. <see cref="AdminHarness"/> passes each response through the codec.
/// </summary>
public sealed class EveryAdminApiTests
{
    public static TheoryData<ApiKey, short> Versions => AdminHarness.EveryVersion();

    [Fact]
    public void Each_row_offers_the_versions_of_Kafka_4()
    {
        using var bench = new AdminHarness();

        var offered = bench
            .Rows.Select(static row => $"{row.Key} {row.Versions.Lowest}-{row.Versions.Highest}")
            .Order(StringComparer.Ordinal);

        Assert.Equal(
            [
                "AddRaftVoter 0-1",
                "AlterClientQuotas 0-1",
                "AlterConfigs 0-2",
                "AlterPartitionReassignments 0-1",
                "AlterReplicaLogDirs 1-2",
                "AlterUserScramCredentials 0-0",
                "CreateAcls 1-3",
                "CreatePartitions 0-3",
                "CreateTopics 2-7",
                "DeleteAcls 1-3",
                "DeleteRecords 0-2",
                "DeleteTopics 1-6",
                "DescribeAcls 1-3",
                "DescribeClientQuotas 0-1",
                "DescribeCluster 0-2",
                "DescribeConfigs 1-4",
                "DescribeLogDirs 1-5",
                "DescribeQuorum 0-2",
                "DescribeTopicPartitions 0-0",
                "DescribeUserScramCredentials 0-0",
                "ElectLeaders 0-2",
                "IncrementalAlterConfigs 0-1",
                "ListConfigResources 0-1",
                "ListPartitionReassignments 0-0",
                "RemoveRaftVoter 0-0",
                "UnregisterBroker 0-0",
                "UpdateFeatures 0-2",
            ],
            offered
        );
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task Each_version_responds_to_an_ordinary_request(ApiKey api, short version)
    {
        using var bench = new AdminHarness();
        if (api != ApiKey.CreateTopics)
            await bench.CreateAsync(AdminRequests.Topic("orders"));
        await bench.RegisterAsync(2);
        bench.VotersFollow();
        if (api == ApiKey.RemoveRaftVoter)
            await bench.RoundTripAsync(
                ApiKey.AddRaftVoter,
                AdminRequests.Ordinary(ApiKey.AddRaftVoter, 1, "orders"),
                1
            );

        await bench.RoundTripAsync(api, AdminRequests.Ordinary(api, version, "orders"), version);

        var expected = api switch
        {
            ApiKey.DescribeAcls or ApiKey.CreateAcls or ApiKey.DeleteAcls => ErrorCode.SecurityDisabled,
            // The harness has no replicas.
            ApiKey.DeleteRecords => ErrorCode.NotLeaderOrFollower,
            ApiKey.AlterReplicaLogDirs => ErrorCode.ReplicaNotAvailable,
            ApiKey.ElectLeaders when version == 0 => ErrorCode.PreferredLeaderNotAvailable,
            ApiKey.ElectLeaders => ErrorCode.EligibleLeadersNotAvailable,
            _ => ErrorCode.None,
        };
        Assert.Equal(expected, bench.Noted);
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task Each_version_can_return_an_authorization_error(ApiKey api, short version)
    {
        using var bench = new AdminHarness();
        if (api != ApiKey.CreateTopics)
            await bench.CreateAsync(AdminRequests.Topic("orders"));
        bench.Allowed = static (_, _, _) => false;

        await bench.RoundTripAsync(api, AdminRequests.Ordinary(api, version, "orders"), version);

        var expected = api switch
        {
            // Any connected client may request the broker's address; the response lists no authorized operations.
            ApiKey.DescribeCluster => ErrorCode.None,
            ApiKey.CreateTopics
            or ApiKey.DeleteTopics
            or ApiKey.DeleteRecords
            or ApiKey.CreatePartitions
            or ApiKey.DescribeConfigs
            or ApiKey.AlterConfigs
            or ApiKey.IncrementalAlterConfigs
            or ApiKey.DescribeTopicPartitions => ErrorCode.TopicAuthorizationFailed,
            _ => ErrorCode.ClusterAuthorizationFailed,
        };
        Assert.Equal(expected, bench.Noted);
    }

    [Theory]
    [InlineData(ErrorCode.NotController)]
    [InlineData(ErrorCode.KafkaStorageError)]
    public async Task Each_mutating_version_can_report_a_missing_controller(ErrorCode error)
    {
        using var bench = new AdminHarness();
        await bench.CreateAsync(AdminRequests.Topic("orders"));
        bench.Cluster.Unavailable = error;

        foreach (var row in bench.Rows.Where(static row => ChangesMetadata(row.Key)))
        {
            for (var version = row.Versions.Lowest; version <= row.Versions.Highest; version++)
            {
                var response = await bench.RoundTripAsync(
                    row.Key,
                    AdminRequests.Ordinary(row.Key, version, "orders"),
                    version
                );

                Assert.Equal(error, bench.Noted);
                Assert.Equal(ErrorVersions.KnownTo(row.Key, version, error), ErrorOfTheOne(response));
            }
        }
    }

    [Fact]
    public async Task A_decision_that_is_not_committed_in_time_gets_request_timed_out()
    {
        using var bench = new AdminHarness();
        await bench.CreateAsync(AdminRequests.Topic("orders"));
        foreach (var row in bench.Rows.Where(static row => ChangesMetadata(row.Key)))
        {
            bench.Cluster.HoldDecisions();
            var version = row.Versions.Highest;
            var pending = bench.RoundTripAsync(row.Key, AdminRequests.Ordinary(row.Key, version, "orders"), version);
            Assert.False(pending.IsCompleted);

            bench.Time.Advance(TimeSpan.FromSeconds(61));

            Assert.Equal(ErrorCode.RequestTimedOut, ErrorOfTheOne(await pending));
        }
    }

    [Fact]
    public async Task An_operation_that_timed_out_for_the_client_may_still_complete()
    {
        using var bench = new AdminHarness();
        bench.Cluster.HoldDecisions();
        var request = AdminRequests.Create(AdminRequests.Topic("orders"));
        request.TimeoutMs = 100;
        var pending = bench.RoundTripAsync<CreateTopicsRequest, CreateTopicsResponse>(request, 7);
        bench.Time.Advance(TimeSpan.FromMilliseconds(101));

        var row = Assert.Single((await pending).Topics);
        var change = bench.NextChange();
        bench.Cluster.ReleaseDecisions();

        Assert.Equal((ErrorCode.RequestTimedOut, "The request timed out."), (row.ErrorCode, row.ErrorMessage));
        Assert.True((await change.WaitAsync(TestContext.Current.CancellationToken)).TryGetTopic("orders", out _));
    }

    private static bool ChangesMetadata(ApiKey api) =>
        api
            is ApiKey.CreateTopics
                or ApiKey.DeleteTopics
                or ApiKey.CreatePartitions
                or ApiKey.AlterConfigs
                or ApiKey.IncrementalAlterConfigs
                or ApiKey.UpdateFeatures
                or ApiKey.AlterPartitionReassignments
                or ApiKey.ListPartitionReassignments
                or ApiKey.ElectLeaders
                or ApiKey.UnregisterBroker
                or ApiKey.AddRaftVoter
                or ApiKey.RemoveRaftVoter
                or ApiKey.AlterUserScramCredentials
                or ApiKey.AlterClientQuotas;

    private static ErrorCode ErrorOfTheOne(IWireMessage response) =>
        response switch
        {
            CreateTopicsResponse r => Assert.Single(r.Topics).ErrorCode,
            DeleteTopicsResponse r => Assert.Single(r.Responses).ErrorCode,
            CreatePartitionsResponse r => Assert.Single(r.Results).ErrorCode,
            AlterConfigsResponse r => Assert.Single(r.Responses).ErrorCode,
            IncrementalAlterConfigsResponse r => Assert.Single(r.Responses).ErrorCode,
            UpdateFeaturesResponse r => r.ErrorCode,
            AlterPartitionReassignmentsResponse r => r.ErrorCode,
            ListPartitionReassignmentsResponse r => r.ErrorCode,
            ElectLeadersResponse r => Assert.Single(Assert.Single(r.ReplicaElectionResults).PartitionResult).ErrorCode,
            AlterClientQuotasResponse r => Assert.Single(r.Entries).ErrorCode,
            AlterUserScramCredentialsResponse r => Assert.Single(r.Results).ErrorCode,
            UnregisterBrokerResponse r => r.ErrorCode,
            AddRaftVoterResponse r => r.ErrorCode,
            RemoveRaftVoterResponse r => r.ErrorCode,
            _ => throw new ArgumentOutOfRangeException(nameof(response), response, "changes nothing"),
        };
}
