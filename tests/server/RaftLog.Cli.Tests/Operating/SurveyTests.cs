using RaftLog.Admin.Health;
using RaftLog.Admin.Planning;
using RaftLog.Admin.Status;
using RaftLog.Cli.Clusters;
using RaftLog.Cli.Clusters.Maintenance;
using RaftLog.Primitives;

namespace RaftLog.Cli.Tests.Operating;

/// <summary>Analysis of cluster states that would be slow to reproduce on real brokers.</summary>
public class SurveyTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch.AddDays(1);

    [Fact]
    public void Root_causes_are_reported_first()
    {
        var survey = Survey([1, 2, 3], new PartitionDescription { Leader = -1, Replicas = [1] }) with
        {
            Quorum = null,
            LogDirs = new Dictionary<int, IReadOnlyList<LogDirDescription>>
            {
                [1] = [new() { TotalBytes = 1000, UsableBytes = 49 }],
                [2] = [new() { IsOffline = true }],
            },
        };

        var diagnosis = new Diagnosis(survey);

        Assert.Equal("critical", diagnosis.Health);
        Assert.Equal(
            ["diskOffline", "brokerSilent", "brokerSilent", "noController", "leaderless", "diskNearlyFull"],
            diagnosis.Findings.Select(static f => f.Code)
        );
    }

    [Fact]
    public void A_replica_catching_up_in_a_reassignment_is_not_reported_as_a_problem()
    {
        var survey = Survey(
            [1, 2, 3],
            new PartitionDescription
            {
                Leader = 1,
                Replicas = [2, 1],
                InSyncReplicas = [1],
            }
        );
        var moving = survey with
        {
            Reassignments = new Dictionary<TopicPartition, Reassignment>
            {
                [new("t", 0)] = new()
                {
                    Replicas = [2, 1],
                    Adding = [2],
                    Removing = [1],
                },
            },
        };

        Assert.Equal("underReplicated", Assert.Single(new Diagnosis(survey).Findings).Code);
        Assert.Equal("healthy", new Diagnosis(moving).Health);
    }

    [Fact]
    public void Advice_names_the_partition_to_explain_and_a_step_that_works_with_Kafka()
    {
        var survey = Survey(
            [1, 2, 3],
            new PartitionDescription
            {
                Leader = 1,
                Replicas = [2, 1],
                InSyncReplicas = [1],
            },
            new PartitionDescription { Leader = -1, Replicas = [2] }
        );

        Assert.Collection(
            new Diagnosis(survey).Findings,
            static leaderless =>
                Assert.Matches("'topic describe'.*: raftlog explain partition t-1$", leaderless.Advice),
            static behind => Assert.Matches("'cluster health --wait'.*: raftlog explain partition t-0$", behind.Advice)
        );
    }

    [Fact]
    public void A_cancelled_earlier_reassignment_does_not_count_as_completed()
    {
        TopicPartition name = new("t", 0);
        var survey = Survey([1, 2, 3], new PartitionDescription { Leader = 1, Replicas = [2, 1, 4] }) with
        {
            Reassignments = new Dictionary<TopicPartition, Reassignment>
            {
                [name] = new()
                {
                    Replicas = [2, 1, 4],
                    Adding = [2],
                    Removing = [4],
                },
            },
        };
        var resumed = new ReassignmentRunner(survey, []);

        Assert.Equal(name, resumed.FindMisplaced(new HashSet<TopicPartition> { name }, On(1, 4)));
        Assert.Null(resumed.FindMisplaced(new HashSet<TopicPartition> { name }, On(1, 2)));

        static IReadOnlyList<TopicDescription> On(params int[] replicas) =>
            Survey([1, 2, 3], new PartitionDescription { Leader = 1, Replicas = replicas }).Topics;
    }

    [Fact]
    public void A_plan_lists_its_empty_target_brokers()
    {
        var survey = Survey(
            [1, 2, 3],
            new PartitionDescription { Leader = 1, Replicas = [1, 3] },
            new PartitionDescription { Leader = 2, Replicas = [2, 3] }
        );

        var relocation = new ReassignmentRunner(
            survey,
            [new PlannedReassignment(new("t", 0), [1, 3], [1, 4]), new PlannedReassignment(new("t", 1), [2, 3], [2, 1])]
        );

        Assert.Equal([4], relocation.EmptyTargets);
    }

    [Fact]
    public void A_voter_is_replaced_if_that_keeps_the_voter_count_odd()
    {
        Assert.True(VoterPlanner.Plan(Survey([1, 2, 3]), 3) is { Replacement.Id: 4, Voters: 3 });
        Assert.True(VoterPlanner.Plan(Survey([1, 2, 3, 4]), 3) is { Replacement: null, Voters: 3 });
        Assert.Null(VoterPlanner.Plan(Survey([1, 2, 3]), 4));
    }

    [Fact]
    public void A_voter_needed_for_the_majority_is_not_removed()
    {
        var survey = Survey([1, 2, 3]);
        var ill = survey with
        {
            Quorum = survey.Quorum! with
            {
                Voters = [Member(1), Member(2) with { LastCaughtUpAt = Now.AddMinutes(-1) }, Member(3)],
                Observers = [],
            },
        };

        Assert.Contains(
            "2 voters, with 1 caught up",
            Assert.Throws<CliException>(() => VoterPlanner.Plan(ill, 3)).Reason,
            StringComparison.Ordinal
        );
        Assert.Equal("voterBehind", Assert.Single(new Diagnosis(ill).Findings).Code);
    }

    [Theory]
    [InlineData(2, 1)]
    [InlineData(3, 0)]
    public void A_restart_check_counts_a_broker_that_the_clients_metadata_omits(int brokers, int unprotected)
    {
        BrokerEvidence[] all =
        [
            .. Enumerable.Range(1, brokers).Select(static id => new BrokerEvidence(id, IsDown: false, null, [], [])),
        ];
        var survey = Survey([1], new PartitionDescription { Leader = 1, Replicas = [1, 2] }) with
        {
            Cluster = new() { Brokers = [new() { Id = 1 }, new() { Id = 2 }] },
            Status = new(
                1,
                HasMetadataQuorum: true,
                [1],
                null,
                all,
                new Dictionary<string, List<PartitionStatusReport>>()
            ),
        };

        Assert.Equal(unprotected, RestartSafety.Of(survey, broker: 1).Unprotected.Count);
    }

    private static QuorumMember Member(int id) =>
        new()
        {
            Id = id,
            LastHeardAt = Now,
            LastCaughtUpAt = Now,
        };

    /// <summary>A snapshot with four running brokers and one topic.</summary>
    private static ClusterStateSnapshot Survey(int[] voters, params PartitionDescription[] partitions)
    {
        int[] brokers = [1, 2, 3, 4];
        return new ClusterStateSnapshot(
            new ClusterDescription { Brokers = [.. brokers.Select(static id => new BrokerDescription { Id = id })] },
            [new TopicDescription { Name = "t", Partitions = partitions }],
            new QuorumDescription
            {
                Leader = 1,
                Voters = [.. voters.Select(Member)],
                Observers = [.. brokers.Except(voters).Select(Member)],
            },
            new Dictionary<TopicPartition, Reassignment>(),
            brokers.ToDictionary(static id => id, static IReadOnlyList<LogDirDescription> (_) => [])
        );
    }
}
