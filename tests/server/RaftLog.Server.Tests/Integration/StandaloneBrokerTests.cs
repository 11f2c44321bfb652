using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Records;
using RaftLog.Server.Configuration;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Integration;

/// <summary>End-to-end tests of a standalone broker's configs, metrics and health.</summary>
public sealed class StandaloneBrokerTests
{
    /// <summary>Kafka's config source STATIC_BROKER_CONFIG.</summary>
    private const sbyte StaticBroker = 4;

    /// <summary>Kafka's config source DEFAULT_CONFIG.</summary>
    private const sbyte Default = 5;

    [Fact]
    public async Task Only_the_start_that_creates_the_data_directory_counts_as_the_first_start()
    {
        var disk = new MemoryDisk();
        await using (var first = await StartAsync(disk))
            Assert.True(first.IsFirstStart);

        await using var second = await StartAsync(disk);

        Assert.False(second.IsFirstStart);
    }

    [Fact]
    public async Task Startup_creates_the_trash_so_that_a_deletion_needs_no_free_inode()
    {
        var disk = new MemoryDisk();

        await using var broker = await StartAsync(disk);

        Assert.Contains(DataDirectory.TrashDirectory, disk.ListDirectories(""));
    }

    [Fact]
    public async Task Startup_preserves_the_recovery_checkpoint()
    {
        var disk = new MemoryDisk();
        await using (await StartAsync(disk)) { }

        await using var second = await StartAsync(disk);

        Assert.True(disk.FileExists(RecoveryCheckpoint.Path));
    }

    [Fact]
    public async Task Broker_configs_show_the_effective_values()
    {
        await using var broker = await StartAsync(new MemoryDisk(), options =>
        {
            options.Node.Rack = "north";
            options.Listeners =
            [
                new ListenerOptions
                {
                    Name = "inside",
                    Port = 0,
                    Advertised = "broker.test:9094",
                },
            ];
            options.Network.ConnectionsMax = 77;
            options.Network.ConnectionsPerIpMax = 7;
            options.Network.IdleTimeout = TimeSpan.FromMinutes(3);
            options.Network.RequestBytesMax = 5 << 20;
            options.Network.FetchBytesMax = 2 << 20;
        });

        var configs = await ConfigsOf(broker);

        (string Name, string Value)[] expected =
        [
            ("node.id", "1"),
            ("broker.id", "1"),
            ("broker.rack", "north"),
            ("log.dir", "/data/lone"),
            ("log.dirs", "/data/lone"),
            ("listeners", "INSIDE://127.0.0.1:0"),
            ("advertised.listeners", "INSIDE://broker.test:9094"),
            ("listener.security.protocol.map", "INSIDE:PLAINTEXT"),
            ("max.connections", "77"),
            ("max.connections.per.ip", "7"),
            ("connections.max.idle.ms", "180000"),
            ("socket.request.max.bytes", "5242880"),
            ("fetch.max.bytes", "2097152"),
            ("max.incremental.fetch.session.cache.slots", "1000"),
            ("auto.create.topics.enable", "true"),
        ];
        Assert.All(expected, e =>
            Assert.Equal((e.Value, StaticBroker), (configs[e.Name].Value, configs[e.Name].ConfigSource))
        );
    }

    [Fact]
    public async Task Broker_configs_altered_at_run_time_take_effect()
    {
        await using var broker = await StartAsync(new MemoryDisk());
        using var client = await RawClient.ConnectAsync(broker.KafkaEndpoints[0]);
        await client.CreateTopicAsync("orders");
        var batch = Batches.Of(
            new RecordBatchOptions
            {
                ProducerId = 7,
                ProducerEpoch = 0,
                BaseSequence = 0,
            },
            "a"
        );
        await client.ProduceAsync("orders", batch);
        Assert.Equal(1, await CountProducersAsync(client));

        await AlterAsync(client, "max.connections", "10");
        await AlterAsync(client, "producer.id.expiration.ms", "1");

        var others = new List<RawClient>();
        for (var open = 1; open < 10; open++)
        {
            others.Add(await RawClient.ConnectAsync(broker.KafkaEndpoints[0]));
            await others[^1].RoundTripAsync<MetadataRequest, MetadataResponse>(new MetadataRequest { Topics = [] }, 9);
        }

        await RawClient.AssertRefusedAsync(broker.KafkaEndpoints[0]);
        others.ForEach(static other => other.Dispose());
        while (await CountProducersAsync(client) > 0)
            await Task.Yield();
    }

    [Fact]
    public async Task Producer_state_survives_a_restart_for_the_configured_time()
    {
        var disk = new MemoryDisk();
        await using (var first = await StartAsync(disk))
        {
            using var client = await RawClient.ConnectAsync(first.KafkaEndpoints[0]);
            await AlterAsync(client, "producer.id.expiration.ms", "604800000");
            await client.CreateTopicAsync("orders");
            await client.ProduceAsync(
                "orders",
                Batches.Of(
                    new RecordBatchOptions
                    {
                        ProducerId = 7,
                        ProducerEpoch = 0,
                        BaseSequence = 0,
                    },
                    "a"
                )
            );
        }

        // The crash leaves no clean-shutdown marker or snapshot. The log is replayed, and shows the producer idle for
        // two days.
        var second = await StartAsync(disk, time: new LaterTime(days: 2));
        using (var client = await RawClient.ConnectAsync(second.KafkaEndpoints[0]))
            await client.ProduceAsync("orders", Batches.Of("b"));
        await second.CrashAsync();
        await using var third = await StartAsync(disk, time: new LaterTime(days: 2));
        using var last = await RawClient.ConnectAsync(third.KafkaEndpoints[0]);

        Assert.Equal(1, await CountProducersAsync(last));
    }

    [Fact]
    public async Task A_new_group_delays_its_rebalance_only_in_a_cluster_or_when_configured()
    {
        const string Delay = "group.initial.rebalance.delay.ms";
        await using var alone = await StartAsync(new MemoryDisk());
        await using var told = await StartAsync(new MemoryDisk(), static options => options.Groups[Delay] = "2000");
        await using var cluster = await BrokerCluster.FormedAsync(3);

        var configs = await Task.WhenAll(ConfigsOf(alone), ConfigsOf(told), ConfigsOf(cluster[1]));

        Assert.Equal(
            [("0", Default), ("2000", StaticBroker), ("3000", Default)],
            configs.Select(static c => (c[Delay].Value, c[Delay].ConfigSource))
        );
        Assert.Equal(
            [
                ["0"],
                ["2000", "0"],
                ["3000"],
            ],
            configs.Select(static c => c[Delay].Synonyms.Select(static s => s.Value))
        );
    }

    [Fact]
    public async Task An_unused_broker_exposes_a_bounded_number_of_metrics()
    {
        await using var broker = await StartAsync(new MemoryDisk());
        using var http = new HttpClient { BaseAddress = new Uri($"http://{broker.AdminEndpoint}") };

        // The disk's series appear last, with its first sample.
        var metrics = "";
        await Waiting.UntilAsync(async () =>
        {
            metrics = await http.GetStringAsync("/metrics", TestContext.Current.CancellationToken);
            return metrics.Contains("raftlog_disk_full{", StringComparison.Ordinal);
        });

        Assert.InRange(metrics.Split('\n').Count(static line => line.Length > 0 && line[0] != '#'), 50, 184);
    }

    [Fact]
    public async Task A_corrupt_replica_is_reported_and_does_not_block_the_others()
    {
        var disk = new MemoryDisk();
        await using (var before = await StartAsync(disk))
        {
            using var client = await RawClient.ConnectAsync(before.KafkaEndpoints[0]);
            await client.CreateTopicAsync("orders");
            await client.ProduceAsync("orders", Batches.Of("a", "b", "c"));
        }

        disk.DeleteDirectory(disk.ListDirectories("").Single(d => d.StartsWith("orders-0.", StringComparison.Ordinal)));
        await using var broker = await StartAsync(disk);
        using var http = new HttpClient { BaseAddress = new Uri($"http://{broker.AdminEndpoint}") };

        var ready = await http.GetAsync("/readyz?verbose", TestContext.Current.CancellationToken);
        var metrics = await http.GetStringAsync("/metrics", TestContext.Current.CancellationToken);

        Assert.True(ready.IsSuccessStatusCode);
        Assert.Contains(
            "[!] storage: corrupt: orders-0",
            await ready.Content.ReadAsStringAsync(TestContext.Current.CancellationToken),
            StringComparison.Ordinal
        );
        Assert.Contains("\nraftlog_partitions_failed 1\n", metrics, StringComparison.Ordinal);

        // The metadata group.
        Assert.Contains("\nraftlog_raft_groups{role=\"leader\"} 1\n", metrics, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_broker_that_cannot_persist_votes_needs_a_restart()
    {
        var disk = new SimulatedDisk(1);
        await using var broker = await StartAsync(disk);
        disk.Inject(new SimulatedFault(DiskOperation.SyncData, StateJournal.Path));
        using var client = await RawClient.ConnectAsync(broker.KafkaEndpoints[0]);

        await client.CreateTopicAsync("orders");

        await Assert.ThrowsAsync<StateJournalFailedException>(() =>
            broker.Completion.WaitAsync(BrokerCluster.WaitTimeout, TestContext.Current.CancellationToken)
        );
    }

    [Fact]
    public async Task A_broker_whose_data_directory_is_emptied_stops()
    {
        var disk = new SimulatedDisk(1);
        await using var broker = await StartAsync(disk);

        foreach (var file in disk.ListFiles(""))
            disk.DeleteFile(file);

        await Assert.ThrowsAsync<DirectoryNotFoundException>(() =>
            broker.Completion.WaitAsync(BrokerCluster.WaitTimeout, TestContext.Current.CancellationToken)
        );
    }

    private static async Task<int> CountProducersAsync(RawClient client)
    {
        var response = await client.RoundTripAsync<DescribeProducersRequest, DescribeProducersResponse>(
            new DescribeProducersRequest
            {
                Topics = [new DescribeProducersRequest.TopicRequest { Name = "orders", PartitionIndexes = [0] }],
            },
            0
        );
        return Assert.Single(Assert.Single(response.Topics).Partitions).ActiveProducers.Count;
    }

    private static async Task AlterAsync(RawClient client, string name, string value)
    {
        var config = new IncrementalAlterConfigsRequest.AlterableConfig
        {
            Name = name,
            ConfigOperation = 0,
            Value = value,
        };
        var response = await client.RoundTripAsync<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(
            new IncrementalAlterConfigsRequest
            {
                Resources =
                [
                    new IncrementalAlterConfigsRequest.AlterConfigsResource
                    {
                        ResourceType = 4,
                        ResourceName = "",
                        Configs = [config],
                    },
                ],
            },
            1
        );
        Assert.Equal(ErrorCode.None, Assert.Single(response.Responses).ErrorCode);
    }

    private static async Task<Dictionary<string, DescribeConfigsResponse.DescribeConfigsResourceResult>> ConfigsOf(
        BrokerServer broker
    )
    {
        using var client = await RawClient.ConnectAsync(broker.KafkaEndpoints[0]);
        var request = new DescribeConfigsRequest
        {
            Resources = [new DescribeConfigsRequest.DescribeConfigsResource { ResourceType = 4, ResourceName = "1" }],
            IncludeSynonyms = true,
        };
        var response = await client.RoundTripAsync<DescribeConfigsRequest, DescribeConfigsResponse>(request, 4);
        return Assert.Single(response.Results).Configs.ToDictionary(static config => config.Name);
    }

    /// <summary>The machine's clock, some days later.</summary>
    private sealed class LaterTime(int days) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddDays(days);
    }

    private static Task<BrokerServer> StartAsync(
        IDisk disk,
        Action<BrokerOptions>? alter = null,
        TimeProvider? time = null
    )
    {
        var options = new BrokerOptions
        {
            Node = { DataDir = "/data/lone" },
            Listeners = [new ListenerOptions { Port = 0 }],
            Admin = { Port = 0 },
        };
        alter?.Invoke(options);
        return BrokerServer.StartAsync(
            options,
            new BrokerDependencies { OpenDisk = _ => disk, Time = time },
            TestContext.Current.CancellationToken
        );
    }
}
