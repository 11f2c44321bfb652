using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster.Recovery;
using RaftLog.Simulation;
using RaftLog.Storage.Node;

namespace RaftLog.ClusterSimulator.Tests;

/// <summary>Recovery of a metadata group that has lost its majority (ADR 0030).</summary>
public sealed class MetadataRecoveryTests
{
    private const string OldLog = "__cluster_metadata-0.0";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public Task One_lost_voter_and_one_moved_voter_rejoin_while_they_wait_for_a_controller() =>
        SimulateAsync(async () =>
        {
            var cluster = await WithOrdersAsync();
            cluster.Kill(3, 2);
            cluster.Wipe(3);
            cluster.MoveToNewDisk(2);
            await EventuallyAsync(() => cluster.Log.HasMessage("raftlog broker metadata recover"));
            cluster.Kill(1);
            var waiting = cluster.StartAllAsync(2, 3);
            await EventuallyAsync(() =>
                cluster.Log.HasMessage("was copied, moved or rolled back")
                && cluster.DiskOf(3).ListDirectories("").Contains("__cluster_metadata-0")
            );

            var term = cluster.Recover(1);
            await cluster.StartAllAsync(1);

            await waiting;
            await cluster.AllSeedsVoteAsync(term);
            Assert.Equal([OldLog], cluster.Quarantined(2));
            Assert.Empty(cluster.Quarantined(3));
            await cluster.ElectUncleanAsync("orders");
            Assert.Equal(1, await cluster.ProduceAsync("orders"));
            cluster.Kill(1);
            await cluster.CreateAsync("without-the-survivor", 2);
        });

    [Fact]
    public Task A_cluster_is_restored_with_one_backup_missing() =>
        SimulateAsync(async () =>
        {
            var cluster = await WithOrdersAsync();
            cluster.Kill(1, 2, 3);
            cluster.Wipe(1);
            cluster.MoveToNewDisk(2);
            cluster.MoveToNewDisk(3);

            var best = MetadataCopy.BestFirst([cluster.Inspect(2), cluster.Inspect(3)]).First().Node.Value;
            var term = cluster.Recover(best);
            await cluster.StartAllAsync(best);
            await cluster.StartAllAsync(1, 5 - best);

            await cluster.AllSeedsVoteAsync(term);
            await cluster.ElectUncleanAsync("orders");
            Assert.Equal(1, await cluster.ProduceAsync("orders"));
            await cluster.EverywhereAsync("orders", static partition =>
                partition is { HasTarget: false, State.InSync.Length: 3 }
            );
        });

    [Fact]
    public Task Brokers_that_are_ahead_of_the_survivor_keep_their_records_and_no_producer_id_is_reused() =>
        SimulateAsync(async () =>
        {
            var cluster = new ScenarioCluster(3);
            await cluster.StartAllAsync(1, 2, 3, 7);
            await cluster.CreateAsync("moved", 2);
            await cluster.CreateAsync("grown", 7);
            await cluster.ProduceAsync("moved");
            cluster.Kill(1);
            await cluster.CreateAsync("late", 7);
            await cluster.ProduceAsync("late");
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
            await cluster.EverywhereAsync("moved", static partition =>
                partition is { HasTarget: false, Leader.Value: 7 }
            );
            await cluster.EverywhereAsync("grown", static partition => partition.Leader.Value == 7);
            var (usedId, _) = await cluster[7].Member.Metadata.NextProducerIdAsync(Token);
            var featuresEpoch = cluster.Image(7).FeaturesEpoch;
            cluster.Kill(2, 3);
            Assert.Equal(["grown-1", "late-0"], UnknownReplicas.List(cluster.DiskOf(7), cluster.Inspect(1).Image));
            Assert.Equal(1, MetadataCopy.BestFirst([cluster.Inspect(1), cluster.Inspect(2)]).Last().Node.Value);

            var term = cluster.Recover(1);
            await cluster.StartAllAsync(1);
            await cluster.RestartWhenSupersededAsync(7);
            await cluster.StartAllAsync(2, 3);

            await cluster.AllSeedsVoteAsync(term);
            Assert.Equal(["grown", "moved"], cluster.Image(7).TopicsByName.Keys);
            Assert.Equal(["late-0"], UnknownReplicas.List(cluster.DiskOf(7), cluster.Image(7)));
            Assert.True(cluster.Log.HasMessage("does not list the topic of the folders late-0."));
            Assert.Contains(OldLog, cluster.Quarantined(7));
            Assert.Contains(cluster.Quarantined(7), static folder =>
                folder.StartsWith("grown-1.", StringComparison.Ordinal)
            );
            // The lost reassignment is undone.
            await cluster.EverywhereAsync("moved", static partition =>
                partition is { HasTarget: false, Leader.Value: 2 }
            );
            Assert.Equal(1, await cluster.ProduceAsync("moved"));
            var (newId, error) = await cluster[1].Member.Metadata.NextProducerIdAsync(Token);
            Assert.Equal(ErrorCode.None, error);
            Assert.True(newId >= usedId + MetadataMachine.ProducerIdBlockSize);
            Assert.True(cluster.Image(7).FeaturesEpoch > featuresEpoch);
        });

    [Fact]
    public Task An_old_majority_aware_of_the_recovery_elects_no_controller_and_keeps_its_logs_meanwhile() =>
        SimulateAsync(async () =>
        {
            var cluster = new ScenarioCluster(3);
            await cluster.StartAllAsync(1, 2, 3, 7);
            cluster.Kill(1, 2, 3, 7);
            var term = cluster.Recover(1);
            await cluster.StartAllAsync(1, 7);
            cluster.Kill(1);

            // Broker 7 is not a seed, so only its own calls reach the old voters. They remember the recovery once it is
            // gone.
            foreach (var id in new[] { 2, 3 })
            {
                using var giveUp = new CancellationTokenSource();
                var start = cluster.StartAsync(id, giveUp);
                await EventuallyAsync(() => cluster.DiskOf(id).FileExists(RecoveryMarker.Path));
                await giveUp.CancelAsync();
                await Assert.ThrowsAnyAsync<OperationCanceledException>(() => start);
                Assert.Equal(MetadataCopyState.Superseded, cluster.Inspect(id).State);
            }

            cluster.Kill(7);
            var waits = Waits();
            var waiting = cluster.StartAllAsync(2, 3);
            await EventuallyAsync(() => Waits() >= waits + 2);
            Assert.Empty(cluster.Quarantined(2).Concat(cluster.Quarantined(3)));

            await cluster.StartAllAsync(1);
            await waiting;
            await cluster.AllSeedsVoteAsync(term);

            int Waits() =>
                cluster.Log.Lines.Count(static line =>
                    line.Contains("Waiting for the controller of the recovered metadata", StringComparison.Ordinal)
                );
        });

    [Fact]
    public Task An_isolated_old_majority_gives_up_its_controller_when_the_network_heals() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            cluster.Kill(1);
            cluster.Network.Isolate(1, 2, 3);
            await cluster.CreateAsync("split", 2);
            var term = cluster.Recover(1);
            await cluster.StartAllAsync(1);

            cluster.Network.Heal();

            await Task.WhenAll(cluster.RestartWhenSupersededAsync(2), cluster.RestartWhenSupersededAsync(3));
            await cluster.AllSeedsVoteAsync(term);
            Assert.All(cluster.Brokers, static broker => Assert.Empty(broker.Member.Metadata.Image.TopicsByName));
        });

    [Fact]
    public Task A_survivor_that_is_neither_seed_nor_voter_hands_the_votes_back_to_the_seeds() =>
        SimulateAsync(async () =>
        {
            var cluster = await WithOrdersAsync(7);
            cluster.Kill(1, 2, 3, 7);

            var term = cluster.Recover(7);
            await cluster.StartAllAsync(7);
            foreach (var id in new[] { 1, 2, 3 })
                await cluster.StartAllAsync(id);

            await cluster.AllSeedsVoteAsync(term);
            Assert.Equal(1, await cluster.ProduceAsync("orders"));
        });

    [Fact]
    public Task Two_directories_that_were_both_recovered_end_in_one_cluster() =>
        SimulateAsync(async () =>
        {
            var cluster = await WithOrdersAsync();
            cluster.Kill(1, 2, 3);
            var (lower, higher) = (cluster.Recover(1), cluster.Recover(2));
            Assert.True(higher.IsInOtherHistoryThan(lower));

            await cluster.StartAllAsync(1);
            await cluster.StartAllAsync(2);
            await cluster.RestartWhenSupersededAsync(1);
            await cluster.StartAllAsync(3);

            await cluster.AllSeedsVoteAsync(higher);
            Assert.Equal(1, await cluster.ProduceAsync("orders"));
        });

    [Fact]
    public Task A_power_cut_at_any_step_leaves_the_old_metadata_or_a_recovery_that_can_be_finished() =>
        SimulateAsync(async () =>
        {
            var cluster = await WithOrdersAsync();
            Assert.Equal(
                DataDirectoryProblem.InUse,
                Assert.Throws<DataDirectoryException>(() => cluster.Recover(1)).Problem
            );
            await cluster.StopAsync(1);
            cluster.Kill(2, 3);
            var before = cluster.Inspect(1);
            var seen = new Dictionary<MetadataCopyState, SimulatedDisk>();

            CrashExplorer.Explore(
                cluster.DiskOf(1),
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
            var restarted = new ScenarioCluster(3);
            restarted.Mount(1, seen[MetadataCopyState.Interrupted]);
            var rejection = await Assert.ThrowsAsync<BrokerStartException>(() => restarted.StartAsync(1));
            Assert.Contains("was interrupted. Finish it", rejection.Message, StringComparison.Ordinal);
            Recover(restarted.DiskOf(1));
            await restarted.StartAllAsync(1);
            Assert.True(restarted[1].Member.Metadata.IsController);

            static Term Recover(SimulatedDisk disk) =>
                MetadataRecovery.Recover(disk, "crashed", Clock.GetUtcNow(), SeededRandom);
        });

    /// <summary>Every seed has the one record of <c>orders</c>.</summary>
    private static async Task<ScenarioCluster> WithOrdersAsync(params int[] nonVoters)
    {
        var cluster = new ScenarioCluster(3);
        await cluster.StartAllAsync([1, 2, 3, .. nonVoters]);
        await cluster.CreateAsync("orders", 1, 2, 3);
        await cluster.ProduceAsync("orders");
        await EventuallyAsync(() =>
            Enumerable
                .Range(1, 3)
                .All(id =>
                    cluster[id].Node.Host.TryGet(new TopicPartition("orders", 0), out var replica)
                    && replica.Status.HighWatermark.Value == 1
                )
        );
        return cluster;
    }
}
