using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Raft;
using static RaftLog.Server.Tests.KafkaApi.Handlers.Admin.AdminRequests;

namespace RaftLog.Server.Tests.KafkaApi.Handlers.Admin;

/// <summary>Reassignments, elections, unregistering, and the voters of the metadata group.</summary>
public sealed class OperationsApisTests
{
    [Fact]
    public async Task A_reassignment_is_listed_until_it_completes()
    {
        using var bench = await WithBrokersAsync();
        bench.Cluster.CreateOn("t", [1, 2], [1, 2]);

        var response = await MoveAsync(bench, Move(("t", 1, [3, 2]), ("gone", 0, [1]), ("t", 7, null)));

        Assert.Equal(
            (ErrorCode.None, null, true),
            (response.ErrorCode, response.ErrorMessage, response.AllowReplicationFactorChange)
        );
        Assert.Equal(
            [
                ("t", 1, ErrorCode.None),
                ("gone", 0, ErrorCode.UnknownTopicOrPartition),
                ("t", 7, ErrorCode.UnknownTopicOrPartition),
            ],
            response.Responses.SelectMany(static topic =>
                topic.Partitions.Select(row => (topic.Name, row.PartitionIndex, row.ErrorCode))
            )
        );
        Assert.Equal(["t-1: 3,2,1 +3 -1"], Describe(await ListAsync(bench, null)));
        Assert.Equal(
            ["t-1: 3,2,1 +3 -1"],
            Describe(
                await ListAsync(
                    bench,
                    [
                        new() { Name = "t", PartitionIndexes = [0, 1, 9] },
                        new() { Name = "gone", PartitionIndexes = [0] },
                    ]
                )
            )
        );
        Assert.Empty(Describe(await ListAsync(bench, [new() { Name = "t", PartitionIndexes = [0] }])));

        await MoveAsync(bench, Move(("t", 1, null)));
        Assert.Empty(Describe(await ListAsync(bench, null)));
    }

    [Fact]
    public async Task The_number_of_replicas_changes_unless_the_request_forbids_it()
    {
        using var bench = await WithBrokersAsync();
        bench.Cluster.CreateOn("t", [1, 2]);
        var request = Move(("t", 0, [1, 2, 3]));
        request.AllowReplicationFactorChange = false;

        var row = Assert.Single(Assert.Single((await MoveAsync(bench, request)).Responses).Partitions);

        Assert.Equal(
            (ErrorCode.InvalidReplicationFactor, "The replication factor is changed from 2 to 3"),
            (row.ErrorCode, row.ErrorMessage)
        );
        Assert.Empty(Describe(await ListAsync(bench, null)));
        await MoveAsync(bench, Move(("t", 0, [1, 2, 3])));
        Assert.Equal(["t-0: 1,2,3 +3 -"], Describe(await ListAsync(bench, null)));
    }

    [Theory]
    [InlineData(ErrorCode.None)]
    [InlineData(ErrorCode.PreferredLeaderNotAvailable)]
    public async Task An_election_transfers_leadership_and_returns_the_result(ErrorCode outcome)
    {
        using var bench = await WithBrokersAsync();
        bench.Cluster.CreateOn("t", [1, 2], [1, 2]);
        bench.Cluster.Report("t", 0, leader: 2, epoch: 5);
        bench.Cluster.Report("t", 1, leader: 1, epoch: 6);
        bench.Transfers.Outcome = outcome;

        var response = await bench.RoundTripAsync<ElectLeadersRequest, ElectLeadersResponse>(Elect(0, "t", 0, 1), 2);

        Assert.Equal(
            [(0, outcome), (1, ErrorCode.ElectionNotNeeded)],
            Assert
                .Single(response.ReplicaElectionResults)
                .PartitionResult.Select(static row => (row.PartitionId, row.ErrorCode))
        );
        var transfer = Assert.Single(bench.Transfers.Asked);
        Assert.Equal((2, 5, 1), (transfer.From.Value, transfer.Epoch.Value, transfer.To.Value));
    }

    [Fact]
    public async Task Elections_of_all_partitions_are_returned_by_topic_and_omit_those_that_need_none()
    {
        using var bench = await WithBrokersAsync();
        bench.Cluster.CreateOn("a", [1, 2], [1, 2], [1, 2]);
        bench.Cluster.CreateOn("b", [3, 2]);
        for (var i = 0; i < 3; i++)
            bench.Cluster.Report("a", i, leader: i == 1 ? 1 : 2, epoch: 1);
        bench.Cluster.Report("b", 0, leader: 2, epoch: 1);

        var response = await bench.RoundTripAsync<ElectLeadersRequest, ElectLeadersResponse>(
            new() { TopicPartitions = null, TimeoutMs = 1000 },
            2
        );

        Assert.Equal(
            ["a 0,2", "b 0"],
            response.ReplicaElectionResults.Select(static t =>
                $"{t.Topic} {string.Join(",", t.PartitionResult.Select(static row => row.PartitionId))}"
            )
        );
        Assert.Equal(3, bench.Transfers.Asked.Count);
    }

    [Fact]
    public async Task An_unregistered_broker_is_removed_and_its_replicas_are_offline()
    {
        using var bench = await WithBrokersAsync();
        bench.Cluster.CreateOn("t", [1, 3]);

        var first = await bench.RoundTripAsync<UnregisterBrokerRequest, UnregisterBrokerResponse>(
            new() { BrokerId = 3 },
            0
        );
        var second = await bench.RoundTripAsync<UnregisterBrokerRequest, UnregisterBrokerResponse>(
            new() { BrokerId = 3 },
            0
        );
        var third = await bench.RoundTripAsync<UnregisterBrokerRequest, UnregisterBrokerResponse>(
            new() { BrokerId = -3 },
            0
        );

        Assert.Equal((ErrorCode.None, null), (first.ErrorCode, first.ErrorMessage));
        Assert.Equal(
            (ErrorCode.BrokerIdNotRegistered, "Broker ID 3 is not currently registered"),
            (second.ErrorCode, second.ErrorMessage)
        );
        Assert.Equal(ErrorCode.BrokerIdNotRegistered, third.ErrorCode);
        var described = await bench.RoundTripAsync<DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse>(
            DescribePartitions("t"),
            0
        );
        var row = Assert.Single(Assert.Single(described.Topics).Partitions);
        Assert.Equal(
            "1,3 offline 3",
            $"{string.Join(",", row.ReplicaNodes)} offline {string.Join(",", row.OfflineReplicas)}"
        );
    }

    [Fact]
    public async Task A_broker_becomes_a_voter_and_ceases_to_be_one()
    {
        using var bench = await WithBrokersAsync();
        bench.VotersFollow();

        var added = await AddAsync(bench, 2);
        Assert.Equal((ErrorCode.None, null), (added.ErrorCode, added.ErrorMessage));
        Assert.Equal([1, 2], bench.Cluster.Image.MetadataVoters);

        var removed = await bench.RoundTripAsync<RemoveRaftVoterRequest, RemoveRaftVoterResponse>(
            new()
            {
                VoterId = 1,
                VoterDirectoryId = AdminHarness.NodeUuid,
                ClusterId = bench.Cluster.ClusterId,
            },
            0
        );
        Assert.Equal((ErrorCode.None, null), (removed.ErrorCode, removed.ErrorMessage));
        Assert.Equal([2], bench.Cluster.Image.MetadataVoters);
    }

    [Fact]
    public async Task Adding_a_voter_completes_once_it_is_in_the_configuration()
    {
        using var bench = await WithBrokersAsync();
        var change = bench.NextChange();
        var pending = AddAsync(bench, 2);
        await change.WaitAsync(TestContext.Current.CancellationToken);
        Assert.False(pending.IsCompleted);

        bench.Status = bench.Status with
        {
            Configuration = new RaftConfiguration
            {
                Voters = [new(new NodeId(1), AdminHarness.NodeUuid), new(new NodeId(2), AdminHarness.DirectoryOf(2))],
            },
        };
        while (!pending.IsCompleted)
        {
            // The handler may not have begun to wait yet.
            bench.Time.Advance(TimeSpan.FromMilliseconds(50));
            await Task.Yield();
        }

        Assert.Equal(ErrorCode.None, (await pending).ErrorCode);
    }

    /// <summary>
    /// A client retries like this when the controller commits the removal and crashes before responding.
    /// </summary>
    [Fact]
    public async Task A_retried_removal_has_the_same_result()
    {
        using var bench = await WithBrokersAsync();
        var (one, two) = (
            new Member(new NodeId(1), AdminHarness.NodeUuid),
            new Member(new NodeId(2), AdminHarness.DirectoryOf(2))
        );
        bench.Status = bench.Status with { Configuration = new RaftConfiguration { Voters = [one, two] } };
        var change = bench.NextChange();
        var first = RemoveAsync(bench, 1, AdminHarness.NodeUuid);
        await change.WaitAsync(TestContext.Current.CancellationToken);
        var second = RemoveAsync(bench, 1, AdminHarness.NodeUuid);

        bench.Status = bench.Status with { Configuration = new RaftConfiguration { Voters = [two] } };
        while (!first.IsCompleted || !second.IsCompleted)
        {
            bench.Time.Advance(TimeSpan.FromMilliseconds(50));
            await Task.Yield();
        }

        Assert.Equal((ErrorCode.None, ErrorCode.None), (await first, await second));
        Assert.Equal(ErrorCode.VoterNotFound, await RemoveAsync(bench, 1, AdminHarness.NodeUuid));
    }

    [Fact]
    public async Task A_removal_is_rejected_while_a_needed_voter_is_unreachable_but_not_yet_fenced()
    {
        using var bench = await WithBrokersAsync();
        var three = new Member(new NodeId(3), AdminHarness.DirectoryOf(3));
        bench.Status = bench.Status with
        {
            Configuration = new RaftConfiguration
            {
                Voters = [bench.Members[0].Member, new Member(new NodeId(2), AdminHarness.DirectoryOf(2)), three],
            },
        };
        bench.Members.Add(bench.Members[0] with { Member = three, IsActive = false, IsUnreachable = true });
        bench.VotersFollow();

        var removed = await bench.RoundTripAsync<RemoveRaftVoterRequest, RemoveRaftVoterResponse>(
            new() { VoterId = 2, VoterDirectoryId = AdminHarness.DirectoryOf(2) },
            0
        );

        Assert.Equal(ErrorCode.InvalidRequest, removed.ErrorCode);
        Assert.EndsWith("Start or remove these voters first: 3.", removed.ErrorMessage, StringComparison.Ordinal);
        Assert.Equal(ErrorCode.None, await RemoveAsync(bench, 3, AdminHarness.DirectoryOf(3)));
    }

    [Fact]
    public async Task Adding_a_voter_can_return_without_waiting()
    {
        using var bench = await WithBrokersAsync();

        var response = await bench.RoundTripAsync<AddRaftVoterRequest, AddRaftVoterResponse>(
            new()
            {
                VoterId = 2,
                VoterDirectoryId = AdminHarness.DirectoryOf(2),
                TimeoutMs = 1000,
                AckWhenCommitted = false,
            },
            1
        );

        Assert.Equal(ErrorCode.None, response.ErrorCode);
        Assert.Equal([1, 2], bench.Cluster.Image.MetadataVoters);
    }

    [Fact]
    public async Task Invalid_voters_are_rejected()
    {
        using var bench = await WithBrokersAsync();
        var request = new AddRaftVoterRequest
        {
            VoterId = 2,
            VoterDirectoryId = AdminHarness.DirectoryOf(2),
            ClusterId = "another",
            TimeoutMs = 1000,
        };

        Assert.Equal(
            ErrorCode.InconsistentClusterId,
            (await bench.RoundTripAsync<AddRaftVoterRequest, AddRaftVoterResponse>(request, 1)).ErrorCode
        );
        Assert.Equal(ErrorCode.DuplicateVoter, (await AddAsync(bench, 1)).ErrorCode);
        Assert.Equal(ErrorCode.InvalidVoterKey, (await AddAsync(bench, 2, AdminHarness.DirectoryOf(9))).ErrorCode);
        Assert.Equal(ErrorCode.BrokerIdNotRegistered, (await AddAsync(bench, 8)).ErrorCode);
        Assert.Equal(ErrorCode.InvalidRequest, (await AddAsync(bench, 2, Guid.Empty)).ErrorCode);
        Assert.Equal(ErrorCode.InvalidRequest, await RemoveAsync(bench, 1, AdminHarness.NodeUuid));
        Assert.Equal(ErrorCode.VoterNotFound, await RemoveAsync(bench, 1, AdminHarness.DirectoryOf(1)));
        Assert.Equal(ErrorCode.VoterNotFound, await RemoveAsync(bench, 2, AdminHarness.DirectoryOf(2)));
        Assert.Empty(bench.Cluster.Image.MetadataVoters);
    }

    private static async Task<AdminHarness> WithBrokersAsync()
    {
        var bench = new AdminHarness();
        await bench.RegisterAsync(2);
        await bench.RegisterAsync(3);
        return bench;
    }

    private static Task<AlterPartitionReassignmentsResponse> MoveAsync(
        AdminHarness bench,
        AlterPartitionReassignmentsRequest request
    ) => bench.RoundTripAsync<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>(request, 1);

    private static Task<ListPartitionReassignmentsResponse> ListAsync(
        AdminHarness bench,
        List<ListPartitionReassignmentsRequest.ListPartitionReassignmentsTopics>? topics
    ) =>
        bench.RoundTripAsync<ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse>(
            new() { Topics = topics },
            0
        );

    private static IEnumerable<string> Describe(ListPartitionReassignmentsResponse response) =>
        response.Topics.SelectMany(static topic =>
            topic.Partitions.Select(row =>
                $"{topic.Name}-{row.PartitionIndex}: {string.Join(",", row.Replicas)}"
                + $" +{string.Join(",", row.AddingReplicas)} -{string.Join(",", row.RemovingReplicas)}"
            )
        );

    private static Task<AddRaftVoterResponse> AddAsync(AdminHarness bench, int id, Guid? directory = null) =>
        bench.RoundTripAsync<AddRaftVoterRequest, AddRaftVoterResponse>(
            new()
            {
                VoterId = id,
                VoterDirectoryId = directory ?? (id == 1 ? AdminHarness.NodeUuid : AdminHarness.DirectoryOf(id)),
                TimeoutMs = 30_000,
            },
            1
        );

    private static async Task<ErrorCode> RemoveAsync(AdminHarness bench, int id, Guid directory) =>
        (
            await bench.RoundTripAsync<RemoveRaftVoterRequest, RemoveRaftVoterResponse>(
                new() { VoterId = id, VoterDirectoryId = directory },
                0
            )
        ).ErrorCode;
}
