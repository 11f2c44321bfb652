using System.Net;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Health;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.ClusterSimulator.Tests;

/// <summary>Brokers join and leave a formed cluster, and send requests to its controller.</summary>
public sealed class ClusterMembershipTests
{
    [Fact]
    public Task A_killed_controller_has_a_successor_and_decisions_go_on() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            var before = await cluster.ControllerAsync();
            cluster.Kill(before);

            var other = cluster.Brokers.First();
            var created = await other.Member.Metadata.AutoCreateAsync(
                ["orders"],
                TestContext.Current.CancellationToken
            );

            Assert.Equal(ErrorCode.None, created["orders"].Error);
            Assert.NotEqual(before, await cluster.ControllerAsync());
            await EventuallyAsync(() =>
                cluster.Brokers.All(b => b.Member.Metadata.Image.TopicsByName.ContainsKey("orders"))
            );
        });

    [Fact]
    public Task A_request_that_cannot_be_decided_fails_and_the_controller_goes_on() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            var controller = await cluster.ControllerAsync();
            var metadata = cluster[controller].Member.Metadata;
            cluster.ExpectLogged<FormatException>();

            var failure = await Assert.ThrowsAsync<MetadataUnavailableException>(() =>
                metadata.DecideAsync<int>(
                    static _ => throw new FormatException("a slip"),
                    TestContext.Current.CancellationToken
                )
            );

            Assert.Equal(ErrorCode.UnknownServerError, failure.Error);
            Assert.True(cluster.Log.HasMessage("a slip"));
            Assert.Equal(
                ErrorCode.None,
                (await metadata.AutoCreateAsync(["orders"], TestContext.Current.CancellationToken))["orders"].Error
            );
            Assert.True(metadata.IsController);
        });

    [Fact]
    public Task Any_broker_gets_producer_ids_that_nobody_else_has() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);

            var ids = new HashSet<long>();
            foreach (var broker in cluster.Brokers)
            {
                var (id, error) = await broker.Member.Metadata.NextProducerIdAsync(
                    TestContext.Current.CancellationToken
                );
                Assert.Equal(ErrorCode.None, error);
                Assert.True(ids.Add(id));
            }
        });

    [Fact]
    public Task Two_clusters_do_not_allocate_the_same_producer_ids() =>
        SimulateAsync(async () =>
        {
            var ids = new List<long>();
            for (var i = 0; i < 2; i++)
            {
                var cluster = await ScenarioCluster.FormedAsync(1);
                var metadata = cluster.Brokers.Single().Member.Metadata;
                ids.Add((await metadata.NextProducerIdAsync(TestContext.Current.CancellationToken)).ProducerId);
            }

            Assert.True(Math.Abs(ids[0] - ids[1]) > 1000, string.Join(", ", ids));
        });

    [Fact]
    public Task A_created_topic_is_visible_on_the_responding_broker_once_the_response_arrives() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            foreach (var broker in cluster.Brokers)
            {
                var name = $"topic-{broker.Member.Metadata.SelfId}";
                var created = await broker.Member.Metadata.AutoCreateAsync(
                    [name, name],
                    TestContext.Current.CancellationToken
                );

                Assert.Equal(ErrorCode.None, created[name].Error);
                Assert.Equal(created[name].TopicId, broker.Member.Metadata.Image.TopicsByName[name].Id);
            }
        });

    [Fact]
    public Task An_internal_topic_waits_for_enough_brokers_for_its_replication_factor() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);

            var created = await cluster[2]
                .Member.Metadata.CreateInternalTopicAsync("__consumer_offsets", TestContext.Current.CancellationToken);

            Assert.Equal(ErrorCode.None, created.Error);
            Assert.Equal(3, created.ReplicationFactor);
        });

    [Fact]
    public Task Partitions_open_on_their_replicas_and_the_image_learns_who_leads_them() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);

            await cluster[1]
                .Member.Metadata.CreateInternalTopicAsync("__consumer_offsets", TestContext.Current.CancellationToken);
            await EventuallyAsync(() => cluster.Brokers.All(b => b.Node.Host.Partitions.Any()));

            await cluster.EverywhereAsync("__consumer_offsets", static p =>
                !p.Leader.IsNone && p.State.InSync.Length == 3
            );
            var led = cluster.Image(1).TopicsByName["__consumer_offsets"].Partitions;
            Assert.All(led, p =>
                Assert.True(
                    cluster[p.Leader.Value]
                        .Node.Host.TryGet(new TopicPartition("__consumer_offsets", p.Index), out var replica)
                        && replica.Status.IsLeader
                        && replica.Status.LeaderEpoch >= p.LeaderEpoch
                )
            );
        });

    [Fact]
    public Task A_silent_broker_is_fenced_and_is_unfenced_when_heartbeats_resume() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            var controller = await cluster.ControllerAsync();
            var silent = controller == 3 ? 2 : 3;
            await EventuallyAsync(() => cluster.Image(controller).Brokers.Values.All(b => !b.IsFenced));

            cluster.Network.Isolate(silent, [.. new[] { 1, 2, 3 }.Where(n => n != silent)]);
            await EventuallyAsync(() =>
                cluster.Image(controller).Brokers.Values.All(b => b.IsFenced == (b.Id.Value == silent))
            );

            cluster.Network.Heal();
            await EventuallyAsync(() => cluster.Brokers.All(b => !b.Member.Metadata.Image.Brokers[silent].IsFenced));
        });

    [Fact]
    public Task A_broker_that_stops_without_a_controller_logs_the_reason() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            cluster.Kill(1, 2);

            await cluster.StopAsync(3);

            Assert.True(cluster.Log.HasMessage("after the session timeout: no controller responded within 5000 ms"));
        });

    [Fact]
    public Task A_stopping_broker_is_fenced_immediately_and_transfers_the_controller_role() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            var controller = await cluster.ControllerAsync();
            await EventuallyAsync(() => cluster.Image(controller).Brokers.Values.Count(b => !b.IsFenced) == 3);

            await cluster.StopAsync(controller);

            Assert.True(cluster.Log.HasMessage($"Broker {controller} is fenced: it is stopping"));
            var successor = await cluster.ControllerAsync();
            Assert.NotEqual(controller, successor);
            await EventuallyAsync(() => cluster.Image(successor).Brokers[controller].IsFenced);

            await cluster.StartAsync(controller);
            await EventuallyAsync(() => !cluster.Image(controller).Brokers[controller].IsFenced);
        });

    [Fact]
    public Task A_non_seed_broker_joins_as_a_learner() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);

            var joined = await cluster.StartAsync(7);

            Assert.Equal(cluster[1].Member.Metadata.ClusterId, joined.Member.Metadata.ClusterId);
            Assert.Equal(4, joined.Member.Metadata.Image.Brokers.Count);
            await EventuallyAsync(() => !joined.Member.Metadata.Image.Brokers[7].IsFenced);
            await EventuallyAsync(() =>
                cluster.Brokers.All(b => b.Member.Metadata.Status.Configuration.Learners.Any(l => l.Node.Value == 7))
            );
            Assert.Equal(3, joined.Member.Metadata.Status.Configuration.Voters.Count);
            var created = await joined.Member.Metadata.AutoCreateAsync(
                ["orders"],
                TestContext.Current.CancellationToken
            );
            Assert.Equal(ErrorCode.None, created["orders"].Error);
        });

    [Fact]
    public Task A_departed_broker_that_others_still_advertised_is_soon_dropped_as_a_peer() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            var peers = cluster[1].Node.Peers!;
            var gone = cluster.Image(1).Brokers[2] with { Id = new NodeId(9), Peer = new PeerEndpoint("gone.test", 9) };

            peers.AddDiscovered([gone]);

            await EventuallyAsync(() => !peers.Others.Contains(gone.Id));
            Assert.Equal([2, 3], peers.Others.Select(static peer => peer.Value).Order());
        });

    [Fact]
    public Task A_rolling_upgrade_raises_the_format_level_with_the_last_broker() =>
        SimulateAsync(async () =>
        {
            const int Level = ClusterFeatures.FormatLevelMax;
            var cluster = await ScenarioCluster.FormedAsync(3);
            cluster.FormatLevels = (Level, Level + 1);
            for (var id = 1; id <= 3; id++)
            {
                Assert.All(cluster.Brokers, static b => Assert.Equal(Level, b.Member.Metadata.Image.FormatLevel));
                await cluster.StopAsync(id);
                await cluster.StartAsync(id);
            }

            await EventuallyAsync(() =>
                cluster.Brokers.All(static b => b.Member.Metadata.Image.FormatLevel == Level + 1)
            );
            cluster.FormatLevels = (Level, Level);
            await cluster.StopAsync(2);
            var rejection = await Assert.ThrowsAsync<BrokerStartException>(() => cluster.StartAsync(2));
            Assert.Contains($"this cluster is at {Level + 1}", rejection.Message, StringComparison.Ordinal);
        });

    [Fact]
    public Task The_id_of_a_live_broker_cannot_be_reused() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3, hasLongTimeouts: true);
            await EventuallyAsync(() => cluster.Image(1).Brokers.Values.Count(b => !b.IsFenced) == 3);

            // A second process has an empty disk and a live broker's id. It connects under a different name.
            var rejection = await Assert.ThrowsAsync<BrokerStartException>(() => cluster.StartImpostorAsync(3));

            Assert.Contains("Broker 3 is already running elsewhere", rejection.Message, StringComparison.Ordinal);
            Assert.False(cluster.Image(1).Brokers[3].IsFenced);
        });

    [Fact]
    public Task A_wiped_broker_that_loses_the_controller_while_its_old_session_expires_keeps_waiting() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3, hasLongTimeouts: true);
            await cluster.StartAsync(4);
            cluster.Kill(4);
            cluster.Wipe(4);
            var start = cluster.StartAsync(4);
            await EventuallyAsync(() => cluster.Log.HasMessage("Broker registration rejected"));
            var before = cluster.Log.Lines.Count();

            cluster.Network.Isolate(4, 1, 2, 3);
            await EventuallyAsync(() =>
                cluster
                    .Log.Lines.Skip(before)
                    .Any(static line => line.Contains("No controller is reachable", StringComparison.Ordinal))
            );
            await cluster.DecideAsync(static machine => machine.DecideUnregisterBroker(new NodeId(4)));
            cluster.Network.Heal();

            var broker = await start.WithTimeoutAsync();
            Assert.True(broker.Member.IsUnfenced);
        });

    [Fact]
    public Task A_wiped_broker_keeps_waiting_while_the_same_controller_is_elected_again() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(2);
            await cluster.StartAsync(3);
            var controller = await cluster.ControllerAsync();
            var metadata = cluster[controller].Member.Metadata;
            cluster.Wipe(3);
            var start = cluster.StartAsync(3);

            // Each term is too short to fence the old broker. An unreplicated entry lets only the controller win.
            for (var term = 0; term < 5; term++)
            {
                await CurrentWorld.DelayAsync(TimeSpan.FromSeconds(2));
                cluster.Network.Isolate(1, 2);
                var topic = new NewTopic
                {
                    Name = $"t{term}",
                    Id = SeededRandom.NewTopicId(),
                    Assignments = [new(0, [controller])],
                };
                await Assert.ThrowsAsync<MetadataUnavailableException>(() =>
                    metadata.DecideAsync(
                        machine => machine.DecideCreateTopics([topic], validateOnly: false),
                        TestContext.Current.CancellationToken
                    )
                );
                cluster.Network.Heal();
                Assert.Equal(controller, await cluster.ControllerAsync());
            }

            Assert.True((await start.WithTimeoutAsync()).Member.IsUnfenced);
        });

    [Fact]
    public Task A_second_process_with_the_id_of_a_live_broker_causes_no_election() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3, hasLongTimeouts: true);
            await cluster.CreateAsync("orders", 3, 1, 2);
            await cluster.EverywhereAsync("orders", static partition => partition.Leader.Value == 3);
            var before = cluster.Image(1).TopicsByName["orders"].Partitions[0].LeaderEpoch;

            await Assert.ThrowsAsync<BrokerStartException>(() => cluster.StartImpostorAsync(3));

            Assert.Equal(before, cluster.Image(1).TopicsByName["orders"].Partitions[0].LeaderEpoch);
        });

    [Fact]
    public Task A_wiped_voter_that_waits_for_a_controller_is_neither_reachable_nor_a_sign_of_isolation() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            cluster.Kill(2, 3);
            cluster.Wipe(2);
            cluster.Wipe(3);
            using var giveUp = new CancellationTokenSource();
            var starts = Task.WhenAll(cluster.StartAsync(2, giveUp), cluster.StartAsync(3, giveUp));

            await EventuallyAsync(() => cluster[1].Member.Metadata.IsStale);
            await EventuallyAsync(() => cluster[1].Node.Network!.Connected.Count == 2);
            var reachable = cluster[1].Node.Host.Peers.Alive;
            var isolation = IsolationCheck.Run(cluster[1].Node, cluster[1].Member);
            var (status, overview) = await cluster[1].GetAsync("/api/v1/overview");
            await giveUp.CancelAsync();

            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => starts);
            Assert.Equal(HttpStatusCode.OK, status);
            Assert.Contains("The metadata quorum lacks 2 of its 3 voters.", overview, StringComparison.Ordinal);
            Assert.Empty(reachable);
            Assert.True(isolation.IsPassed, isolation.Detail);
        });

    [Fact]
    public Task A_broker_that_was_replaced_while_it_was_unreachable_stops() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3, hasLongTimeouts: true);
            var replaced = await cluster.StartAsync(4);
            var replacement = cluster.Image(4).Brokers[4] with { NodeUuid = Guid.AllBitsSet, IsFenced = false };
            cluster.Network.Isolate(4, 1, 2, 3);
            await cluster.DecideAsync(static machine => machine.DecideUnregisterBroker(new NodeId(4)));
            await cluster.DecideAsync(machine => machine.DecideRegisterBroker(replacement));

            cluster.Network.Heal();

            var rejection = await Assert.ThrowsAsync<BrokerStartException>(() =>
                replaced.Completion.WithTimeoutAsync()
            );
            Assert.Contains("Broker 4 is already running elsewhere", rejection.Message, StringComparison.Ordinal);
        });

    [Fact]
    public Task A_replaced_directory_returns_with_its_records_only_after_the_broker_is_unregistered() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            await cluster.CreateAsync("sole", 3);
            var uuid = cluster[3].Node.Identity.NodeUuid;
            await cluster.StopAsync(3);
            var original = cluster.DiskOf(3);
            cluster.Wipe(3);
            await cluster.StartAsync(3);
            await cluster.StopAsync(3);
            await EventuallyAsync(() => cluster.Image(1).Brokers[3].IsFenced);

            cluster.Mount(3, original);
            var rejection = await Assert.ThrowsAsync<BrokerStartException>(() => cluster.StartAsync(3));

            Assert.Contains("Broker 3 was replaced", rejection.Message, StringComparison.Ordinal);
            Assert.NotEqual(uuid, cluster.Image(1).Brokers[3].NodeUuid);

            await cluster.DecideAsync(static machine => machine.DecideUnregisterBroker(new NodeId(3)));
            await cluster.StartAsync(3);

            await cluster.EverywhereAsync("sole", partition =>
                partition is { HasTarget: false, Leader.Value: 3, Assignment: [var replica] }
                && replica.NodeUuid == uuid
            );
        });

    [Fact]
    public Task A_replica_that_is_reassigned_back_to_its_broker_is_no_storage_problem() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            await cluster.StartAllAsync(4, 5);
            await cluster.CreateAsync("orders", 4);
            await cluster.DecideAsync(static machine => machine.DecideReassign([new("orders", 0, [5])], true));
            await cluster.EverywhereAsync("orders", static partition => !partition.HasReplicaOn(new NodeId(4)));
            await EventuallyAsync(() => !cluster[4].Node.Host.Partitions.Any());
            cluster.Network.Isolate(4, 5);

            await cluster.DecideAsync(static machine => machine.DecideReassign([new("orders", 0, [5, 4])], true));

            await EventuallyAsync(() => cluster[4].Node.Host.Partitions.Any(static each => each.IsRefilling));
            Assert.Empty(new ReplicaHealthSnapshot(cluster[4].Node, cluster[4].Member).StorageProblems());
            Assert.Equal("0", await cluster[4].GaugeAsync("raftlog_partitions_refilling"));
        });

    [Fact]
    public Task A_call_from_any_broker_is_handled_only_by_the_controller() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            var controller = await cluster.ControllerAsync();
            foreach (var broker in cluster.Brokers)
            {
                var id = (byte)broker.Member.Metadata.SelfId.Value;
                broker.Node.Calls.RegisterController((PeerCallKind)200, (from, request, _) =>
                    ValueTask.FromResult<ReadOnlyMemory<byte>>(new[] { id, (byte)from.Node.Value, request.Span[0] })
                );
            }

            foreach (var broker in cluster.Brokers)
            {
                var response = await broker.Member.Metadata.CallControllerAsync(
                    (PeerCallKind)200,
                    new byte[] { 42 },
                    TestContext.Current.CancellationToken
                );
                Assert.Equal(
                    [(byte)controller, (byte)broker.Member.Metadata.SelfId.Value, 42],
                    response.Bytes.ToArray()
                );
                Assert.False(response.IsRetried);
            }
        });

    [Fact]
    public Task A_controller_call_reports_that_it_was_retried() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            var controller = await cluster.ControllerAsync();
            var times = 0;
            cluster[controller]
                .Node.Calls.RegisterController((PeerCallKind)200, (_, request, _) =>
                    Interlocked.Increment(ref times) == 1
                        ? throw new IOException("The answer is lost.")
                        : ValueTask.FromResult(request)
                );
            var other = cluster[controller == 1 ? 2 : 1].Member.Metadata;

            var response = await other.CallControllerAsync(
                (PeerCallKind)200,
                new byte[] { 42 },
                TestContext.Current.CancellationToken
            );

            Assert.Equal((true, 2), (response.IsRetried, times));
        });

    [Fact]
    public Task Without_a_majority_a_call_fails_with_a_retriable_error() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            await cluster.ControllerAsync();
            cluster.Kill(2, 3);
            await EventuallyAsync(() => cluster[1].Member.Metadata.Controller.IsNone);
            using var giveUp = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);

            var call = cluster[1].Member.Metadata.AutoCreateAsync(["orders"], giveUp.Token);

            Assert.False(call.IsCompleted);
            await giveUp.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        });

    [Fact]
    public Task A_partition_moves_to_a_broker_that_joined_and_leaves_nothing_behind() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            await cluster.StartAsync(7);
            await cluster.Operator.CreateTopicAsync("orders", partitions: 1, replicas: 1);
            await EventuallyAsync(() =>
                cluster.Brokers.All(b => b.Member.Metadata.Image.TopicsByName.ContainsKey("orders"))
            );
            var from = cluster.Image(1).TopicsByName["orders"].Partitions[0].Assignment[0].Node.Value;
            var to = from == 7 ? 1 : 7;
            var controller = await cluster.ControllerAsync();

            var moved = await cluster[controller]
                .Member.Metadata.DecideAsync(
                    m => m.DecideReassign([new("orders", 0, [to])], allowReplicationFactorChange: false),
                    TestContext.Current.CancellationToken
                );

            Assert.Equal(ErrorCode.None, moved[0].Error);
            await EventuallyAsync(() =>
                cluster.Brokers.All(b =>
                    b.Member.Metadata.Image.TopicsByName["orders"].Partitions[0] is { HasTarget: false } p
                    && p.Assignment[0].Node.Value == to
                    && p.Leader.Value == to
                )
            );
            var name = new TopicPartition("orders", 0);
            await EventuallyAsync(() => !cluster[from].Node.Host.TryGet(name, out _));
            Assert.True(cluster[to].Node.Host.TryGet(name, out var there) && there.Status.IsLeader);
        });

    [Fact]
    public Task A_stopping_broker_gives_up_all_leaderships_before_it_exits() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            await cluster[1]
                .Member.Metadata.CreateInternalTopicAsync("__consumer_offsets", TestContext.Current.CancellationToken);
            await cluster.EverywhereAsync("__consumer_offsets", static p =>
                !p.Leader.IsNone && p.State.InSync.Length == 3
            );
            var leaving = cluster.Image(1).TopicsByName["__consumer_offsets"].Partitions[0].Leader.Value;
            var partitions = cluster[leaving].Node.Host.Partitions.ToList();
            Assert.Contains(partitions, p => p.Status.IsLeader);

            await cluster[leaving].Member.LeaveAsync(WaitTimeout);

            Assert.DoesNotContain(partitions, p => p.Status.IsLeader);
            Assert.False(cluster[leaving].Member.Metadata.IsController);
        });

    [Fact]
    public Task A_deleted_topic_is_forgotten_once_every_broker_has_applied_it() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3, hasLongTimeouts: true);
            var controller = await cluster.ControllerAsync();
            var away = controller == 3 ? 2 : 3;
            await cluster[1].Member.Metadata.AutoCreateAsync(["orders"], TestContext.Current.CancellationToken);
            await EventuallyAsync(() =>
                cluster.Brokers.All(b => b.Member.Metadata.Image.TopicsByName.ContainsKey("orders"))
            );
            cluster.Kill(away);
            controller = await cluster.ControllerAsync();

            await cluster[controller]
                .Member.Metadata.DecideAsync(
                    m => m.DecideDeleteTopics([new("orders", Guid.Empty)]),
                    TestContext.Current.CancellationToken
                );
            await EventuallyAsync(() =>
                cluster.Image(controller).DeletedTopics.Values.Single().AwaitedBrokers is [var one] && one == away
            );
            await cluster.StartAsync(away);

            await EventuallyAsync(() => cluster.Brokers.All(b => b.Member.Metadata.Image.DeletedTopics.IsEmpty));
            Assert.DoesNotContain(cluster[away].Node.Host.ListReplicas(), r => r != RaftGroupId.ClusterMetadata);
        });
}
