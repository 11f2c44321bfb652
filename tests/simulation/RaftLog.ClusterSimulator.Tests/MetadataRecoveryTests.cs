using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Recovery;
using RaftLog.Simulation;
using RaftLog.Storage.Node;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Integration;

/// <summary>Recovery of a metadata group that has lost its majority (ADR 0030).</summary>
[Slow(SlowBecause.RealTime)]
public sealed class MetadataRecoveryTests
{
    private const string OldLog = "__cluster_metadata-0.0";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task One_lost_voter_and_one_moved_voter_rejoin_while_they_wait_for_a_controller()
    {
        await using var scene = await WithOrdersAsync();
        await scene.KillAsync(3, 2);
        scene.Wipe(3);
        scene.MoveToNewDisk(2);
        await BrokerCluster.EventuallyAsync(() => scene.Cluster.Log.HasMessage("raftlog broker metadata recover"));
        await scene.KillAsync(1);
        var waiting = scene.Cluster.StartAllAsync(2, 3);
        await BrokerCluster.EventuallyAsync(() =>
            scene.Cluster.Log.HasMessage("was copied, moved or rolled back")
            && scene.Disk(3).ListDirectories("").Contains("__cluster_metadata-0")
        );

        var term = scene.Recover(1);
        await scene.Cluster.StartAllAsync(1);

        await waiting;
        await scene.AllSeedsVoteAsync(term);
        Assert.Equal([OldLog], scene.Quarantined(2));
        Assert.Empty(scene.Quarantined(3));
        await scene.ElectUncleanAsync("orders");
        Assert.Equal(1, await scene.ProduceAsync("orders"));
        await scene.KillAsync(1);
        await scene.Cluster.CreateAsync("without-the-survivor", 2);
    }

    [Fact]
    public async Task A_cluster_is_restored_with_one_backup_missing()
    {
        await using var scene = await WithOrdersAsync();
        await scene.KillAsync(1, 2, 3);
        scene.Wipe(1);
        scene.MoveToNewDisk(2);
        scene.MoveToNewDisk(3);

        var best = MetadataCopy.BestFirst([scene.Inspect(2), scene.Inspect(3)]).First().Node.Value;
        var term = scene.Recover(best);
        await scene.Cluster.StartAllAsync(best);
        await scene.Cluster.StartAllAsync(1, 5 - best);

        await scene.AllSeedsVoteAsync(term);
        await scene.ElectUncleanAsync("orders");
        Assert.Equal(1, await scene.ProduceAsync("orders"));
        await scene.PartitionAsync("orders", static partition =>
            partition is { HasTarget: false, State.InSync.Length: 3 }
        );
    }

    [Fact]
    public async Task Brokers_that_are_ahead_of_the_survivor_keep_their_records_and_no_producer_id_is_reused()
    {
        await using var scene = await RecoveryScenario.StartAsync(7);
        var cluster = scene.Cluster;
        await cluster.CreateAsync("moved", 2);
        await cluster.CreateAsync("grown", 7);
        await scene.ProduceAsync("moved");
        await scene.KillAsync(1);
        await cluster.CreateAsync("late", 7);
        await scene.ProduceAsync("late");
        await cluster.DecideAsync(static m =>
            m.DecideCreatePartitions(
                [
                    new NewPartitionsSpec
                    {
                        Topic = "grown",
                        Count = 2,
                        Assignments =
                        [
                            [7],
                        ],
                    },
                ],
                validateOnly: false
            )
        );
        await cluster.DecideAsync(static m =>
            m.DecideReassign([new("moved", 0, [7])], allowReplicationFactorChange: false)
        );
        await scene.PartitionAsync("moved", static partition => partition is { HasTarget: false, Leader.Value: 7 });
        await scene.PartitionAsync("grown", static partition => partition.Leader.Value == 7);
        var (usedId, _) = await cluster[7].Member.Metadata.NextProducerIdAsync(Token);
        var featuresEpoch = cluster.Image(7).FeaturesEpoch;
        await scene.KillAsync(2, 3);
        Assert.Equal(["grown-1", "late-0"], UnknownReplicas.List(scene.Disk(7), scene.Inspect(1).Image));
        Assert.Equal(1, MetadataCopy.BestFirst([scene.Inspect(1), scene.Inspect(2)]).Last().Node.Value);

        var term = scene.Recover(1);
        await cluster.StartAllAsync(1);
        await scene.RestartWhenSupersededAsync(7);
        await cluster.StartAllAsync(2, 3);

        await scene.AllSeedsVoteAsync(term);
        Assert.Equal(["grown", "moved"], cluster.Image(7).TopicsByName.Keys);
        Assert.Equal(["late-0"], UnknownReplicas.List(scene.Disk(7), cluster.Image(7)));
        Assert.True(cluster.Log.HasMessage("does not list the topic of the folders late-0."));
        Assert.Contains(OldLog, scene.Quarantined(7));
        Assert.Contains(scene.Quarantined(7), static folder => folder.StartsWith("grown-1.", StringComparison.Ordinal));
        // The lost reassignment is undone.
        await scene.PartitionAsync("moved", static partition => partition is { HasTarget: false, Leader.Value: 2 });
        Assert.Equal(1, await scene.ProduceAsync("moved"));
        var (newId, error) = await cluster[1].Member.Metadata.NextProducerIdAsync(Token);
        Assert.Equal(ErrorCode.None, error);
        Assert.True(newId >= usedId + MetadataMachine.ProducerIdBlockSize);
        Assert.True(cluster.Image(7).FeaturesEpoch > featuresEpoch);
    }

    [Fact]
    public async Task An_old_majority_aware_of_the_recovery_elects_no_controller_and_keeps_its_logs_meanwhile()
    {
        await using var scene = await RecoveryScenario.StartAsync(7);
        await scene.KillAsync(1, 2, 3, 7);
        var term = scene.Recover(1);
        await scene.Cluster.StartAllAsync(1, 7);
        await scene.Cluster.KillAsync(1);

        // Broker 7 is not a seed, so only its own calls reach the old voters. They remember the recovery once it is
        // gone.
        foreach (var id in new[] { 2, 3 })
        {
            using var giveUp = new CancellationTokenSource();
            var start = scene.Cluster.StartAsync(id, giveUp);
            await BrokerCluster.EventuallyAsync(() => scene.Disk(id).FileExists(RecoveryMarker.Path));
            await giveUp.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => start);
            Assert.Equal(MetadataCopyState.Superseded, scene.Inspect(id).State);
        }

        await scene.KillAsync(7);
        var waits = Waits();
        var waiting = scene.Cluster.StartAllAsync(2, 3);
        await BrokerCluster.EventuallyAsync(() => Waits() >= waits + 2);
        Assert.Empty(scene.Quarantined(2).Concat(scene.Quarantined(3)));

        await scene.Cluster.StartAllAsync(1);
        await waiting;
        await scene.AllSeedsVoteAsync(term);

        int Waits() =>
            scene.Cluster.Log.Lines.Count(static line =>
                line.Contains("Waiting for the controller of the recovered metadata", StringComparison.Ordinal)
            );
    }

    [Fact]
    public async Task An_isolated_old_majority_gives_up_its_controller_when_the_network_heals()
    {
        await using var scene = await RecoveryScenario.StartAsync();
        await scene.KillAsync(1);
        scene.Cluster.Network.Isolate(1, 2, 3);
        await scene.Cluster.CreateAsync("split", 2);
        var term = scene.Recover(1);
        await scene.Cluster.StartAllAsync(1);

        scene.Cluster.Network.Heal();

        await Task.WhenAll(scene.RestartWhenSupersededAsync(2), scene.RestartWhenSupersededAsync(3));
        await scene.AllSeedsVoteAsync(term);
        Assert.All(scene.Cluster.Brokers, static broker => Assert.Empty(broker.Member.Metadata.Image.TopicsByName));
    }

    [Fact]
    public async Task A_survivor_that_is_neither_seed_nor_voter_hands_the_votes_back_to_the_seeds()
    {
        await using var scene = await WithOrdersAsync(7);
        await scene.KillAsync(1, 2, 3, 7);

        var term = scene.Recover(7);
        await scene.Cluster.StartAllAsync(7);
        foreach (var id in new[] { 1, 2, 3 })
            await scene.Cluster.StartAllAsync(id);

        await scene.AllSeedsVoteAsync(term);
        Assert.Equal(1, await scene.ProduceAsync("orders"));
    }

    [Fact]
    public async Task Two_directories_that_were_both_recovered_end_in_one_cluster()
    {
        await using var scene = await WithOrdersAsync();
        await scene.KillAsync(1, 2, 3);
        var (lower, higher) = (scene.Recover(1), scene.Recover(2));
        Assert.True(higher.IsInOtherHistoryThan(lower));

        await scene.Cluster.StartAllAsync(1);
        await scene.Cluster.StartAllAsync(2);
        await scene.RestartWhenSupersededAsync(1);
        await scene.Cluster.StartAllAsync(3);

        await scene.AllSeedsVoteAsync(higher);
        Assert.Equal(1, await scene.ProduceAsync("orders"));
    }

    [Fact]
    public async Task A_power_cut_at_any_step_leaves_the_old_metadata_or_a_recovery_that_can_be_finished()
    {
        await using var scene = await WithOrdersAsync();
        Assert.Equal(DataDirectoryProblem.InUse, Assert.Throws<DataDirectoryException>(() => scene.Recover(1)).Problem);
        await scene.Cluster.StopAsync(1);
        await scene.KillAsync(2, 3);
        var before = scene.Inspect(1);
        var seen = new Dictionary<MetadataCopyState, SimulatedDisk>();

        CrashExplorer.Explore(
            scene.Disk(1),
            statesPerPointMax: 8,
            static disk => Recover(disk),
            disk =>
            {
                var found = MetadataRecovery.Inspect(disk, "crashed");
                seen[found.State] = disk.Clone();
                if (found.State == MetadataCopyState.Intact)
                    Assert.Equal(before.LastIndex, found.LastIndex);
                var term = Recover(disk);
                var after = MetadataRecovery.Inspect(disk, "crashed");
                Assert.Equal((MetadataCopyState.Recovered, term), (after.State, after.LastTerm));
                Assert.Equal([1], after.Voters);
                Assert.Equal(["orders"], after.Image.TopicsByName.Keys);
                Assert.True(after.Image.NextProducerId > before.Image.NextProducerId);
            }
        );

        Assert.Equal(
            [MetadataCopyState.Intact, MetadataCopyState.Interrupted, MetadataCopyState.Recovered],
            seen.Keys.Order()
        );
        var interrupted = seen[MetadataCopyState.Interrupted];
        await using var restarted = new BrokerCluster(3) { OwnDisk = _ => interrupted };
        var rejection = await Assert.ThrowsAsync<BrokerStartException>(() => restarted.StartAsync(1));
        Assert.Contains("was interrupted. Finish it", rejection.Message, StringComparison.Ordinal);
        Recover(interrupted);
        await restarted.StartAllAsync(1);
        Assert.True(restarted[1].Member.Metadata.IsController);

        static Term Recover(SimulatedDisk disk) =>
            MetadataRecovery.Recover(disk, "crashed", TimeProvider.System.GetUtcNow(), RandomSource.System);
    }

    /// <summary>Every seed has the one record of <c>orders</c>.</summary>
    private static async Task<RecoveryScenario> WithOrdersAsync(params int[] nonVoters)
    {
        var scene = await RecoveryScenario.StartAsync(nonVoters);
        await scene.Cluster.CreateAsync("orders", 1, 2, 3);
        await scene.ProduceAsync("orders");
        await BrokerCluster.EventuallyAsync(() =>
            Enumerable
                .Range(1, 3)
                .All(id =>
                    scene.Cluster[id].Node.Host.TryGet(new TopicPartition("orders", 0), out var replica)
                    && replica.Status.HighWatermark.Value == 1
                )
        );
        return scene;
    }
}
