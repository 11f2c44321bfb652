using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster.Health;

namespace RaftLog.ClusterSimulator.Tests;

/// <summary>A standalone broker grows into a three-broker cluster.</summary>
public sealed class GrowthTests
{
    private const string Offsets = "__consumer_offsets";

    [Fact]
    public Task A_standalone_broker_shares_its_metadata_and_groups_with_joining_seeds() =>
        SimulateAsync(async () =>
        {
            var cluster = new ScenarioCluster(seeds: 3);
            var alone = await cluster.StartAsync(1, static options => options.Cluster.Seeds.Clear());
            await alone.Member.Metadata.CreateInternalTopicAsync(Offsets, TestContext.Current.CancellationToken);
            await cluster.StopAsync(1);

            await cluster.StartAllAsync(1, 2, 3);

            await EventuallyAsync(() => new RestartCheck(cluster[1].Node, cluster[1].Member).Reasons().Count == 0);
            Assert.Equal(3, cluster[1].Member.Metadata.Status.Configuration.Voters.Count);
            await EventuallyAsync(() =>
                cluster.Image(2).TopicsByName[Offsets].Partitions.All(p => !p.HasTarget && p.State.InSync.Length == 3)
            );
            cluster.Kill(1);
            var controller = await cluster.ControllerAsync();
            var created = await cluster[controller]
                .Member.Metadata.AutoCreateAsync(["orders"], TestContext.Current.CancellationToken);
            Assert.Equal(ErrorCode.None, created["orders"].Error);
            await EventuallyAsync(() =>
                cluster.Brokers.Any(b =>
                    b.Node.Host.TryGet(new TopicPartition(Offsets, 0), out var replica) && replica.Status.IsLeader
                )
            );
        });

    [Fact]
    public Task Seeds_that_first_ran_alone_report_that_they_are_separate_clusters() =>
        SimulateAsync(async () =>
        {
            var cluster = new ScenarioCluster(seeds: 3);
            foreach (var id in (int[])[1, 2])
            {
                await cluster.StartAsync(id, static options => options.Cluster.Seeds.Clear());
                await cluster.StopAsync(id);
            }

            await cluster.StartAllAsync(1, 2);

            var (node, member) = (cluster[1].Node, cluster[1].Member);
            var check = BrokerHealth
                .Checks(node, member, new(node, member))
                .Single(static each => each.Name == "seeds");
            Assert.Equal("cluster.seeds lists broker 2 of another cluster", check.Detail);
        });

    [Fact]
    public Task A_seed_finds_a_non_seed_controller_that_joined_while_it_was_down() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            cluster.Kill(3);
            var newcomer = await cluster.StartAsync(4);
            using var client = newcomer.Connect();
            var added = await client.RoundTripAsync<AddRaftVoterRequest, AddRaftVoterResponse>(
                new AddRaftVoterRequest
                {
                    VoterId = 4,
                    VoterDirectoryId = newcomer.Node.Identity.NodeUuid,
                    TimeoutMs = 30_000,
                },
                0
            );
            var removed = await RemoveVoterAsync(client, cluster[1]);
            Assert.Equal((ErrorCode.None, ErrorCode.None), (added.ErrorCode, removed.ErrorCode));

            // Of voters 2, 3 and 4, only the new broker 4 is left. It needs the vote of broker 3, whose metadata does
            // not list it.
            cluster.Kill(2);
            await cluster.StartAllAsync(3);

            // Only broker 4 can tell broker 3 of the new voters. Once it has, either of them may win a later election.
            await EventuallyAsync(() =>
                cluster[3].Member.Metadata.Status.Configuration is { IsJoint: false } members
                && members.Voters.Select(static voter => voter.Node.Value).Order().SequenceEqual([2, 3, 4])
            );
            Assert.InRange(await cluster.ControllerAsync(), 3, 4);
        });

    [Theory]
    [InlineData(1, 2, 3, 4, 5)]
    [InlineData(1, 4)]
    [InlineData(4, 5)]
    public Task A_majority_of_the_voters_restarts_a_cluster_whose_voters_are_not_its_seeds(params int[] started) =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            await cluster.StartAllAsync(4, 5);
            await cluster.DecideAsync(static machine => machine.DecideSetMetadataVoters([1, 4, 5]));
            await EventuallyAsync(() =>
                cluster.Brokers.All(static broker =>
                    broker.Member.Metadata.Status.Configuration is { IsJoint: false } members
                    && members.Voters.Select(static voter => voter.Node.Value).Order().SequenceEqual([1, 4, 5])
                )
            );
            for (var id = 1; id <= 5; id++)
                cluster.Kill(id);

            await cluster.StartAllAsync(started);

            await cluster.CreateAsync("orders", started);
        });

    [Fact]
    public Task Removing_a_live_voter_is_rejected_while_another_is_down() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            await EventuallyAsync(() =>
                cluster.Brokers.All(static broker => broker.Member.Metadata.Image.Brokers.Count == 3)
            );
            await cluster.StopAsync(3);
            await EventuallyAsync(() =>
                cluster.Brokers.All(static broker => broker.Member.Metadata.Image.Brokers[3].IsFenced)
            );
            using var client = cluster[await cluster.ControllerAsync()].Connect();

            var removed = await RemoveVoterAsync(client, cluster[2]);

            Assert.Equal(ErrorCode.InvalidRequest, removed.ErrorCode);
            Assert.EndsWith("Start or remove these voters first: 3.", removed.ErrorMessage, StringComparison.Ordinal);
            await cluster.CreateAsync("orders", 1, 2);
        });

    [Fact]
    public Task A_missing_seed_leaves_the_original_broker_as_the_only_voter() =>
        SimulateAsync(async () =>
        {
            var cluster = new ScenarioCluster(seeds: 3);
            await cluster.StartAsync(1, static options => options.Cluster.Seeds.Clear());
            await cluster.StopAsync(1);
            await cluster.StartAllAsync(1, 2);
            await EventuallyAsync(() => cluster[1].Member.Metadata.Status.Configuration.Learners.Count == 1);

            cluster.Kill(2);

            var created = await cluster[1]
                .Member.Metadata.AutoCreateAsync(["orders"], TestContext.Current.CancellationToken);
            Assert.Equal(ErrorCode.None, created["orders"].Error);
        });

    [Fact]
    public Task The_only_voter_started_without_its_seeds_names_the_other_brokers() =>
        SimulateAsync(async () =>
        {
            var cluster = new ScenarioCluster(seeds: 3);
            await cluster.StartAsync(1, static options => options.Cluster.Seeds.Clear());
            await cluster.StopAsync(1);
            await cluster.StartAllAsync(1, 2);
            cluster.Kill(1);

            var rejection = await Assert.ThrowsAsync<BrokerStartException>(() =>
                cluster.StartAsync(1, static options => options.Cluster.Seeds.Clear())
            );

            Assert.Contains(
                "also has brokers 2, but cluster.seeds lists no",
                rejection.Message,
                StringComparison.Ordinal
            );
        });

    /// <summary>Retries while several voters are reported as down: a running broker can miss heartbeats.</summary>
    private static async Task<RemoveRaftVoterResponse> RemoveVoterAsync(RawClient client, ScenarioBroker voter)
    {
        var identity = voter.Node.Identity;
        var request = new RemoveRaftVoterRequest
        {
            VoterId = identity.Node.Value,
            VoterDirectoryId = identity.NodeUuid,
        };
        RemoveRaftVoterResponse response = new();
        await EventuallyAsync(async () =>
        {
            response = await client.RoundTripAsync<RemoveRaftVoterRequest, RemoveRaftVoterResponse>(request, 0);
            return response.ErrorMessage?.Split("voters first: ") is not [_, var down] || down.Split(',').Length == 1;
        });
        return response;
    }
}
