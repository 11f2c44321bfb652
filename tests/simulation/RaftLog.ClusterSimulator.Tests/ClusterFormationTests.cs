using RaftLog.Storage.Node;

namespace RaftLog.ClusterSimulator.Tests;

/// <summary>Cluster formation, and rejected joins, among brokers in one process.</summary>
public sealed class ClusterFormationTests
{
    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public Task Seeds_form_one_cluster_and_see_one_image(int seeds) =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(seeds);

            await cluster.ControllerAsync();
            await EventuallyAsync(() => cluster.Brokers.All(b => b.Member.Metadata.Image.Brokers.Count == seeds));
            Assert.Single(cluster.Brokers.Select(b => b.Member.Metadata.ClusterId).Distinct());
            await EventuallyAsync(() =>
                cluster.Brokers.All(b => b.Member.Metadata.Image.Brokers.Values.All(r => !r.IsFenced))
            );
            Assert.Equal(Enumerable.Range(1, seeds), [.. cluster.Image(1).MetadataVoters]);
            Assert.All(cluster.Brokers, b => Assert.Equal(seeds, b.Member.Metadata.Status.Configuration.Voters.Count));
            Assert.Equal(
                "127.0.0.1:2",
                $"{cluster.Image(1).Brokers[2].Peer?.Host}:{cluster.Image(1).Brokers[2].Peer?.Port}"
            );
        });

    [Fact]
    public Task A_missing_seed_blocks_formation_and_is_named_in_the_log() =>
        SimulateAsync(async () =>
        {
            var cluster = new ScenarioCluster(seeds: 3);
            using var giveUp = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
            var starts = new[] { cluster.StartAsync(1, giveUp), cluster.StartAsync(2, giveUp) };

            await EventuallyAsync(() =>
                cluster.Log.HasMessage(
                    "forming a cluster needs all seeds; unreachable: 3 [3 (127.0.0.1:3: connection refused)]"
                )
            );
            Assert.All(starts, s => Assert.False(s.IsCompleted));

            await giveUp.CancelAsync();
            foreach (var start in starts)
                await Assert.ThrowsAnyAsync<OperationCanceledException>(() => start);
            Assert.False(cluster.Log.HasMessage("Persisted the bootstrap state"));
        });

    [Fact]
    public Task The_last_seed_completes_the_formation() =>
        SimulateAsync(async () =>
        {
            var cluster = new ScenarioCluster(seeds: 3);
            var first = cluster.StartAllAsync(1, 2);
            await EventuallyAsync(() => cluster.Log.HasMessage("unreachable: 3"));

            await cluster.StartAsync(3);
            await first;

            Assert.Single(cluster.Brokers.Select(b => b.Member.Metadata.ClusterId).Distinct());
        });

    [Fact]
    public Task The_first_topic_gets_three_replicas_although_a_seed_registers_late() =>
        SimulateAsync(async () =>
        {
            var cluster = new ScenarioCluster(seeds: 3);
            var first = cluster.StartAsync(1);
            var others = cluster.StartAllAsync(2, 3);
            await EventuallyAsync(() => cluster.Log.HasMessage("Broker 1 registered") || first.IsCompleted);
            cluster.CutOff(3, [1, 2], TimeSpan.FromSeconds(2));

            var metadata = (await first).Member.Metadata;
            var created = await metadata.AutoCreateAsync(["orders"], TestContext.Current.CancellationToken);

            Assert.Equal(3, created["orders"].ReplicationFactor);
            await others;
        });

    [Fact]
    public Task All_brokers_restarted_are_the_same_cluster_with_the_same_metadata() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            var id = cluster[1].Member.Metadata.ClusterId;
            await cluster[2].Member.Metadata.AutoCreateAsync(["orders"], TestContext.Current.CancellationToken);
            cluster.Kill(1, 2, 3);

            await cluster.StartAllAsync(1, 2, 3);

            Assert.All(cluster.Brokers, b => Assert.Equal(id, b.Member.Metadata.ClusterId));
            await EventuallyAsync(() =>
                cluster.Brokers.All(b => b.Member.Metadata.Image.TopicsByName.ContainsKey("orders"))
            );
        });

    [Fact]
    public Task A_seed_restarted_alone_waits_for_a_majority_and_forms_nothing() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            var id = cluster[1].Member.Metadata.ClusterId;
            cluster.Kill(1, 2, 3);

            var first = cluster.StartAsync(1);
            await EventuallyAsync(() => cluster.Log.HasMessage("No controller is reachable"));
            Assert.False(first.IsCompleted);
            await cluster.StartAsync(2);

            Assert.Equal(id, (await first).Member.Metadata.ClusterId);
        });

    [Fact]
    public Task A_wiped_seed_returns_as_a_non_member_and_votes_once_it_is_added_again() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            await EventuallyAsync(() => cluster.Image(1).Brokers.Count == 3);
            var id = cluster[1].Member.Metadata.ClusterId;
            var before = cluster.Image(1).Brokers[3].NodeUuid;
            cluster.Kill(3);
            cluster.Wipe(3);

            await cluster.StartAsync(3);

            Assert.Equal(id, cluster[3].Member.Metadata.ClusterId);
            var after = cluster.Image(3).Brokers[3].NodeUuid;
            Assert.NotEqual(before, after);
            await EventuallyAsync(() =>
                cluster.Brokers.All(b =>
                    b.Member.Metadata.Status.Configuration is { IsJoint: false } c
                    && c.IsVoter(new(new(3), after))
                    && !c.IsMember(new(new(3), before))
                )
            );
            Assert.True(cluster.Log.HasMessage("metadata quorum: removing 3"));
            Assert.True(cluster.Log.HasMessage("metadata quorum: 3 joining as learner"));
            // The promotion is logged after it completes, so other brokers may see it first.
            await EventuallyAsync(() => cluster.Log.HasMessage("metadata quorum: 3 promoted to voter"));
        });

    [Fact]
    public Task Two_wiped_seeds_of_three_never_form_a_new_cluster() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            var id = cluster[3].Member.Metadata.ClusterId;
            cluster.Kill(1, 2, 3);
            cluster.Wipe(1);
            cluster.Wipe(2);
            using var giveUp = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);

            // While the third seed is down, they wait for it. Once it is up, they are non-members of its cluster,
            // which has no majority.
            var starts = new List<Task> { cluster.StartAsync(1, giveUp), cluster.StartAsync(2, giveUp) };
            await EventuallyAsync(() => cluster.Log.HasMessage("unreachable: 3"));
            starts.Add(cluster.StartAsync(3, giveUp));
            await EventuallyAsync(() =>
                cluster.Log.Lines.Count(l => l.Contains("No controller is reachable", StringComparison.Ordinal)) >= 3
            );

            Assert.All(starts, s => Assert.False(s.IsCompleted));
            await giveUp.CancelAsync();
            foreach (var start in starts)
                await Assert.ThrowsAnyAsync<OperationCanceledException>(() => start);
            Assert.All(
                cluster.Log.Lines.Where(l => l.Contains("Persisted the bootstrap state", StringComparison.Ordinal)),
                l => Assert.Contains(id, l, StringComparison.Ordinal)
            );
            Assert.Single(cluster.Log.Lines, l => l.Contains("Formed cluster", StringComparison.Ordinal));
        });

    [Fact]
    public Task A_broker_of_another_cluster_is_refused_with_a_reason() =>
        SimulateAsync(async () =>
        {
            var other = await ScenarioCluster.FormedAsync(3);
            var cluster = await ScenarioCluster.FormedAsync(3);
            cluster.Kill(3);
            other.Kill(3);
            cluster.Mount(3, other.DiskOf(3));
            using var giveUp = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);

            // Broker 3 belongs to another formed cluster, whose members are not reachable here.
            var start = cluster.StartAsync(3, giveUp);
            await EventuallyAsync(() => cluster.Log.HasMessage("No controller is reachable"));

            Assert.False(start.IsCompleted);
            Assert.DoesNotContain(cluster.Brokers, b =>
                b.Member.Metadata.ClusterId == other[1].Member.Metadata.ClusterId
            );
            await giveUp.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => start);
        });

    [Fact]
    public Task A_broker_with_the_wrong_configured_cluster_id_does_not_join() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            cluster.Kill(3);
            cluster.Wipe(3);

            var rejection = await Assert.ThrowsAsync<BrokerStartException>(() =>
                cluster.StartAsync(3, o => o.Cluster.Id = "AAAAAAAAAAAAAAAAAAAAAA")
            );

            Assert.Contains("cluster.id is AAAAAAAAAAAAAAAAAAAAAA", rejection.Message, StringComparison.Ordinal);
        });

    [Fact]
    public Task A_member_started_without_its_seeds_reports_it_and_keeps_its_generation() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            cluster.Kill(2);
            var generation = DirectoryGeneration.Load(cluster.DiskOf(2)).Current;

            var rejection = await Assert.ThrowsAsync<BrokerStartException>(() =>
                cluster.StartAsync(2, static options => options.Cluster.Seeds.Clear())
            );

            Assert.Contains(
                "belongs to a cluster whose metadata voters are brokers 1, 2, 3, but cluster.seeds lists no other broker",
                rejection.Message,
                StringComparison.Ordinal
            );
            Assert.Equal(generation, DirectoryGeneration.Load(cluster.DiskOf(2)).Current);
        });

    [Fact]
    public Task A_standalone_broker_forms_and_keeps_its_own_cluster() =>
        SimulateAsync(async () =>
        {
            var cluster = new ScenarioCluster(seeds: 0);
            var id = (await cluster.StartAsync(1)).Member.Metadata.ClusterId;
            await cluster.StopAsync(1);

            var again = await cluster.StartAsync(1);

            Assert.Equal(id, again.Member.Metadata.ClusterId);
            Assert.True(again.Member.Metadata.IsController);
            Assert.False(again.Member.Metadata.Image.Brokers[1].IsFenced);
            Assert.Null(again.Member.Metadata.Image.Brokers[1].Peer);
            Assert.Empty(cluster.Network.Calls);
        });
}
