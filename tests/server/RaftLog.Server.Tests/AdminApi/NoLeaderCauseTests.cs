using System.Text.Json;
using RaftLog.Admin.Models;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Server.AdminApi.Explain;
using RaftLog.Server.AdminApi.FanOut;
using RaftLog.Server.AdminApi.Sampling;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Elections;

namespace RaftLog.Server.Tests.AdminApi;

/// <summary>The explanation of a partition without a leader follows the election quorum (ADR 0028).</summary>
public sealed class NoLeaderCauseTests
{
    // One word for each voter: Clean, Suspect, Refilling, Outdated, Down, X for corrupt, or Previous release; then w
    // for a witness, + for a longer log.
    [Theory]
    [InlineData("C C D", "noElection", "The voters must be able to reach each other")]
    [InlineData("C R", "noElection", "The voters must be able to reach each other")]
    [InlineData("C S R", "noElection", "The voters must be able to reach each other")]
    [InlineData("C S Rw", "noElection", "The voters must be able to reach each other")]
    [InlineData("C R R", "noElection", "The voters must be able to reach each other")]
    [InlineData("C O R", "noElection", "The voters must be able to reach each other")]
    [InlineData("C P D", "noElection", "The voters must be able to reach each other")]
    [InlineData("C D D", "noMajority", "Bring back 1 of brokers 2 and 3:")]
    [InlineData("S D D", "noMajority", "Bring back brokers 2 and 3:")]
    [InlineData("C S D", "noMajority", "Bring back broker 3:")]
    [InlineData("C D Rw", "noMajority", "Bring back broker 2:")]
    [InlineData("C D Cw+", "noMajority", "Bring back broker 2:")]
    [InlineData("X X C", "noMajority", "Fix the replica on brokers 1 and 2:")]
    [InlineData("S X S", "noMajority", "Fix the replica on broker 2:")]
    [InlineData("C X D", "noMajority", "Bring back broker 3:")]
    [InlineData("S X D", "noMajority", "Bring back broker 3, and fix the replica on broker 2:")]
    [InlineData("C R Cw+", "noMajority", "Waiting does not help.")]
    [InlineData("O O O", "noMajority", "Waiting does not help.")]
    public void The_cause_and_the_advice_follow_the_states_of_the_voters(string states, string code, string advice)
    {
        var cause = Explain(states.Split(' '));

        Assert.Equal(code, cause.Code);
        Assert.StartsWith(advice, cause.Advice, StringComparison.Ordinal);
    }

    [Fact]
    public void The_evidence_names_the_state_of_a_witness()
    {
        var cause = Explain(["C", "D", "Rw"]);

        Assert.Equal(
            "2 of the 3 voters of t-0 can vote, but have no quorum: too few of them are known to have every committed record.",
            cause.Message
        );
        Assert.StartsWith("Broker 3 lost its log and is refilling", cause.Evidence[2], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "raftlog topic restore t --replace --accept t-0")]
    [InlineData(false, "raftlog partition elect-leader t-0 --unclean")]
    public void The_advice_for_a_lost_only_replica_prefers_the_backup(bool hasBackup, string advice)
    {
        var cause = Explain(["D"], cluster =>
        {
            if (hasBackup)
                cluster.BeginBackup();
            cluster.Fence(1);
            cluster.Register(1, disk: 2);
        });

        Assert.EndsWith(advice, cause.Advice, StringComparison.Ordinal);
    }

    private static Cause Explain(string[] states, Action<TestClusterMetadata>? afterCreation = null)
    {
        var cluster = new TestClusterMetadata(Guid.NewGuid(), StaticConfigs.Empty, static (_, _) => { });
        for (var broker = 2; broker <= states.Length; broker++)
            cluster.Register(broker);
        cluster.CreateOn("t", Enumerable.Range(1, states.Count(static state => state is not [_, 'w', ..])).ToArray());
        afterCreation?.Invoke(cluster);
        var (image, topic) = (cluster.Image, cluster.Image.TopicsByName["t"]);
        var (group, voters) = (topic.GroupOf(0), topic.Partitions[0].Assignment);
        var watch = JsonSerializer.Deserialize(OlderWatchTests.Watch, PeerJson.Default.BrokerObservation)!;
        SortedDictionary<int, BrokerObservation> watches = [];
        foreach (var (voter, state) in voters.Zip(states).Where(static each => each.Second != "D"))
        {
            var log = new ReplicaLog(group, voter)
            {
                IsSuspect = state[0] is 'S' or 'R' or 'O',
                IsRefilling = state[0] == 'R',
                IsCorrupt = state[0] == 'X',
                HasMissedConfiguration = state[0] == 'O',
                LastIndex = new LogIndex(state[^1] == '+' ? 11 : 10),
                Voters = voters,
            };
            var figures = new ReplicaStats(
                group.TopicId,
                0,
                log.IsSuspect ? ReplicaCondition.Refilling : null,
                1,
                0,
                0,
                0,
                0,
                0
            );
            watches[voter.Node.Value] = watch with
            {
                Replicas = voter.IsWitness ? [] : [new ReplicaObservation(PartitionId.Of(group), figures)],
                Logs = state == "P" ? null : ReplicaLogsCodec.EncodeResponse([log]).ToArray(),
            };
        }

        var snapshot = new DiagnosticSnapshot(image, new ObservationRequest(TimeSpan.FromSeconds(1), [], null), watches)
        {
            Self = 1,
        };
        return PartitionCauses.Of(PartitionAnalysis.Of(snapshot, PartitionId.Of(group))!)[0];
    }
}
