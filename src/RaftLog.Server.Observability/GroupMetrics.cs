using Prometheus;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Primitives;
using RaftLog.Server.Observability.KafkaNames;

namespace RaftLog.Server.Observability;

/// <summary>Consumer group metrics: event counters, and gauges read at each scrape.</summary>
/// <remarks>
/// Clients choose group ids, so cardinality is limited to <see cref="GroupSeriesMax"/> groups and
/// <see cref="LagSeriesMax"/> per-partition lag series. <see cref="GroupScrape"/> ranks the groups.
/// </remarks>
public sealed class GroupMetrics : IGroupObserver
{
    /// <summary>The maximum number of groups with per-group series.</summary>
    internal const int GroupSeriesMax = 1000;

    /// <summary>The maximum number of per-partition lag series.</summary>
    internal const int LagSeriesMax = 10_000;

    private static readonly string[] StateNames =
    [
        "Empty",
        "PreparingRebalance",
        "CompletingRebalance",
        "Stable",
        "Assigning",
        "Reconciling",
    ];

    private readonly Counter _commits;
    private readonly Counter _removals;
    private readonly RebalanceCounters _rebalances;
    private readonly ExpiringGaugeSeries _groups;
    private readonly GroupGauges _gauges;
    private readonly Gauge _dropped;
    private readonly ScrapeGaps _gaps;
    private readonly KafkaNamedMetrics? _kafkaNames;
    private readonly Lock _gate = new();
    private Task _sampling = Task.CompletedTask;
    private ILagSource? _source;

    internal GroupMetrics(
        MetricFactory factory,
        CollectorRegistry registry,
        ScrapeGaps gaps,
        bool perPartition,
        KafkaNamedMetrics? kafkaNames
    )
    {
        (_gaps, _kafkaNames) = (gaps, kafkaNames);
        _commits = factory.CreateCounter(
            "raftlog_group_offset_commits_total",
            "Offsets committed by consumers, one per partition."
        );
        _removals = factory.CreateCounter(
            "raftlog_group_offsets_removed_total",
            "Committed offsets that expired or were deleted."
        );
        _rebalances = new RebalanceCounters(
            factory.CreateCounter(
                "raftlog_group_rebalances_total",
                "Rebalances started, by cause. Consumption pauses or slows during a rebalance.",
                "group",
                "reason"
            ),
            GroupSeriesMax
        );
        _groups = new(factory.CreateGauge("raftlog_groups", "Groups this broker coordinates, by state.", "state"));
        _gauges = new(factory, gaps, perPartition);
        _dropped = factory.CreateGauge(
            "raftlog_groups_without_series",
            "Groups whose series were dropped at the cardinality limit."
        );
        registry.BeforeScrape(CollectAsync);
    }

    /// <summary>Sets the source to read at each scrape; null when the broker stops.</summary>
    public void ReadFrom(IGroupMetricsSource? source) =>
        ReadLagsFrom(source is null ? null : new EndsOnlyLagSource(source));

    /// <inheritdoc cref="ReadFrom"/>
    internal void ReadLagsFrom(ILagSource? source) => Volatile.Write(ref _source, source);

    /// <inheritdoc/>
    public void RebalanceStarted(string groupId, GroupRebalanceReason reason) =>
        _rebalances.Count(UserText.Escape(groupId), NameOf(reason));

    // These events are only logged: the member counts are read at each scrape.
    void IGroupObserver.RebalanceCompleted(string groupId, int generation, int members) { }

    void IGroupObserver.OffsetMoved(string groupId, TopicPartition partition, long oldPosition, long newPosition) { }

    void IGroupObserver.CommitFenced(string groupId, TopicPartition partition, string clientId) { }

    void IGroupObserver.MemberJoined(in MemberIdentity member, int members) { }

    void IGroupObserver.MemberLeft(in MemberIdentity member, in MemberDeparture departure, int members) { }

    /// <inheritdoc/>
    public void OffsetsCommitted(string groupId, int partitions) => _commits.Inc(partitions);

    /// <inheritdoc/>
    public void OffsetsRemoved(string groupId, int partitions) => _removals.Inc(partitions);

    private static string NameOf(GroupRebalanceReason reason) =>
        reason switch
        {
            GroupRebalanceReason.MemberJoined => "member_joined",
            GroupRebalanceReason.MemberLeft => "member_left",
            GroupRebalanceReason.MemberExpired => "member_expired",
            GroupRebalanceReason.SubscriptionChanged => "subscription_changed",
            GroupRebalanceReason.LeaderRejoined => "leader_rejoined",
            GroupRebalanceReason.StaticMemberReplaced => "static_member_replaced",
            GroupRebalanceReason.SyncTimedOut => "sync_timed_out",
            GroupRebalanceReason.AssignmentNotStored => "assignment_not_stored",
            GroupRebalanceReason.OverCapacity => "over_capacity",
            GroupRebalanceReason.TopicsChanged => "topics_changed",
            GroupRebalanceReason.PartitionBranched => "partition_branched",
            GroupRebalanceReason.RevocationTimedOut => "revocation_timed_out",
            GroupRebalanceReason.RejoinTimedOut => "rejoin_timed_out",
            GroupRebalanceReason.Downgraded => "downgraded",
            _ => "other",
        };

    /// <summary>Concurrent scrapes share one sample.</summary>
    private Task CollectAsync(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (Volatile.Read(ref _source) is { } source && _sampling.IsCompleted)
                _sampling = SampleAsync(source);
            return _sampling.WaitAsync(cancellationToken);
        }
    }

    private async Task SampleAsync(ILagSource source)
    {
        GroupScrape? scrape = null;
        try
        {
            scrape = await GroupScrape.ReadAsync(source);
            _rebalances.Retain(scrape.All.Select(static group => UserText.Escape(group.GroupId)));
            _dropped.Set(Math.Max(0, scrape.All.Count - GroupSeriesMax));
        }
        catch (OperationCanceledException)
        {
            // The broker's other metrics are still exported.
            _dropped.Unpublish();
        }

        _gaps.SetFailed("groups", scrape is null);
        _groups.Begin();
        foreach (var state in scrape is null ? [] : StateNames)
            _groups.Set(scrape?.All.Count(group => group.StateName == state) ?? 0, state);
        _groups.End();
        scrape ??= GroupScrape.Empty;
        _gauges.Publish(scrape);
        _kafkaNames?.Publish(
            scrape.Exported.ConvertAll(static each =>
                each.Group with
                {
                    GroupId = UserText.Escape(each.Group.GroupId),
                }
            ),
            scrape.Logs.ToDictionary(static log => log.Key, static log => log.Value.End)
        );
    }
}
