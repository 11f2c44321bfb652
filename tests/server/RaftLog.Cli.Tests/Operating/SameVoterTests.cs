using RaftLog.Admin.Health;
using RaftLog.Admin.Status;
using RaftLog.Cli.Clusters;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Server.Cluster.Balancing;

namespace RaftLog.Cli.Tests.Operating;

/// <summary>
/// The CLI and the balancer choose the same metadata voter. Brokers 1 to 3 vote, and brokers 4 and 5 share a rack.
/// </summary>
public class SameVoterTests
{
    private static readonly int[] Brokers = [1, 2, 3, 4, 5];
    private static readonly int[] Voters = [1, 2, 3];

    [Theory]
    [InlineData("ready", 4)]
    [InlineData("empty", 5)]
    [InlineData("unstable", 5)]
    [InlineData("excluded", 5)]
    [InlineData("in maintenance", 5)]
    public void A_lost_voter_gets_the_same_successor(string fourth, int successor)
    {
        var cluster = new Model("abccc", fourth, Lost: [3]);

        Assert.Equal((3, successor), cluster.ForBalancer().PlanVoterChange());
        Assert.Equal(successor, VoterPlanner.Plan(cluster.ForCli(), 3)?.Replacement?.Id);
    }

    [Theory]
    [InlineData("ready", 4)]
    [InlineData("empty", 5)]
    [InlineData("excluded", 5)]
    public void A_voter_that_shares_a_rack_gets_the_same_successor(string fourth, int successor)
    {
        var cluster = new Model("aabcc", fourth, Lost: []);

        Assert.Equal((2, successor), cluster.ForBalancer().PlanVoterChange());
        var plan = VoterPlanner.PlanRackSpread(cluster.ForCli());
        Assert.Equal((2, successor), (plan?.Leaving.Id, plan?.Replacement?.Id));
    }

    [Theory]
    [InlineData("unstable")]
    [InlineData("excluded")]
    [InlineData("in maintenance")]
    public void The_balancer_waits_for_the_only_successor_but_a_drain_uses_it(string fourth)
    {
        var cluster = new Model("abccc", fourth, Lost: [3, 5]);

        Assert.Null(cluster.ForBalancer().PlanVoterChange());
        Assert.Equal(4, VoterPlanner.Plan(cluster.ForCli(), 3)?.Replacement?.Id);
    }

    [Fact]
    public void A_drain_keeps_the_vote_if_its_confirmed_successor_is_gone()
    {
        var confirmed = VoterPlanner.Plan(new Model("abccc", "ready", Lost: []).ForCli(), 3)!;

        var other = VoterPlanner.PlanAgain(new Model("abccc", "ready", Lost: [4]).ForCli(), confirmed);
        var error = Assert.Throws<CliException>(() =>
            VoterPlanner.PlanAgain(new Model("abccc", "ready", Lost: [4, 5]).ForCli(), confirmed)
        );

        Assert.Equal(5, other?.Replacement?.Id);
        Assert.Contains("still a metadata voter", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("unstable", 0)]
    [InlineData("in maintenance", 0)]
    [InlineData("excluded", 2)]
    public void A_drain_gives_replicas_to_any_broker_that_is_not_excluded(string fourth, int stuck)
    {
        var placement = new Model("aaaaa", fourth, Lost: []).ForCli().NewPlacement();

        // Only broker 4 is left for the replicas.
        Assert.Equal(stuck, placement.Drain(1, 2, 3, 5).Count);
    }

    [Theory]
    [InlineData("ready", 4)]
    [InlineData("unstable", 4)]
    [InlineData("in maintenance", 5)]
    public void A_drain_prefers_brokers_that_are_not_in_maintenance_mode(string fourth, int receiver)
    {
        var placement = new Model("aaaaa", fourth, Lost: []).ForCli().NewPlacement();

        placement.Drain(1, 2, 3);

        Assert.Equal(receiver, Assert.Single(Assert.Single(placement.Reassignments).To));
    }

    [Fact]
    public async Task The_CLI_learns_that_a_broker_has_just_started()
    {
        await using var live = await LiveCluster.StartAsync(1, isSteady: true, stableAfter: TimeSpan.FromHours(1));

        var snapshot = await ClusterStateSnapshot.TakeAsync(live.Client.Admin, TestContext.Current.CancellationToken);

        Assert.True(Assert.Single(snapshot.PlacementBrokers).MayStopSoon);
    }

    /// <param name="Racks">One rack per broker.</param>
    /// <param name="Fourth">The state of broker 4.</param>
    /// <param name="Lost">The brokers that are down.</param>
    private sealed record Model(string Racks, string Fourth, int[] Lost)
    {
        /// <summary>The replicas of each partition of the only topic.</summary>
        private int[][] Replicas =>
            Fourth == "empty"
                ?
                [
                    [1],
                    [5],
                ]
                :
                [
                    [1],
                    [4],
                    [5],
                ];

        internal BalancerRound ForBalancer()
        {
            var machine = new MetadataMachine(new ConfigLookup(new(1), StaticConfigs.Empty));
            machine.Replay(machine.DecideForm([1, 2, 3]).Records);
            foreach (var id in Brokers)
            {
                var broker = new BrokerImage
                {
                    Id = new(id),
                    NodeUuid = Uuid(id),
                    Rack = $"{Racks[id - 1]}",
                    Endpoints = [],
                    FormatLevelMin = 1,
                    FormatLevelMax = ClusterFeatures.FormatLevelMax,
                };
                machine.Replay(machine.DecideRegisterBroker(broker).Records);
            }

            var topic = new Coordination.Metadata.NewTopic
            {
                Name = "t",
                Id = Uuid(100),
                Assignments = [.. Replicas.Select(static (ids, index) => new ReplicaAssignment(index, [.. ids]))],
            };
            machine.Replay(machine.DecideCreateTopics([topic], validateOnly: false).Records);
            if (Fourth is "excluded" or "in maintenance")
            {
                var config =
                    Fourth == "excluded" ? OperationsConfigs.BalancerExclude : OperationsConfigs.MaintenanceMode;
                machine.Replay(
                    machine
                        .DecideIncrementalAlterConfigs(
                            [new(new(ConfigResourceType.Broker, "4"), [new(ConfigOperation.Set, config, "true")])],
                            validateOnly: false
                        )
                        .Records
                );
            }

            foreach (var id in Lost)
                machine.Replay(machine.DecideFenceBroker(new(id), fenced: true).Records);
            var load = new BrokerLoad(1000, 1000, new Dictionary<RaftGroupId, long>());
            return new(machine.Image, Brokers.Except(Lost).ToDictionary(static id => id, _ => load), Lost, 4)
            {
                Unstable = Fourth == "unstable" ? new HashSet<int> { 4 } : [],
            };
        }

        internal ClusterStateSnapshot ForCli()
        {
            var cluster = new ClusterDescription
            {
                Brokers =
                [
                    .. Brokers.Select(id => new BrokerDescription
                    {
                        Id = id,
                        Rack = $"{Racks[id - 1]}",
                        IsFenced = Lost.Contains(id),
                    }),
                ],
            };
            var topic = new TopicDescription
            {
                Name = "t",
                Partitions =
                [
                    .. Replicas.Select(static ids => new PartitionDescription { Leader = ids[0], Replicas = ids }),
                ],
            };
            var quorum = new QuorumDescription
            {
                Leader = 1,
                Voters = [.. Voters.Select(Member)],
                Observers = [.. Brokers.Except(Voters).Select(Member)],
            };
            var fourth = new BrokerEvidence(4, Lost.Contains(4), RequestFailure: null, Disks: [], Checks: [])
            {
                IsInMaintenance = Fourth == "in maintenance",
                HasJustStarted = Fourth == "unstable",
            };
            return new(
                cluster,
                [topic],
                quorum,
                new Dictionary<TopicPartition, Reassignment>(),
                new Dictionary<int, IReadOnlyList<LogDirDescription>>()
            )
            {
                Status = new(
                    Controller: 1,
                    HasMetadataQuorum: true,
                    Voters,
                    StaleNotice: null,
                    [fourth],
                    new Dictionary<string, List<PartitionStatusReport>>()
                )
                {
                    Excluded = Fourth == "excluded" ? [4] : [],
                },
            };
        }

        private static QuorumMember Member(int id) =>
            new()
            {
                Id = id,
                LastHeardAt = DateTimeOffset.UnixEpoch,
                LastCaughtUpAt = DateTimeOffset.UnixEpoch,
            };

        private static Guid Uuid(int number) => new(number, 0, 0x4000, 0x80, 0, 0, 0, 0, 0, 0, 1);
    }
}
