using System.Globalization;
using System.Net;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Raft;
using RaftLog.Server.Cluster.Health;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;

namespace RaftLog.ClusterSimulator.Tests;

/// <summary>Health reporting during faults, for operators, Prometheus and restart scripts.</summary>
public sealed class HealthTests
{
    [Fact]
    public Task A_partition_that_fails_to_open_is_reported_and_recovers_when_its_files_open() =>
        SimulateAsync(async () =>
        {
            var cluster = new ScenarioCluster(seeds: 0);
            await cluster.StartAsync(1);
            using (var client = cluster[1].Connect())
            {
                await client.CreateTopicAsync("orders");
                await client.ProduceAsync("orders", BatchOf("a", "b", "c"));
            }

            await cluster.StopAsync(1);
            var disk = cluster.DiskOf(1);
            disk.Inject(
                new SimulatedFault(DiskOperation.Open, "orders-0.", Times: int.MaxValue)
                {
                    Failure = DiskFailure.Access,
                }
            );
            var broker = await cluster.StartAsync(1);

            var ready = await broker.GetAsync("/readyz?verbose");
            Assert.Equal(HttpStatusCode.OK, ready.Status);
            Assert.Contains("[!] storage: cannot be opened: orders-0 (", ready.Text, StringComparison.Ordinal);
            Assert.Contains("[!] leaders: missing for orders-0\n", ready.Text, StringComparison.Ordinal);
            Assert.Equal(
                ("1", "1"),
                (
                    await broker.GaugeAsync("raftlog_partitions_failed"),
                    await broker.GaugeAsync("raftlog_partitions_leaderless")
                )
            );
            Assert.Equal(HttpStatusCode.ServiceUnavailable, (await broker.GetAsync("/restartz")).Status);

            disk.HealFaults();
            await EventuallyAsync(() =>
                broker.Node.Host.Partitions.SingleOrDefault()?.Status.CanServe == true && !broker.Member.Unopened.Any()
            );
            ready = await broker.GetAsync("/readyz?verbose");
            Assert.DoesNotContain("[!]", ready.Text, StringComparison.Ordinal);
            Assert.Equal(
                ("0", "0"),
                (
                    await broker.GaugeAsync("raftlog_partitions_failed"),
                    await broker.GaugeAsync("raftlog_partitions_leaderless")
                )
            );
            Assert.Equal(3, broker.Node.Host.Partitions.Single().Status.HighWatermark.Value);
        });

    [Fact]
    public Task A_witness_whose_files_cannot_be_opened_is_named_and_tried_again() =>
        SimulateAsync(async () =>
        {
            var cluster = new ScenarioCluster(3);
            await cluster.StartAllAsync(1, 2, 3);
            await cluster.CreateAsync("orders", 1, 2);
            await EventuallyAsync(() =>
                cluster
                    .DiskOf(3)
                    .ListDirectories("")
                    .Any(d =>
                        d.EndsWith(".witness", StringComparison.Ordinal) && cluster.DiskOf(3).ListFiles(d).Count > 0
                    )
            );

            await cluster.StopAsync(3);
            cluster
                .DiskOf(3)
                .Inject(
                    new SimulatedFault(DiskOperation.Open, ".witness", Times: int.MaxValue)
                    {
                        Failure = DiskFailure.Access,
                    }
                );
            await cluster.StartAsync(3);
            Assert.Contains(
                "[!] storage: cannot be opened: orders-0 (",
                (await cluster[3].GetAsync("/readyz?verbose")).Text,
                StringComparison.Ordinal
            );

            // The other two replicas have a leader and are in sync, but both are needed for a majority.
            Assert.Contains(
                "cannot be opened here: orders-0\n",
                (await cluster[3].GetAsync("/restartz")).Text,
                StringComparison.Ordinal
            );

            cluster.DiskOf(3).HealFaults();
            await EventuallyAsync(() =>
                cluster[3].Node.Host.Witnesses.Partitions.Any() && !cluster[3].Member.Unopened.Any()
            );
        });

    [Fact]
    public Task A_broker_repairs_corrupt_metadata_before_it_is_ready() =>
        SimulateAsync(async () =>
        {
            var cluster = new ScenarioCluster(3);
            await cluster.StartAllAsync(1, 2, 3);
            using var client = cluster[1].Connect();
            await client.CreateTopicAsync("orders");
            await cluster.StopAsync(3);
            var disk = cluster.DiskOf(3);
            const string folder = "__cluster_metadata-0";
            foreach (
                var name in disk.ListFiles(folder).Where(static name => name.EndsWith(".log", StringComparison.Ordinal))
            )
                disk.FlipBit($"{folder}/{name}", 128 + 64 + 64 + 2, 1);

            await cluster.StartAsync(3);

            Assert.Empty(disk.ListDirectories(DataDirectory.QuarantineDirectory));
            await EventuallyAsync(() => cluster[3].Member.Metadata.Image.TopicsByName.ContainsKey("orders"));
        });

    [Fact]
    public Task Deleting_a_topic_clears_its_open_failure() =>
        SimulateAsync(async () =>
        {
            var cluster = new ScenarioCluster(seeds: 0);
            await cluster.StartAsync(1);
            using (var client = cluster[1].Connect())
            {
                await client.CreateTopicAsync("orders");
                await client.ProduceAsync("orders", BatchOf("a"));
            }

            await cluster.StopAsync(1);
            var disk = cluster.DiskOf(1);
            disk.Inject(
                new SimulatedFault(DiskOperation.Open, "orders-0.", Times: int.MaxValue)
                {
                    Failure = DiskFailure.Access,
                }
            );
            var broker = await cluster.StartAsync(1);
            Assert.Single(broker.Member.Unopened);

            using var other = broker.Connect();
            await other.RoundTripAsync<DeleteTopicsRequest, DeleteTopicsResponse>(
                new DeleteTopicsRequest
                {
                    TimeoutMs = 10_000,
                    Topics = [new DeleteTopicsRequest.DeleteTopicState { Name = "orders" }],
                },
                6
            );

            await EventuallyAsync(() => !broker.Member.Unopened.Any());
            Assert.Equal("0", await broker.GaugeAsync("raftlog_partitions_failed"));
        });

    [Fact]
    public Task An_unreadable_record_affects_only_its_offset_and_is_reported() =>
        SimulateAsync(async () =>
        {
            var cluster = new ScenarioCluster(seeds: 0);
            await cluster.StartAsync(1);
            using (var writer = cluster[1].Connect())
            {
                await writer.CreateTopicAsync("orders");
                foreach (var value in (string[])["a", "b", "c"])
                    await writer.ProduceAsync("orders", BatchOf(value));
            }

            await cluster.StopAsync(1);
            var disk = cluster.DiskOf(1);
            var folder = disk.ListDirectories("").Single(d => d.StartsWith("orders-0.", StringComparison.Ordinal));
            const int noOpBytes = 64;
            disk.FlipBit($"{folder}/00000000000000000001.log", 128 + noOpBytes + 64 + 61 + 5, 1);
            var broker = await cluster.StartAsync(1);
            using var client = broker.Connect();

            var errors = new List<ErrorCode>();
            for (var offset = 0; offset < 3; offset++)
                errors.Add(
                    (await client.RoundTripAsync<FetchRequest, FetchResponse>(Batches.Fetch("orders", 0, offset), 11))
                        .Only()
                        .ErrorCode
                );
            await client.ProduceAsync("orders", BatchOf("d"));

            Assert.Equal([ErrorCode.CorruptMessage, ErrorCode.None, ErrorCode.None], errors);
            Assert.Equal(4, broker.Node.Host.Partitions.Single().Status.HighWatermark.Value);
            Assert.Contains(
                "[!] storage: online with corrupt records: orders-0\n",
                (await broker.GetAsync("/readyz?verbose")).Text,
                StringComparison.Ordinal
            );
            Assert.Equal(
                ("1", "0"),
                (
                    await broker.GaugeAsync("raftlog_partitions_damaged"),
                    await broker.GaugeAsync("raftlog_partitions_failed")
                )
            );
        });

    [Fact]
    public Task A_full_disk_that_rejects_produces_is_reported_until_space_is_freed() =>
        SimulateAsync(async () =>
        {
            var cluster = new ScenarioCluster(seeds: 0);
            var broker = await cluster.StartAsync(1);
            var disk = cluster.DiskOf(1);
            using var client = broker.Connect();
            await client.CreateTopicAsync("orders");
            Assert.Contains(
                "[+] disk: accepts produce requests\n",
                (await broker.GetAsync("/readyz?verbose")).Text,
                StringComparison.Ordinal
            );

            disk.CapacityBytes = disk.UsedBytes + 1;
            await EventuallyAsync(() => !broker.Node.Host.AcceptsProduces);
            var (status, text) = await broker.GetAsync("/readyz?verbose");
            Assert.Equal(HttpStatusCode.OK, status);
            Assert.Contains("[!] disk: full", text, StringComparison.Ordinal);
            Assert.Equal("1", await broker.GaugeAsync("raftlog_disk_full{path=\"/data/broker-1\"}"));

            disk.CapacityBytes = null;
            await EventuallyAsync(() => broker.Node.Host.AcceptsProduces);
            Assert.Equal("0", await broker.GaugeAsync("raftlog_disk_full{path=\"/data/broker-1\"}"));
        });

    [Fact]
    public Task Clock_skew_is_logged_and_exposed_by_the_controller() =>
        SimulateAsync(async () =>
        {
            var cluster = new ScenarioCluster(3);
            cluster.MachineOf(3).WallClockSkew = TimeSpan.FromMinutes(5);
            await cluster.StartAllAsync(1, 2, 3);

            await EventuallyAsync(() => cluster.Log.HasMessage("the clocks of brokers 3 and "));

            // A controller knows only the clocks of brokers with recent heartbeats.
            await EventuallyAsync(async () =>
            {
                var controller = cluster[await cluster.ControllerAsync()];
                return (await controller.GetAsync("/readyz?verbose")).Text.Contains(
                        "[!] clock: clock skew between two brokers is ",
                        StringComparison.Ordinal
                    )
                    && double.Parse(
                        await controller.GaugeAsync("raftlog_clock_difference_seconds"),
                        CultureInfo.InvariantCulture
                    )
                        is >= 290
                            and <= 310;
            });
        });

    [Fact]
    public Task The_next_broker_may_be_restarted_once_the_last_one_is_back_in_sync() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);
            using var client = cluster[1].Connect();
            var topic = new CreateTopicsRequest.CreatableTopic
            {
                Name = "orders",
                NumPartitions = 3,
                ReplicationFactor = 3,
            };
            await client.RoundTripAsync<CreateTopicsRequest, CreateTopicsResponse>(
                new CreateTopicsRequest { TimeoutMs = 10_000, Topics = [topic] },
                7
            );
            await RestartableAsync(cluster, 1, 2, 3);

            cluster.Kill(3);
            foreach (var id in (int[])[1, 2])
            {
                (HttpStatusCode Status, string Text) response = default;
                await EventuallyAsync(async () =>
                    (response = await cluster[id].GetAsync("/restartz")).Text.Contains(
                        "the metadata quorum: 2 of 3 voters are available\n",
                        StringComparison.Ordinal
                    )
                );
                Assert.Equal(HttpStatusCode.ServiceUnavailable, response.Status);
                Assert.StartsWith("not now\n", response.Text, StringComparison.Ordinal);
            }

            await cluster.StartAsync(3);
            await RestartableAsync(cluster, 1, 2, 3);
        });

    [Fact]
    public Task Restarting_the_broker_of_a_witness_is_unsafe_while_a_replica_is_down() =>
        SimulateAsync(async () =>
        {
            var cluster = new ScenarioCluster(3);
            await cluster.StartAllAsync(1, 2, 3);
            await cluster.CreateAsync("orders", 1, 2);
            await EventuallyAsync(() => cluster[3].Node.Host.Witnesses.Partitions.Any());
            await RestartableAsync(cluster, 1, 2, 3);

            cluster.Kill(2);

            await EventuallyAsync(() =>
                new RestartCheck(cluster[3].Node, cluster[3].Member)
                    .Reasons()
                    .Contains("orders-0: 1 of 2 replicas are in sync")
            );
        });

    [Fact]
    public Task Restarting_any_broker_is_unsafe_while_a_future_voter_is_catching_up() =>
        SimulateAsync(async () =>
        {
            var cluster = new ScenarioCluster(3);
            await cluster.StartAllAsync(1, 2, 3);
            var disk = cluster.DiskOf(3);
            using var client = cluster[1].Connect();
            await cluster.CreateAsync("orders", 1);
            await RestartableAsync(cluster, 1, 2, 3);
            disk.Inject(
                new SimulatedFault(DiskOperation.Open, "orders-0.", Times: int.MaxValue)
                {
                    Failure = DiskFailure.Access,
                }
            );

            await client.RoundTripAsync<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>(
                new()
                {
                    TimeoutMs = 30_000,
                    Topics = [new() { Name = "orders", Partitions = [new() { Replicas = [1, 2, 3] }] }],
                },
                0
            );

            await EventuallyAsync(() =>
                new RestartCheck(cluster[1].Node, cluster[1].Member)
                    .Reasons()
                    .Contains("orders-0: 1 of 3 replicas are in sync")
            );
            disk.HealFaults();
            await RestartableAsync(cluster, 1, 2, 3);
        });

    [Fact]
    public Task A_witness_that_waits_for_its_brokers_replica_to_leave_is_reported_once_and_not_as_offline() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3, hasLongTimeouts: true);
            await cluster.CreateAsync("orders", 1);
            cluster.Kill(3);

            await cluster.DecideAsync(static machine => machine.DecideReassign([new("orders", 0, [2, 3])], true));

            await EventuallyAsync(() => cluster[1].Node.Host.Witnesses.Partitions.Any());
            Assert.Equal(
                ["orders-0: 1 of 2 replicas are in sync, and its witness is not added yet"],
                new RestartCheck(cluster[1].Node, cluster[1].Member)
                    .Reasons()
                    .Where(static reason => reason.StartsWith("orders-0", StringComparison.Ordinal))
            );
        });

    [Fact]
    public Task The_only_broker_with_a_working_disk_is_not_safe_to_restart() =>
        SimulateAsync(async () =>
        {
            var cluster = await ScenarioCluster.FormedAsync(3);

            cluster.MachineOf(1).HangDisk(TimeSpan.FromHours(1));
            cluster.MachineOf(2).HangDisk(TimeSpan.FromHours(1));
            await EventuallyAsync(() => cluster[3].Node.Host.Disk.StateOf(new(1)) == DiskState.Slow);

            Assert.Contains("the disk of broker 1 is slow or hung", cluster[3].Health.ReasonsAgainstRestart());
        });

    [Fact]
    public Task A_standalone_broker_may_be_restarted_because_waiting_would_not_help() =>
        SimulateAsync(async () =>
        {
            var broker = await new ScenarioCluster(seeds: 0).StartAsync(1);
            using var client = broker.Connect();
            await client.CreateTopicAsync("orders");

            Assert.Equal((HttpStatusCode.OK, "ok\n"), await broker.GetAsync("/restartz"));
        });

    [Theory]
    [InlineData(3, 3, 3, 3, 3, 1, true)]
    [InlineData(3, 2, 3, 2, 3, 1, false)]
    [InlineData(5, 4, 5, 4, 5, 2, true)]
    [InlineData(5, 4, 5, 4, 5, 4, false)]
    [InlineData(5, 3, 5, 3, 5, 1, false)]
    [InlineData(3, 3, 3, 2, 2, 1, true)] // two replicas and a witness
    [InlineData(3, 2, 3, 2, 2, 1, false)] // the witness is down
    [InlineData(3, 2, 3, 1, 2, 1, false)]
    [InlineData(2, 2, 2, 2, 2, 1, true)] // two voters never tolerate a loss, so waiting does not help
    [InlineData(1, 1, 1, 1, 1, 2, true)]
    [InlineData(2, 1, 2, 1, 2, 1, false)]
    [InlineData(2, 2, 3, 2, 3, 1, false)] // the third replica is refilling
    [InlineData(1, 1, 3, 1, 3, 1, false)] // growing from one replica to three
    [InlineData(3, 3, 5, 3, 5, 2, true)] // growing from three to five; three already suffice
    public void A_partition_survives_when_the_remaining_replicas_are_a_majority_and_enough_for_acks_all(
        int voters,
        int present,
        int presentMax,
        int inSync,
        int inSyncMax,
        int inSyncMin,
        bool survives
    )
    {
        var uuid = Guid.NewGuid();
        Member[] all =
        [
            .. Enumerable
                .Range(1, voters)
                .Select(id => new Member(new NodeId(id), id > inSyncMax ? WitnessId.Of(uuid) : uuid)),
        ];
        Member[] healthy = [.. all.Take(inSync), .. all.Where(static voter => voter.IsWitness).Take(present - inSync)];

        Assert.Equal(
            survives,
            RestartCheck.ToleratesRestart(RaftConfiguration.Create(all), healthy, presentMax, inSyncMax, inSyncMin)
        );
    }

    private static async Task RestartableAsync(ScenarioCluster cluster, params int[] ids)
    {
        foreach (var id in ids)
            await EventuallyAsync(() => new RestartCheck(cluster[id].Node, cluster[id].Member).Reasons().Count == 0);
    }
}
