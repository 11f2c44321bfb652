using System.Text;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Primitives;
using RaftLog.Server.Configuration;
using RaftLog.Server.Observability;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Observability;

/// <summary>A scrape prefers live groups and queues, and reports what it lacks.</summary>
public sealed class ScrapeLimitTests : IGroupMetricsSource
{
    private const long DayMs = 86_400_000;

    private readonly BrokerMetrics _metrics = new(
        new MetricsOptions(),
        new(new Dictionary<short, string>(), static _ => "")
    );
    private IReadOnlyList<GroupSample>? _groups;

    [Fact]
    public async Task Abandoned_groups_hide_no_group_with_a_member_or_a_recent_commit()
    {
        _groups =
        [
            .. Enumerable
                .Range(0, 3000)
                .Select(static i => new GroupSample($"job-{i}", default, "Empty", 0, [new("t", 0, 0)])),
            new("member", default, "Stable", 1, [new("t", 0, 999)]),
            new("assigned", default, "Empty", 0, [new("t", 0, 998)]) { CommittedAtMs = DayMs - 1000 },
        ];
        _metrics.Groups.ReadLagsFrom(new EndsOnlyLagSource(this) { NowMs = DayMs });

        var lines = await ScrapeAsync();

        Assert.Contains("""raftlog_group_lag_max{group="member"} 1""", lines);
        Assert.Contains("""raftlog_group_lag_max{group="assigned"} 2""", lines);
        Assert.Contains("""raftlog_metrics_omitted{kind="groups"} 2002""", lines);
    }

    [Fact]
    public async Task A_partition_without_a_commit_or_a_leader_leaves_only_bounds()
    {
        _groups =
        [
            new("stuck", default, "Stable", 1, []) { Uncommitted = [new("t", 0)] },
            new("offline", default, "Stable", 1, [new("t", 0, 990), new("t", 1, 0)]),
        ];
        _metrics.Groups.ReadLagsFrom(new EndsOnlyLagSource(this) { NowMs = DayMs });

        Assert.Equal(
            [
                """raftlog_group_lag_max_bound{group="offline",bound="lower"} 10""",
                """raftlog_group_lag_max_bound{group="stuck",bound="lower"} 0""",
                """raftlog_group_lag_max_bound{group="stuck",bound="upper"} 1000""",
            ],
            (await ScrapeAsync("raftlog_group_lag_max")).Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public async Task A_failed_sample_is_reported_and_leaves_no_stale_series()
    {
        _groups = [new("billing", default, "Stable", 1, [new("t", 0, 1)])];
        _metrics.Groups.ReadLagsFrom(new EndsOnlyLagSource(this) { NowMs = DayMs });
        Assert.NotEmpty(await ScrapeAsync("raftlog_group_lag"));

        _groups = null;

        Assert.Contains("""raftlog_metrics_sample_failed{source="groups"} 1""", await ScrapeAsync());
        Assert.Empty(await ScrapeAsync("raftlog_group_lag"));
        Assert.Empty(await ScrapeAsync("raftlog_groups"));
    }

    [Fact]
    public async Task A_failed_health_sample_is_reported()
    {
        _metrics.Health.ReadFrom(static () => throw new InvalidOperationException());

        await BrokerCluster.EventuallyAsync(async () =>
            (await ScrapeAsync()).Contains("""raftlog_metrics_sample_failed{source="health"} 1""")
        );
    }

    [Theory]
    [InlineData(40, 50, 0)]
    [InlineData(ShareMetrics.SeriesMax, 1, 1)]
    public async Task Abandoned_queues_hide_no_live_queue(int queues, int partitions, int omitted)
    {
        List<ShareSample> samples =
        [
            .. from queue in Enumerable.Range(0, queues)
            from partition in Enumerable.Range(0, partitions)
            select new ShareSample($"old-{queue}", new("t", partition)) { Backlog = 1000, Totals = [] },
            new("live", new("t", 0))
            {
                Backlog = 3,
                Deliveries = 1,
                Totals = [],
            },
        ];
        _metrics.Shares.ReadFrom(() => samples);
        await ScrapeAsync();

        // The workers have stopped since the previous scrape.
        var lines = await ScrapeAsync();

        Assert.Contains("""raftlog_share_backlog{group="live",topic="t",partition=""} 3""", lines);
        Assert.Contains($$"""raftlog_metrics_omitted{kind="queues"} {{omitted}}""", lines);
        Assert.Empty(await ScrapeAsync("raftlog_share_oldest_age_seconds"));
    }

    [Fact]
    public async Task Client_versions_without_a_connection_make_room_for_new_ones()
    {
        for (var i = 0; i < 200; i++)
        {
            _metrics.Connections.SoftwareSeen("client", $"{i}");
            _metrics.Connections.SoftwareGone("client", $"{i}");
        }

        _metrics.Connections.SoftwareSeen("client", "new");

        var lines = await ScrapeAsync("raftlog_kafka_client_software");
        Assert.Equal(64, lines.Count);
        Assert.Contains("""raftlog_kafka_client_software{name="client",version="new"} 1""", lines);
    }

    Task<IReadOnlyList<GroupSample>> IGroupMetricsSource.GroupsAsync(CancellationToken cancellationToken) =>
        Task.FromResult(_groups ?? throw new OperationCanceledException());

    Task<IReadOnlyDictionary<TopicPartition, long>> IGroupMetricsSource.EndsAsync(
        IReadOnlyCollection<TopicPartition> partitions,
        CancellationToken cancellationToken
    ) =>
        Task.FromResult<IReadOnlyDictionary<TopicPartition, long>>(
            new Dictionary<TopicPartition, long> { [new("t", 0)] = 1000 }
        );

    private async Task<List<string>> ScrapeAsync(string prefix = "")
    {
        using var stream = new MemoryStream();
        await _metrics.Registry.CollectAndExportAsTextAsync(stream, TestContext.Current.CancellationToken);
        return
        [
            .. Encoding
                .UTF8.GetString(stream.ToArray())
                .Split('\n')
                .Where(line => line.StartsWith(prefix, StringComparison.Ordinal)),
        ];
    }
}
