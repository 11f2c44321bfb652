using System.Globalization;
using System.Net;
using System.Text;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Primitives;
using RaftLog.Server.Configuration;
using RaftLog.Server.Observability;
using RaftLog.Server.Observability.KafkaNames;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Observability;

public class KafkaNamesTests
{
    private const string Orders0 = "{topic=\"orders\",partition=\"0\"}";
    private const string Orders1 = "{topic=\"orders\",partition=\"1\"}";
    private const string Controller = "kafka_controller_kafkacontroller_";
    private const string Manager = "kafka_server_replicamanager_";
    private const string BytesIn = "kafka_server_brokertopicmetrics_bytesin_total";

    [Fact]
    public async Task Kafka_metric_names_are_exposed_only_when_enabled() =>
        Assert.Empty(await new Broker(new MetricsOptions()).ScrapeAsync());

    [Fact]
    public async Task Leaders_report_offsets_and_every_replica_reports_its_log()
    {
        var series = await new Broker().ScrapeAsync();

        Assert.Equal(
            (42, 5),
            (
                series["kafka_topic_partition_current_offset" + Orders0],
                series["kafka_topic_partition_oldest_offset" + Orders0]
            )
        );
        Assert.DoesNotContain("kafka_topic_partition_current_offset" + Orders1, series);
        Assert.Equal(
            (1000, 2000, 44),
            (
                series["kafka_log_log_size" + Orders0],
                series["kafka_log_log_size" + Orders1],
                series["kafka_log_log_logendoffset" + Orders0]
            )
        );
        Assert.Equal(
            (1, 0),
            (
                series["kafka_cluster_partition_atminisr" + Orders0],
                series["kafka_cluster_partition_underminisr" + Orders0]
            )
        );
        Assert.Equal(
            (3, 0),
            (
                series["kafka_cluster_partition_replicascount" + Orders0],
                series["kafka_cluster_partition_replicascount" + Orders1]
            )
        );
        Assert.Equal(
            (2, 1, 1),
            (
                series[Manager + "partitioncount"],
                series[Manager + "leadercount"],
                series[Manager + "underreplicatedpartitions"]
            )
        );
    }

    [Fact]
    public async Task Only_the_current_controller_reports_cluster_metrics()
    {
        var broker = new Broker();

        var before = await broker.ScrapeAsync();
        broker.IsController = false;
        var after = await broker.ScrapeAsync();

        Assert.Equal(
            (2, 1, 3),
            (
                before["kafka_brokers"],
                before["kafka_broker_info{id=\"2\",address=\"two:9092\"}"],
                before["kafka_topic_partitions{topic=\"orders\"}"]
            )
        );
        Assert.Equal(
            (1, 0),
            (
                before["kafka_topic_partition_leader_is_preferred" + Orders0],
                before["kafka_topic_partition_leader_is_preferred" + Orders1]
            )
        );
        Assert.DoesNotContain("kafka_topic_partition_leader{topic=\"orders\",partition=\"2\"}", before);
        Assert.Equal(
            (1, 2),
            (before[Controller + "offlinepartitionscount"], before[Controller + "preferredreplicaimbalancecount"])
        );
        Assert.All(
            (string[])
                ["kafka_brokers", "kafka_topic_partitions{topic=\"orders\"}", "kafka_topic_partition_leader" + Orders0],
            name => Assert.DoesNotContain(name, after)
        );
        Assert.All(after.Where(static s => s.Key.StartsWith(Controller, StringComparison.Ordinal)), static s =>
            Assert.Equal(0, s.Value)
        );
    }

    [Fact]
    public async Task Lag_needs_a_known_end_offset_is_minus_one_without_a_commit_and_has_no_partial_sum()
    {
        const string Billing = "{consumergroup=\"billing\",topic=\"orders\"";

        var series = await new Broker().ScrapeAsync();

        Assert.Equal(
            new Dictionary<string, double>
            {
                ["kafka_consumergroup_members{consumergroup=\"billing\"}"] = 4,
                [$"kafka_consumergroup_current_offset{Billing},partition=\"0\"}}"] = 30,
                [$"kafka_consumergroup_current_offset{Billing},partition=\"1\"}}"] = -1,
                [$"kafka_consumergroup_current_offset{Billing},partition=\"2\"}}"] = 7,
                [$"kafka_consumergroup_current_offset_sum{Billing}}}"] = 37,
                [$"kafka_consumergroup_lag{Billing},partition=\"0\"}}"] = 12,
                [$"kafka_consumergroup_lag{Billing},partition=\"1\"}}"] = -1,
            },
            series.Where(static s => s.Key.StartsWith("kafka_consumergroup", StringComparison.Ordinal)).ToDictionary()
        );
    }

    [Fact]
    public async Task Above_the_group_limit_the_most_lagging_groups_have_series_under_both_names()
    {
        var level = Enumerable
            .Range(0, GroupMetrics.GroupSeriesMax)
            .Select(static i => new GroupSample($"a-{i:D4}", default, "Empty", 0, [new("orders", 0, 42)]));
        GroupSample behind = new("z", default, "Empty", 0, [new("orders", 0, 2)]),
            unset = new("a", default, "Empty", 0, [new("orders", 0, -1)]);

        var series = await new Broker { Groups = [.. level, behind, unset] }.ScrapeAsync("raftlog_group");

        Assert.Equal(
            (40, 40),
            (
                series["raftlog_group_lag_max{group=\"z\"}"],
                series["kafka_consumergroup_lag_sum{consumergroup=\"z\",topic=\"orders\"}"]
            )
        );
        Assert.Equal((2, 0), (series["raftlog_groups_without_series"], series["raftlog_group_members{group=\"a\"}"]));
        Assert.DoesNotContain("raftlog_group_lag_max{group=\"a\"}", series);
    }

    [Fact]
    public async Task The_rebalance_series_of_departed_groups_are_reported_once_and_make_room_for_new_groups()
    {
        const string Name = "raftlog_group_rebalances_total";
        var broker = new Broker();
        void Rebalance(string group) => broker.Metrics.Groups.RebalanceStarted(group, GroupRebalanceReason.MemberLeft);
        async Task<string[]> ScrapeGroupsAsync() =>
            [
                .. from key in (await broker.ScrapeAsync(Name)).Keys
                where key.StartsWith(Name, StringComparison.Ordinal)
                select key.Split('"')[1],
            ];
        Rebalance("billing");
        for (var i = 0; i < GroupMetrics.GroupSeriesMax; i++)
            Rebalance($"short-lived-{i}");

        Assert.Equal(GroupMetrics.GroupSeriesMax + 1, (await ScrapeGroupsAsync()).Length);
        Assert.Equal(["(others)", "billing"], (await ScrapeGroupsAsync()).Order(StringComparer.Ordinal));
        Rebalance("new");
        Assert.Contains("new", await ScrapeGroupsAsync());
    }

    [Fact]
    public async Task Total_traffic_does_not_decrease_when_a_topic_is_removed()
    {
        var broker = new Broker();
        broker.Metrics.Topics.Of("orders").Received(100, 3);
        var before = await broker.ScrapeAsync();

        broker.Replicas = [broker.Replicas[0] with { Topic = "audit" }];
        broker.Metrics.Topics.Of("audit").Received(10, 1);
        var after = await broker.ScrapeAsync();

        Assert.Equal(
            (100, 3),
            (
                before[BytesIn + "{topic=\"orders\"}"],
                before["kafka_server_brokertopicmetrics_messagesin_total{topic=\"orders\"}"]
            )
        );
        Assert.Equal(110, after[BytesIn + "{topic=\"\"}"]);
        Assert.DoesNotContain(BytesIn + "{topic=\"orders\"}", after);
        Assert.DoesNotContain("kafka_log_log_size" + Orders0, after);
    }

    [Fact]
    public async Task Without_series_for_each_partition_the_sums_remain()
    {
        var series = await new Broker(new MetricsOptions { KafkaNames = true, PerPartition = false })
        {
            Ends = { [new("orders", 2)] = 8 },
        }.ScrapeAsync();

        Assert.DoesNotContain(series.Keys, static name => name.Contains("partition=", StringComparison.Ordinal));
        Assert.Equal(
            (13, 1),
            (
                series["kafka_consumergroup_lag_sum{consumergroup=\"billing\",topic=\"orders\"}"],
                series[Controller + "offlinepartitionscount"]
            )
        );
    }

    [Fact]
    public async Task Sums_over_the_brokers_of_a_cluster_count_everything_once_also_after_the_loss_of_the_controller()
    {
        await using var cluster = new BrokerCluster(3);
        await Task.WhenAll(
            Enumerable
                .Range(1, 3)
                .Select(id => cluster.StartAsync(id, static options =>
                    {
                        options.Metrics.KafkaNames = true;
                        options.TopicDefaults = new()
                        {
                            ["num.partitions"] = "4",
                            ["default.replication.factor"] = "3",
                        };
                    }))
        );
        await cluster[1].Member.Metadata.AutoCreateAsync(["orders"], TestContext.Current.CancellationToken);
        using var http = new HttpClient();

        await AddUpAsync(
            ("kafka_brokers", 3),
            ("kafka_topic_partitions", 4),
            ("kafka_topic_partition_in_sync_replica", 12),
            (Manager + "leadercount", 4),
            (Manager + "partitioncount", 12),
            ("kafka_cluster_partition_replicascount", 12),
            (Controller + "activecontrollercount", 1)
        );
        await cluster.KillAsync(await cluster.ControllerAsync());

        await AddUpAsync(
            ("kafka_broker_info", 2),
            ("kafka_topic_partition_under_replicated_partition", 4),
            ("kafka_topic_partition_replicas", 12),
            (Manager + "leadercount", 4),
            (Controller + "fencedbrokercount", 1),
            (Controller + "offlinepartitionscount", 0)
        );

        Task AddUpAsync(params (string Name, double Sum)[] wanted) =>
            BrokerCluster.EventuallyAsync(
                async () =>
                {
                    var texts = await Task.WhenAll(
                        cluster.Brokers.Select(b =>
                            http.GetStringAsync($"http://{IPAddress.Loopback}:{b.AdminEndpoint.Port}/metrics")
                        )
                    );
                    var values = texts
                        .SelectMany(static text => Read(text))
                        .ToLookup(static s => s.Key.Split('{')[0], static s => s.Value);
                    return wanted.All(each => values[each.Name].Sum() == each.Sum);
                },
                string.Join(", ", wanted)
            );
    }

    private static Dictionary<string, double> Read(string text, params string[] alsoOwn) =>
        text.Split('\n')
            .Where(line => alsoOwn.Append("kafka_").Any(prefix => line.StartsWith(prefix, StringComparison.Ordinal)))
            .ToDictionary(
                static line => line[..line.LastIndexOf(' ')],
                static line => double.Parse(line[line.LastIndexOf(' ')..], CultureInfo.InvariantCulture)
            );

    /// <summary>
    /// Broker 1 of three; broker 3 is down. Broker 1 leads orders-0 and follows orders-1. orders-2 has no leader.
    /// </summary>
    private sealed class Broker : IBrokerMetricsSource, IGroupMetricsSource, ILayoutSource
    {
        internal Broker(MetricsOptions? options = null)
        {
            Metrics = new BrokerMetrics(
                options ?? new MetricsOptions { KafkaNames = true },
                new MetricNames(new Dictionary<short, string>(), static _ => "")
            );
            Metrics.State.ReadFrom(this);
            Metrics.Groups.ReadFrom(this);
            Metrics.KafkaNames?.ReadFrom(this);
        }

        internal BrokerMetrics Metrics { get; }

        internal bool IsController { get; set; } = true;

        internal IReadOnlyList<GroupSample> Groups { get; init; } =
        [new("billing", default, "Stable", 4, [new("orders", 0, 30), new("orders", 2, 7)])];

        internal Dictionary<TopicPartition, long> Ends { get; } = new() { [new("orders", 0)] = 42 };

        internal PartitionSample[] Replicas { get; set; } =
        [
            new("orders", 0, ReplicaRole.Leader, 1, 5, 42, 44, 3, 2, 2, 1000, 2),
            new("orders", 1, ReplicaRole.Follower, 2, 0, 9, 9, 3, 0, 2, 2000, 3),
        ];

        public ClusterSample Cluster() =>
            new(1, IsController, Brokers: 3, FencedBrokers: 1, 2, 1, 77, ReplicaRole.Leader, 0);

        public IEnumerable<DiskSample> Disks() => [];

        public IEnumerable<PartitionSample> Partitions() => Replicas;

        public IEnumerable<(int Id, string Address)> Brokers() => [(1, "one:9092"), (2, "two:9092")];

        IEnumerable<PartitionLayout> ILayoutSource.Partitions() =>
            [new("orders", 0, 1, 1, 3, 2), new("orders", 1, 2, 3, 3, 2), new("orders", 2, -1, 3, 1, 0)];

        public int PartitionCountOf(string topic) => 3;

        public Task<IReadOnlyList<GroupSample>> GroupsAsync(CancellationToken cancellationToken) =>
            Task.FromResult(Groups);

        public Task<IReadOnlyDictionary<TopicPartition, long>> EndsAsync(
            IReadOnlyCollection<TopicPartition> partitions,
            CancellationToken cancellationToken
        ) => Task.FromResult<IReadOnlyDictionary<TopicPartition, long>>(Ends);

        internal async Task<Dictionary<string, double>> ScrapeAsync(params string[] alsoOwn)
        {
            using var stream = new MemoryStream();
            await Metrics.Registry.CollectAndExportAsTextAsync(stream, TestContext.Current.CancellationToken);
            return Read(Encoding.UTF8.GetString(stream.ToArray()), alsoOwn);
        }
    }
}
