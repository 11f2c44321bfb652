using RaftLog.Admin.Health;
using RaftLog.Admin.Models;
using RaftLog.Cli.Clusters;
using RaftLog.Primitives;

namespace RaftLog.Cli.Tests.Operating;

/// <summary>The health rules that the CLI shares with the admin API.</summary>
public class HealthRulesTests
{
    [Theory]
    [InlineData(150, null, false)]
    [InlineData(149, "diskLow", false)]
    [InlineData(50, "diskLow", false)]
    [InlineData(49, "diskNearlyFull", true)]
    public void The_CLI_reports_low_disk_space_by_the_shared_rules_and_fails_only_below_5_percent(
        long free,
        string? code,
        bool fails
    )
    {
        var shared = Evaluate(new BrokerEvidence(1, IsDown: false, null, [new("data", 1000, free)], []));
        var cli = new Diagnosis(
            new ClusterStateSnapshot(
                new ClusterDescription { Brokers = [new() { Id = 1 }] },
                [],
                new QuorumDescription { Leader = 1, Voters = [new() { Id = 1 }] },
                null,
                new Dictionary<int, IReadOnlyList<LogDirDescription>>
                {
                    [1] = [new() { TotalBytes = 1000, UsableBytes = free }],
                }
            )
        );

        Assert.Equal(shared, cli.Findings);
        Assert.Equal((code, fails), (shared.SingleOrDefault()?.Code, cli.Failure is not null));
    }

    [Fact]
    public void An_added_replica_does_not_hide_a_lagging_one()
    {
        var partition = new PartitionDescription
        {
            Leader = 1,
            Replicas = [1, 2, 3, 4],
            InSyncReplicas = [1, 2, 4],
        };
        var snapshot = new ClusterStateSnapshot(
            new ClusterDescription(),
            [new() { Name = "t", Partitions = [partition] }],
            new QuorumDescription { Leader = 1, Voters = [new() { Id = 1 }] },
            new Dictionary<TopicPartition, Reassignment> { [new("t", 0)] = new() { Adding = [4] } },
            new Dictionary<int, IReadOnlyList<LogDirDescription>>()
        );

        Assert.Equal("underReplicated", new Diagnosis(snapshot).Failure?.Code);
    }

    [Fact]
    public void A_fenced_broker_is_not_also_reported_as_unresponsive_or_lagging() =>
        Assert.Equal(
            "brokerDown",
            Assert.Single(Evaluate(new BrokerEvidence(1, IsDown: true, "Timed out.", [], []), 1)).Code
        );

    [Fact]
    public void Causes_in_a_broker_report_precede_their_effects()
    {
        BrokerCheck[] checks =
        [
            new("storage", false, "any text"),
            new("metadata", true, "any text"),
            new("clock", false, "any text"),
            new("seeds", false, "any text"),
        ];

        var findings = Evaluate(
            new BrokerEvidence(1, IsDown: false, null, [new("data", 1000, 1, IsFull: true)], checks, "orders-0")
        );

        Assert.Equal(
            ["seedInOtherCluster", "diskFull", "replicasUnsound", "underMinInSync", "clock"],
            findings.Select(static each => each.Code)
        );
    }

    [Fact]
    public void A_default_that_differs_between_brokers_is_a_warning_that_names_the_values()
    {
        var brokers = ((string[])["-1", "5", "-1"]).Select(
            static (retention, i) =>
                new BrokerEvidence(i + 1, IsDown: false, null, [], [])
                {
                    TopicDefaults = new Dictionary<string, string>
                    {
                        ["retention.ms"] = retention,
                        ["segment.ms"] = "7",
                    },
                }
        );

        var finding = Assert.Single(HealthRules.Evaluate(new(HasController: true, [1], [], [.. brokers], [])));

        Assert.StartsWith(
            "The default of retention.ms differs: -1 on brokers 1 and 3; 5 on broker 2.",
            finding.Message,
            StringComparison.Ordinal
        );
        Assert.Null(new Diagnosis([finding]).Failure);
    }

    private static List<Finding> Evaluate(BrokerEvidence broker, params int[] laggingVoters) =>
        HealthRules.Evaluate(new(HasController: true, [1], laggingVoters, [broker], []));
}
