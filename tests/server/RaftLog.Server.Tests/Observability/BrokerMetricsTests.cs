using System.Globalization;
using System.Text;
using Microsoft.Extensions.Time.Testing;
using RaftLog.Server.Configuration;
using RaftLog.Server.Observability;

namespace RaftLog.Server.Tests.Observability;

public class BrokerMetricsTests
{
    private static readonly MetricNames Names = new(
        new Dictionary<short, string>
        {
            [0] = "Produce",
            [1] = "Fetch",
            [18] = "ApiVersions",
        },
        code =>
            code switch
            {
                -1 => "UNKNOWN_SERVER_ERROR",
                3 => "UNKNOWN_TOPIC_OR_PARTITION",
                _ => "CODE_" + code,
            }
    );

    [Fact]
    public async Task Every_expected_series_exists_with_help_text()
    {
        var metrics = new BrokerMetrics(new MetricsOptions(), Names);
        Exercise(metrics);
        metrics.State.ReadFrom(new Samples());

        var text = await ScrapeAsync(metrics);

        string[] promised =
        [
            "raftlog_build_info",
            "raftlog_broker_info",
            "raftlog_uptime_seconds",
            "raftlog_kafka_requests_total",
            "raftlog_kafka_request_errors_total",
            "raftlog_kafka_request_duration_seconds",
            "raftlog_kafka_request_phase_seconds",
            "raftlog_kafka_connections",
            "raftlog_kafka_connections_opened_total",
            "raftlog_kafka_connections_refused_total",
            "raftlog_kafka_connections_aborted_total",
            "raftlog_kafka_client_software",
            "raftlog_topic_received_bytes_total",
            "raftlog_topic_sent_bytes_total",
            "raftlog_topic_records_in_total",
            "raftlog_topic_size_bytes",
            "raftlog_partition_log_start_offset",
            "raftlog_partition_high_watermark_offset",
            "raftlog_partition_last_stable_offset",
            "raftlog_partition_log_end_offset",
            "raftlog_partition_in_sync_replicas",
            "raftlog_partition_leader",
            "raftlog_partitions_leaderless",
            "raftlog_partitions_under_replicated",
            "raftlog_partitions_under_min_isr",
            "raftlog_partitions_failed",
            "raftlog_disk_free_bytes",
            "raftlog_disk_total_bytes",
            "raftlog_raft_groups",
            "raftlog_raft_leader_changes_total",
            "raftlog_raft_elections_total",
            "raftlog_raft_commit_latency_seconds",
            "raftlog_raft_follower_lag_entries",
            "raftlog_raft_snapshot_sent_total",
            "raftlog_raft_snapshot_received_total",
            "raftlog_partitions_moving",
            "raftlog_peer_messages_dropped_total",
            "raftlog_storage_append_duration_seconds",
            "raftlog_storage_fsync_duration_seconds",
            "raftlog_storage_fsyncs_total",
            "raftlog_storage_segments",
            "raftlog_compaction_runs_total",
            "raftlog_compaction_reclaimed_bytes_total",
            "raftlog_compaction_failures_total",
            "raftlog_compaction_pending_partitions",
            "process_cpu_seconds_total",
            "process_open_handles",
            "dotnet_collection_count_total",
            "dotnet_gc_heap_total_allocated_bytes_total",
        ];
        foreach (var name in promised)
        {
            Assert.Matches($@"(?m)^# HELP {name} .{{10,}}$", text);
            Assert.Matches($@"(?m)^{name}(_count|_bucket)?(\{{.*\}})? -?[0-9.eE+-]+$", text);
        }
    }

    [Fact]
    public async Task The_standard_process_metrics_are_exposed()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Other systems do not tell all of them.");
        using var file = File.OpenRead(typeof(BrokerMetrics).Assembly.Location);

        var text = await ScrapeAsync(new BrokerMetrics(new MetricsOptions(), Names));

        Assert.InRange(
            ValueOf(text, "process_resident_memory_bytes"),
            1 << 20,
            ValueOf(text, "process_virtual_memory_bytes")
        );
        Assert.InRange(ValueOf(text, "process_open_fds"), 4, ValueOf(text, "process_max_fds"));
        Assert.InRange(ValueOf(text, "process_cpu_seconds_total"), 0.001, double.MaxValue);
        Assert.InRange(
            ValueOf(text, "process_start_time_seconds"),
            1_500_000_000,
            DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 1
        );
    }

    [Fact]
    public void Unavailable_system_limits_have_no_series() =>
        Assert.Null(ProcessMetrics.ReadDescriptorsMax(Path.Combine(Path.GetTempPath(), Guid.NewGuid().ToString())));

    [Fact]
    public async Task API_series_appear_on_first_use_with_every_bucket_that_alerts_may_use()
    {
        var metrics = new BrokerMetrics(new MetricsOptions(), Names);
        Assert.DoesNotContain("api=", await ScrapeAsync(metrics), StringComparison.Ordinal);

        metrics.Requests.Completed(1, 0, 0.0002);
        metrics.Requests.InPhase(1, RequestPhase.Local, 0.0002);
        metrics.Requests.InPhase(1, RequestPhase.Wait, 0);
        metrics.Requests.InPhase(1, RequestPhase.Send, 0.0002);
        Assert.DoesNotContain("phase=\"wait\"", await ScrapeAsync(metrics), StringComparison.Ordinal);

        metrics.Requests.InPhase(1, RequestPhase.Wait, 0.0002);
        var text = await ScrapeAsync(metrics);

        string[] steps =
        [
            "0.0005",
            "0.001",
            "0.0025",
            "0.005",
            "0.01",
            "0.025",
            "0.05",
            "0.1",
            "0.25",
            "0.5",
            "1",
            "2.5",
            "5",
            "10",
            "+Inf",
        ];
        foreach (var step in steps)
        {
            Assert.Equal(
                1,
                ValueOf(text, $"raftlog_kafka_request_duration_seconds_bucket{{api=\"Fetch\",le=\"{step}\"}}")
            );
            foreach (var phase in (string[])["local", "wait", "send"])
                Assert.Equal(
                    1,
                    ValueOf(
                        text,
                        $"raftlog_kafka_request_phase_seconds_bucket{{api=\"Fetch\",phase=\"{phase}\",le=\"{step}\"}}"
                    )
                );
        }
    }

    [Fact]
    public async Task Metrics_used_by_alerts_start_at_zero()
    {
        var metrics = new BrokerMetrics(new MetricsOptions(), Names);
        metrics.Connections.Listening("external");
        metrics.Requests.Completed(0, 0, 0.001);
        metrics.State.ReadFrom(new Samples());

        var text = await ScrapeAsync(metrics);

        string[] zeros =
        [
            "raftlog_kafka_requests_total{api=\"Produce\",result=\"error\"}",
            "raftlog_kafka_connections{listener=\"external\"}",
            "raftlog_kafka_connections_refused_total{listener=\"external\",limit=\"connectionsMax\"}",
            "raftlog_kafka_connections_aborted_total{listener=\"external\",cause=\"internal\"}",
            "raftlog_topic_records_in_total{topic=\"orders\"}",
            "raftlog_raft_elections_total{result=\"lost\"}",
        ];
        Assert.All(zeros, series => Assert.Equal(0, ValueOf(text, series)));
    }

    [Fact]
    public async Task Partitions_of_internal_topics_have_series_once_there_is_something_in_them()
    {
        var metrics = new BrokerMetrics(new MetricsOptions(), Names);
        var samples = new Samples { Rows = [OffsetsPartition(0, end: 0), OffsetsPartition(1, end: 3)] };
        metrics.State.ReadFrom(samples);

        var first = await ScrapeAsync(metrics);
        samples.Rows = [OffsetsPartition(0, end: 1), OffsetsPartition(1, end: 3)];
        var second = await ScrapeAsync(metrics);

        Assert.Equal((false, true), (Shows(first, 0), Shows(first, 1)));
        Assert.Equal((true, true), (Shows(second, 0), Shows(second, 1)));
        Assert.Equal(2, ValueOf(first, "raftlog_raft_groups{role=\"leader\"}"));

        static PartitionSample OffsetsPartition(int partition, long end) =>
            new("__consumer_offsets", partition, ReplicaRole.Leader, 1, 0, end, end, 1, 1, 1, 100, 1)
            {
                IsInternal = true,
            };

        static bool Shows(string text, int partition) =>
            text.Contains(
                $"raftlog_partition_leader{{topic=\"__consumer_offsets\",partition=\"{partition}\"}} 1\n",
                StringComparison.Ordinal
            );
    }

    [Fact]
    public async Task Two_brokers_in_one_process_share_no_series()
    {
        var one = new BrokerMetrics(new MetricsOptions(), Names);
        var two = new BrokerMetrics(new MetricsOptions(), Names);

        one.Requests.Completed(0, 0, 0.001);
        two.Requests.Completed(1, 3, 0.001);

        Assert.Contains(
            "raftlog_kafka_requests_total{api=\"Produce\",result=\"ok\"} 1\n",
            await ScrapeAsync(one),
            StringComparison.Ordinal
        );
        var text = await ScrapeAsync(two);
        Assert.DoesNotContain("Produce", text, StringComparison.Ordinal);
        Assert.Contains(
            "raftlog_kafka_request_errors_total{api=\"Fetch\",error=\"UNKNOWN_TOPIC_OR_PARTITION\"} 1\n",
            text,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Requests_count_by_api_result_and_error()
    {
        var metrics = new BrokerMetrics(new MetricsOptions(), Names);

        metrics.Requests.Completed(0, 0, 0.0002);
        metrics.Requests.Completed(0, -1, 0.5);
        metrics.Requests.Completed(0, 3, 0.5);
        metrics.Requests.Completed(999, 5000, 0.1);
        metrics.Requests.Completed(-7, 0, 0.1);

        var text = await ScrapeAsync(metrics);
        string[] expected =
        [
            "raftlog_kafka_requests_total{api=\"Produce\",result=\"ok\"} 1",
            "raftlog_kafka_requests_total{api=\"Produce\",result=\"error\"} 2",
            "raftlog_kafka_requests_total{api=\"unknown\",result=\"ok\"} 1",
            "raftlog_kafka_requests_total{api=\"unknown\",result=\"error\"} 1",
            "raftlog_kafka_request_errors_total{api=\"Produce\",error=\"UNKNOWN_SERVER_ERROR\"} 1",
            "raftlog_kafka_request_errors_total{api=\"Produce\",error=\"UNKNOWN_TOPIC_OR_PARTITION\"} 1",
            "raftlog_kafka_request_errors_total{api=\"unknown\",error=\"other\"} 1",
            "raftlog_kafka_request_duration_seconds_bucket{api=\"Produce\",le=\"0.0001\"} 0",
            "raftlog_kafka_request_duration_seconds_bucket{api=\"Produce\",le=\"0.00025\"} 1",
            "raftlog_kafka_request_duration_seconds_bucket{api=\"Produce\",le=\"+Inf\"} 3",
        ];
        Assert.All(expected, line => Assert.Contains(line + "\n", text, StringComparison.Ordinal));
    }

    [Fact]
    public void Counting_does_not_allocate_once_a_label_was_seen()
    {
        var metrics = new BrokerMetrics(new MetricsOptions(), Names);
        var traffic = metrics.Topics.Of("orders");
        Record(metrics, traffic);

        var allocated = Allocations.Of(() =>
        {
            for (var i = 0; i < 1000; i++)
                Record(metrics, traffic);
        });

        Assert.Equal(0, allocated);

        static void Record(BrokerMetrics metrics, TopicTraffic traffic)
        {
            metrics.Requests.Completed(0, 3, 0.001);
            metrics.Requests.InPhase(0, RequestPhase.Wait, 0.001);
            traffic.Received(1000, 10);
            traffic.Sent(1000);
            metrics.Storage.Appended(0.001);
            metrics.Storage.Fsync(0.001);
            metrics.Raft.Committed(0.001);
        }
    }

    [Fact]
    public async Task State_is_read_at_each_scrape_and_what_is_gone_disappears()
    {
        var metrics = new BrokerMetrics(new MetricsOptions(), Names);
        var samples = new Samples();
        metrics.State.ReadFrom(samples);

        var first = await ScrapeAsync(metrics);
        samples.Rows = [samples.Rows[0] with { HighWatermark = 43 }];
        var second = await ScrapeAsync(metrics);

        string[] expectedFirst =
        [
            "raftlog_partition_high_watermark_offset{topic=\"orders\",partition=\"0\"} 42",
            "raftlog_partition_leader{topic=\"orders\",partition=\"1\"} -1",
            "raftlog_partitions_leaderless 1",
            "raftlog_partitions_under_replicated 1",
            "raftlog_partitions_under_min_isr 1",
            "raftlog_raft_groups{role=\"leader\"} 2",
            "raftlog_raft_groups{role=\"follower\"} 1",
            "raftlog_raft_groups{role=\"failed\"} 1",
            "raftlog_partitions_failed 1",
            "raftlog_topic_size_bytes{topic=\"orders\"} 3000",
            "raftlog_topic_size_bytes{topic=\"audit\"} 500",
            "raftlog_storage_segments 6",
            "raftlog_disk_free_bytes{path=\"/data\"} 10",
        ];
        Assert.All(expectedFirst, line => Assert.Contains(line + "\n", first, StringComparison.Ordinal));
        Assert.Contains(
            "raftlog_partition_high_watermark_offset{topic=\"orders\",partition=\"0\"} 43\n",
            second,
            StringComparison.Ordinal
        );
        Assert.Contains("raftlog_partitions_leaderless 0\n", second, StringComparison.Ordinal);
        Assert.DoesNotContain("partition=\"1\"", second, StringComparison.Ordinal);
        Assert.DoesNotContain("\"audit\"", second, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Series_of_single_partitions_can_be_switched_off()
    {
        var metrics = new BrokerMetrics(new MetricsOptions { PerPartition = false }, Names);
        metrics.State.ReadFrom(new Samples());

        var text = await ScrapeAsync(metrics);

        Assert.DoesNotContain("raftlog_partition_", text, StringComparison.Ordinal);
        Assert.Contains("raftlog_partitions_leaderless 1\n", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Deleted_topic_has_no_series()
    {
        var metrics = new BrokerMetrics(new MetricsOptions(), Names);
        var samples = new Samples();
        metrics.State.ReadFrom(samples);
        var traffic = metrics.Topics.Of("orders");
        traffic.Received(10, 1);
        Assert.Contains(
            "raftlog_topic_received_bytes_total{topic=\"orders\"} 10",
            await ScrapeAsync(metrics),
            StringComparison.Ordinal
        );

        samples.Rows = [.. samples.Rows.Where(row => row.Topic != "orders")];
        await ScrapeAsync(metrics);
        traffic.Sent(10);

        Assert.DoesNotContain("orders", await ScrapeAsync(metrics), StringComparison.Ordinal);
        Assert.NotSame(traffic, metrics.Topics.Of("orders"));
    }

    /// <summary>
    /// A scrape drops the series of deleted topics while producers already write to new ones of the same names.
    /// </summary>
    [Fact]
    public async Task Topics_that_are_deleted_and_immediately_recreated_are_still_counted()
    {
        var metrics = new BrokerMetrics(new MetricsOptions(), Names);
        var names = Enumerable.Range(0, 2000).Select(static i => $"orders-{i:d4}").ToArray();
        for (var round = 0; round < 10; round++)
        {
            foreach (var name in names)
                metrics.Topics.Of(name);
            var scrape = Task.Run(
                () => metrics.Topics.KeepOnly(new Dictionary<string, long>()),
                TestContext.Current.CancellationToken
            );
            while (!scrape.IsCompleted)
            {
                foreach (var name in names)
                    metrics.Topics.Of(name).Received(10, 1);
            }

            await scrape;
            foreach (var name in names)
                metrics.Topics.Of(name).Received(10, 1);
            var series = (await ScrapeAsync(metrics)).Split('\n').Select(static line => line.Split(' ')[0]);
            Assert.Empty(
                names.Select(static name => $"raftlog_topic_records_in_total{{topic=\"{name}\"}}").Except(series)
            );
        }
    }

    [Fact]
    public async Task Clients_cannot_create_unbounded_series()
    {
        var metrics = new BrokerMetrics(new MetricsOptions(), Names);

        for (var i = 0; i < 200; i++)
            metrics.Connections.SoftwareSeen("client", $"{i}");
        metrics.Connections.SoftwareGone("client", "0");
        metrics.Connections.SoftwareGone("client", "199");

        var text = await ScrapeAsync(metrics);
        Assert.Equal(
            65,
            text.Split('\n').Count(l => l.StartsWith("raftlog_kafka_client_software{", StringComparison.Ordinal))
        );
        Assert.Contains(
            "raftlog_kafka_client_software{name=\"client\",version=\"0\"} 0\n",
            text,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "raftlog_kafka_client_software{name=\"other\",version=\"other\"} 135\n",
            text,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Uptime_follows_the_clock()
    {
        var time = new FakeTimeProvider();
        var metrics = new BrokerMetrics(new MetricsOptions(), Names, time);

        time.Advance(TimeSpan.FromSeconds(90));

        Assert.Contains("raftlog_uptime_seconds 90\n", await ScrapeAsync(metrics), StringComparison.Ordinal);
    }

    private static void Exercise(BrokerMetrics metrics)
    {
        metrics.Identity.Joined(1, "MkU3OEVBNTcwNTJENDM2Qg", null);
        metrics.Requests.Completed(0, 3, 0.001);
        metrics.Requests.InPhase(0, RequestPhase.Local, 0.001);
        metrics.Connections.Opened("external");
        metrics.Connections.Closed("external");
        metrics.Connections.Refused("external", "connectionsMax");
        metrics.Connections.Aborted("external", "protocol");
        metrics.Connections.SoftwareSeen("librdkafka", "2.16.0");
        metrics.Topics.Of("orders").Received(10, 1);
        metrics.Raft.ElectionEnded(isWon: true);
    }

    private static double ValueOf(string text, string series)
    {
        var line = Assert.Single(text.Split('\n'), line => line.StartsWith(series + " ", StringComparison.Ordinal));
        return double.Parse(line[(series.Length + 1)..], CultureInfo.InvariantCulture);
    }

    private static async Task<string> ScrapeAsync(BrokerMetrics metrics)
    {
        using var stream = new MemoryStream();
        await metrics.Registry.CollectAndExportAsTextAsync(stream, TestContext.Current.CancellationToken);
        return Encoding.UTF8.GetString(stream.ToArray());
    }

    private sealed class Samples : IBrokerMetricsSource
    {
        public ClusterSample Cluster() =>
            new(
                ControllerId: 2,
                IsController: true,
                Brokers: 3,
                FencedBrokers: 1,
                Peers: 2,
                ConnectedPeers: 1,
                MetadataIndex: 77,
                MetadataRole: ReplicaRole.Follower,
                QuiescedGroups: 5
            )
            {
                Moves = 4,
                MessagesDropped = 6,
                FollowerLags = [(3, 9)],
            };

        public PartitionSample[] Rows { get; set; } =
        [
            new("orders", 0, ReplicaRole.Leader, 1, 5, 42, 44, 1, 1, 1, 1000, 2),
            new("orders", 1, ReplicaRole.Failed, -1, 0, 0, 0, 1, 0, 1, 2000, 3),
            new("audit", 0, ReplicaRole.Leader, 1, 0, 1, 1, 3, 1, 2, 500, 1),
        ];

        public IEnumerable<PartitionSample> Partitions() => Rows;

        public IEnumerable<DiskSample> Disks() => [new("/data", 10, 100)];
    }
}
