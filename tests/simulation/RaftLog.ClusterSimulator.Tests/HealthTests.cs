using System.Globalization;
using System.Net;
using RaftLog.Configs;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Raft;
using RaftLog.Server.Cluster.Health;
using RaftLog.Server.Configuration;
using RaftLog.Server.Tests.KafkaApi.Handlers.Admin;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Integration;

/// <summary>Health reporting during faults, for operators, Prometheus and restart scripts.</summary>
[Slow(SlowBecause.RealTime)]
public sealed class HealthTests
{
    [Fact]
    public async Task A_partition_that_fails_to_open_is_reported_and_recovers_when_its_files_open()
    {
        var disk = new SimulatedDisk(1);
        await using (var before = await StartAsync(disk))
        {
            using var client = await RawClient.ConnectAsync(before.KafkaEndpoints[0]);
            await client.CreateTopicAsync("orders");
            await client.ProduceAsync("orders", Batches.Of("a", "b", "c"));
        }

        disk.Inject(
            new SimulatedFault(DiskOperation.Open, "orders-0.", Times: int.MaxValue) { Failure = DiskFailure.Access }
        );
        await using var broker = await StartAsync(disk);

        var ready = await GetAsync(broker, "/readyz?verbose");
        Assert.Equal(HttpStatusCode.OK, ready.Status);
        Assert.Contains("[!] storage: cannot be opened: orders-0 (", ready.Text, StringComparison.Ordinal);
        Assert.Contains("[!] leaders: missing for orders-0\n", ready.Text, StringComparison.Ordinal);
        Assert.Equal(
            ("1", "1"),
            (
                await GaugeAsync(broker, "raftlog_partitions_failed"),
                await GaugeAsync(broker, "raftlog_partitions_leaderless")
            )
        );
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await GetAsync(broker, "/restartz")).Status);

        disk.HealFaults();
        await BrokerCluster.EventuallyAsync(() =>
            broker.Node.Host.Partitions.SingleOrDefault()?.Status.CanServe == true && !broker.Member.Unopened.Any()
        );
        ready = await GetAsync(broker, "/readyz?verbose");
        Assert.DoesNotContain("[!]", ready.Text, StringComparison.Ordinal);
        Assert.Equal(
            ("0", "0"),
            (
                await GaugeAsync(broker, "raftlog_partitions_failed"),
                await GaugeAsync(broker, "raftlog_partitions_leaderless")
            )
        );
        Assert.Equal(3, broker.Node.Host.Partitions.Single().Status.HighWatermark.Value);
    }

    [Fact]
    public async Task A_witness_whose_files_cannot_be_opened_is_named_and_tried_again()
    {
        var disk = new SimulatedDisk(3);
        await using var cluster = new BrokerCluster(3)
        {
            FormatLevelMax = ClusterFeatures.WitnessLevel,
            OwnDisk = id => id == 3 ? disk : null,
        };
        await cluster.StartAllAsync(1, 2, 3);
        await cluster.CreateAsync("orders", 1, 2);
        await BrokerCluster.EventuallyAsync(() =>
            disk.ListDirectories("")
                .Any(d => d.EndsWith(".witness", StringComparison.Ordinal) && disk.ListFiles(d).Count > 0)
        );

        await cluster.StopAsync(3);
        disk.Inject(
            new SimulatedFault(DiskOperation.Open, ".witness", Times: int.MaxValue) { Failure = DiskFailure.Access }
        );
        await cluster.StartAsync(3);
        Assert.Contains(
            "[!] storage: cannot be opened: orders-0 (",
            (await GetAsync(cluster[3], "/readyz?verbose")).Text,
            StringComparison.Ordinal
        );

        // The other two replicas have a leader and are in sync, but both are needed for a majority.
        Assert.Contains(
            "cannot be opened here: orders-0\n",
            (await GetAsync(cluster[3], "/restartz")).Text,
            StringComparison.Ordinal
        );

        disk.HealFaults();
        await BrokerCluster.EventuallyAsync(() =>
            cluster[3].Node.Host.Witnesses.Partitions.Any() && !cluster[3].Member.Unopened.Any()
        );
    }

    [Fact]
    public async Task A_broker_repairs_corrupt_metadata_before_it_is_ready()
    {
        var disk = new SimulatedDisk(3);
        await using var cluster = new BrokerCluster(3) { OwnDisk = id => id == 3 ? disk : null };
        await cluster.StartAllAsync(1, 2, 3);
        using var client = await RawClient.ConnectAsync(cluster[1].KafkaEndpoints[0]);
        await client.CreateTopicAsync("orders");
        await cluster.StopAsync(3);
        const string folder = "__cluster_metadata-0";
        foreach (
            var name in disk.ListFiles(folder).Where(static name => name.EndsWith(".log", StringComparison.Ordinal))
        )
            disk.FlipBit($"{folder}/{name}", 128 + 64 + 64 + 2, 1);

        await cluster.StartAsync(3);

        Assert.Empty(disk.ListDirectories(DataDirectory.QuarantineDirectory));
        await BrokerCluster.EventuallyAsync(() => cluster[3].Member.Metadata.Image.TopicsByName.ContainsKey("orders"));
    }

    [Fact]
    public async Task Deleting_a_topic_clears_its_open_failure()
    {
        var disk = new SimulatedDisk(1);
        await using (var before = await StartAsync(disk))
        {
            using var client = await RawClient.ConnectAsync(before.KafkaEndpoints[0]);
            await client.CreateTopicAsync("orders");
            await client.ProduceAsync("orders", Batches.Of("a"));
        }

        disk.Inject(
            new SimulatedFault(DiskOperation.Open, "orders-0.", Times: int.MaxValue) { Failure = DiskFailure.Access }
        );
        await using var broker = await StartAsync(disk);
        Assert.Single(broker.Member.Unopened);

        using var other = await RawClient.ConnectAsync(broker.KafkaEndpoints[0]);
        await other.RoundTripAsync<DeleteTopicsRequest, DeleteTopicsResponse>(
            new DeleteTopicsRequest
            {
                TimeoutMs = 10_000,
                Topics = [new DeleteTopicsRequest.DeleteTopicState { Name = "orders" }],
            },
            6
        );

        await BrokerCluster.EventuallyAsync(() => !broker.Member.Unopened.Any());
        Assert.Equal("0", await GaugeAsync(broker, "raftlog_partitions_failed"));
    }

    [Fact]
    public async Task An_unreadable_record_affects_only_its_offset_and_is_reported()
    {
        var disk = new SimulatedDisk(1);
        await using (var before = await StartAsync(disk))
        {
            using var writer = await RawClient.ConnectAsync(before.KafkaEndpoints[0]);
            await writer.CreateTopicAsync("orders");
            foreach (var value in (string[])["a", "b", "c"])
                await writer.ProduceAsync("orders", Batches.Of(value));
        }

        var folder = disk.ListDirectories("").Single(d => d.StartsWith("orders-0.", StringComparison.Ordinal));
        const int noOpBytes = 64;
        disk.FlipBit($"{folder}/00000000000000000001.log", 128 + noOpBytes + 64 + 61 + 5, 1);
        await using var broker = await StartAsync(disk);
        using var client = await RawClient.ConnectAsync(broker.KafkaEndpoints[0]);

        var errors = new List<ErrorCode>();
        for (var offset = 0; offset < 3; offset++)
            errors.Add(
                (await client.RoundTripAsync<FetchRequest, FetchResponse>(Batches.Fetch("orders", 0, offset), 11))
                    .Only()
                    .ErrorCode
            );
        await client.ProduceAsync("orders", Batches.Of("d"));

        Assert.Equal([ErrorCode.CorruptMessage, ErrorCode.None, ErrorCode.None], errors);
        Assert.Equal(4, broker.Node.Host.Partitions.Single().Status.HighWatermark.Value);
        Assert.Contains(
            "[!] storage: online with corrupt records: orders-0\n",
            (await GetAsync(broker, "/readyz?verbose")).Text,
            StringComparison.Ordinal
        );
        Assert.Equal(
            ("1", "0"),
            (
                await GaugeAsync(broker, "raftlog_partitions_damaged"),
                await GaugeAsync(broker, "raftlog_partitions_failed")
            )
        );
    }

    [Fact]
    public async Task A_full_disk_that_rejects_produces_is_reported_until_space_is_freed()
    {
        var disk = new SimulatedDisk(1);
        await using var broker = await StartAsync(disk);
        using var client = await RawClient.ConnectAsync(broker.KafkaEndpoints[0]);
        await client.CreateTopicAsync("orders");
        Assert.Contains(
            "[+] disk: accepts produce requests\n",
            (await GetAsync(broker, "/readyz?verbose")).Text,
            StringComparison.Ordinal
        );

        disk.CapacityBytes = disk.UsedBytes + 1;
        await BrokerCluster.EventuallyAsync(() => !broker.Node.Host.AcceptsProduces);
        var (status, text) = await GetAsync(broker, "/readyz?verbose");
        Assert.Equal(HttpStatusCode.OK, status);
        Assert.Contains("[!] disk: full", text, StringComparison.Ordinal);
        Assert.Equal("1", await GaugeAsync(broker, "raftlog_disk_full{path=\"/data/health\"}"));

        disk.CapacityBytes = null;
        await BrokerCluster.EventuallyAsync(() => broker.Node.Host.AcceptsProduces);
        Assert.Equal("0", await GaugeAsync(broker, "raftlog_disk_full{path=\"/data/health\"}"));
    }

    [Fact]
    public async Task Clock_skew_is_logged_and_exposed_by_the_controller()
    {
        await using var cluster = new BrokerCluster(3)
        {
            ClockAhead = static id => TimeSpan.FromMinutes(id == 3 ? 5 : 0),
        };
        await cluster.StartAllAsync(1, 2, 3);

        await BrokerCluster.EventuallyAsync(() => cluster.Log.HasMessage("the clocks of brokers 3 and "));

        // A controller knows only the clocks of brokers with recent heartbeats.
        await BrokerCluster.EventuallyAsync(async () =>
        {
            var controller = cluster[await cluster.ControllerAsync()];
            return (await GetAsync(controller, "/readyz?verbose")).Text.Contains(
                    "[!] clock: clock skew between two brokers is ",
                    StringComparison.Ordinal
                )
                && double.Parse(
                    await GaugeAsync(controller, "raftlog_clock_difference_seconds"),
                    CultureInfo.InvariantCulture
                )
                    is >= 290
                        and <= 310;
        });
    }

    [Fact]
    public async Task The_next_broker_may_be_restarted_once_the_last_one_is_back_in_sync()
    {
        await using var cluster = await BrokerCluster.FormedAsync(3);
        using var client = await RawClient.ConnectAsync(cluster[1].KafkaEndpoints[0]);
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

        await cluster.KillAsync(3);
        foreach (var id in (int[])[1, 2])
        {
            (HttpStatusCode Status, string Text) response = default;
            await BrokerCluster.EventuallyAsync(async () =>
                (response = await GetAsync(cluster[id], "/restartz")).Text.Contains(
                    "the metadata quorum: 2 of 3 voters are available\n",
                    StringComparison.Ordinal
                )
            );
            Assert.Equal(HttpStatusCode.ServiceUnavailable, response.Status);
            Assert.StartsWith("not now\n", response.Text, StringComparison.Ordinal);
        }

        await cluster.StartAsync(3);
        await RestartableAsync(cluster, 1, 2, 3);
    }

    [Fact]
    public async Task Restarting_the_broker_of_a_witness_is_unsafe_while_a_replica_is_down()
    {
        await using var cluster = new BrokerCluster(3) { FormatLevelMax = ClusterFeatures.WitnessLevel };
        await cluster.StartAllAsync(1, 2, 3);
        await cluster.CreateAsync("orders", 1, 2);
        await BrokerCluster.EventuallyAsync(() => cluster[3].Node.Host.Witnesses.Partitions.Any());
        await RestartableAsync(cluster, 1, 2, 3);

        await cluster.KillAsync(2);

        await BrokerCluster.EventuallyAsync(() =>
            new RestartCheck(cluster[3].Node, cluster[3].Member)
                .Reasons()
                .Contains("orders-0: 1 of 2 replicas are in sync")
        );
    }

    [Fact]
    public async Task Restarting_any_broker_is_unsafe_while_a_future_voter_is_catching_up()
    {
        var disk = new SimulatedDisk(3);
        await using var cluster = new BrokerCluster(3) { OwnDisk = id => id == 3 ? disk : null };
        await cluster.StartAllAsync(1, 2, 3);
        using var client = await RawClient.ConnectAsync(cluster[1].KafkaEndpoints[0]);
        await cluster.CreateAsync("orders", 1);
        await RestartableAsync(cluster, 1, 2, 3);
        disk.Inject(
            new SimulatedFault(DiskOperation.Open, "orders-0.", Times: int.MaxValue) { Failure = DiskFailure.Access }
        );

        await client.RoundTripAsync<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>(
            AdminRequests.Move(("orders", 0, [1, 2, 3])),
            0
        );

        await BrokerCluster.EventuallyAsync(() =>
            new RestartCheck(cluster[1].Node, cluster[1].Member)
                .Reasons()
                .Contains("orders-0: 1 of 3 replicas are in sync")
        );
        disk.HealFaults();
        await RestartableAsync(cluster, 1, 2, 3);
    }

    [Fact]
    public async Task A_witness_that_waits_for_its_brokers_replica_to_leave_is_reported_once_and_not_as_offline()
    {
        await using var cluster = await BrokerCluster.FormedAsync(3, isSteady: true);
        await cluster.CreateAsync("orders", 1);
        await cluster.KillAsync(3);

        await cluster.DecideAsync(static machine => machine.DecideReassign([new("orders", 0, [2, 3])], true));

        await BrokerCluster.EventuallyAsync(() => cluster[1].Node.Host.Witnesses.Partitions.Any());
        Assert.Equal(
            ["orders-0: 1 of 2 replicas are in sync, and its witness is not added yet"],
            new RestartCheck(cluster[1].Node, cluster[1].Member)
                .Reasons()
                .Where(static reason => reason.StartsWith("orders-0", StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task A_standalone_broker_may_be_restarted_because_waiting_would_not_help()
    {
        await using var broker = await StartAsync(new MemoryDisk());
        using var client = await RawClient.ConnectAsync(broker.KafkaEndpoints[0]);
        await client.CreateTopicAsync("orders");

        Assert.Equal((HttpStatusCode.OK, "ok\n"), await GetAsync(broker, "/restartz"));
    }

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

    private static async Task RestartableAsync(BrokerCluster cluster, params int[] ids)
    {
        foreach (var id in ids)
            await BrokerCluster.EventuallyAsync(() =>
                new RestartCheck(cluster[id].Node, cluster[id].Member).Reasons().Count == 0
            );
    }

    internal static async Task<string> GaugeAsync(BrokerServer broker, string name)
    {
        var metrics = (await GetAsync(broker, "/metrics")).Text.Split('\n');
        return Assert.Single(metrics, line => line.StartsWith(name + " ", StringComparison.Ordinal))[
            (name.Length + 1)..
        ];
    }

    internal static async Task<(HttpStatusCode Status, string Text)> GetAsync(BrokerServer broker, string path)
    {
        using var http = new HttpClient { BaseAddress = new Uri($"http://{broker.AdminEndpoint}") };
        using var response = await http.GetAsync(path, TestContext.Current.CancellationToken);
        return (response.StatusCode, await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
    }

    private static Task<BrokerServer> StartAsync(IDisk disk) =>
        BrokerServer.StartAsync(
            new BrokerOptions
            {
                Node = { DataDir = "/data/health" },
                Listeners = [new ListenerOptions { Port = 0 }],
                Admin = { Port = 0 },
            },
            new BrokerDependencies { OpenDisk = _ => disk },
            TestContext.Current.CancellationToken
        );
}
