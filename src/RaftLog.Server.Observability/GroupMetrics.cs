using System.Globalization;
using Prometheus;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Primitives;
using RaftLog.Server.Observability.KafkaNames;

namespace RaftLog.Server.Observability;

/// <summary>Consumer group metrics: event counters, and gauges read at each scrape.</summary>
/// <remarks>
/// Clients choose group ids, so cardinality is limited to the <see cref="GroupSeriesMax"/> groups with the most lag and
/// <see cref="LagSeriesMax"/> per-partition lag series. A separate gauge counts the omitted groups.
/// </remarks>
public sealed class GroupMetrics : IGroupObserver
{
    /// <summary>The maximum number of groups with per-group series.</summary>
    internal const int GroupSeriesMax = 1000;

    /// <summary>The maximum number of per-partition lag series.</summary>
    internal const int LagSeriesMax = 10_000;

    private static readonly TimeSpan ScrapeTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LeaderTimeout = TimeSpan.FromSeconds(1);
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
    private readonly Gauge _groups;
    private readonly ExpiringGaugeSeries _members;
    private readonly ExpiringGaugeSeries _lag;
    private readonly ExpiringGaugeSeries _lagMax;
    private readonly Gauge _dropped;
    private readonly bool _perPartition;
    private readonly KafkaNamedMetrics? _kafkaNames;
    private int _isCollecting;
    private IGroupMetricsSource? _source;

    internal GroupMetrics(
        MetricFactory factory,
        CollectorRegistry registry,
        bool perPartition,
        KafkaNamedMetrics? kafkaNames
    )
    {
        _kafkaNames = kafkaNames;
        _perPartition = perPartition;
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
        _groups = factory.CreateGauge("raftlog_groups", "Groups this broker coordinates, by state.", "state");
        _members = new ExpiringGaugeSeries(
            factory.CreateGauge("raftlog_group_members", "Members of the group.", "group")
        );
        _lag = new ExpiringGaugeSeries(
            factory.CreateGauge(
                "raftlog_group_lag",
                "Consumer lag: the partition's end offset minus the committed offset. Exported by the group's coordinator.",
                "group",
                "topic",
                "partition"
            )
        );
        _lagMax = new ExpiringGaugeSeries(
            factory.CreateGauge("raftlog_group_lag_max", "The largest lag of the group's partitions.", "group")
        );
        _dropped = factory.CreateGauge(
            "raftlog_groups_without_series",
            "Groups whose series were dropped at the cardinality limit."
        );
        registry.BeforeScrape(CollectAsync);
    }

    /// <summary>Sets the source to read at each scrape; null when the broker stops.</summary>
    public void ReadFrom(IGroupMetricsSource? source) => Volatile.Write(ref _source, source);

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

    private async Task CollectAsync(CancellationToken cancellationToken)
    {
        // Concurrent scrapes share one sampling pass; otherwise each scrape would clear the other's values.
        if (Volatile.Read(ref _source) is not { } source || Interlocked.Exchange(ref _isCollecting, 1) != 0)
            return;
        try
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            timeout.CancelAfter(ScrapeTimeout);
            List<GroupSample> groups =
            [
                .. (await source.GroupsAsync(timeout.Token)).Select(static group =>
                    group with
                    {
                        GroupId = UserText.Escape(group.GroupId),
                    }
                ),
            ];
            var ends = await EndsAsync(source, groups, timeout.Token);
            var published = groups
                .OrderByDescending(group => DigitsOfLag(group, ends))
                .ThenBy(static group => group.GroupId, StringComparer.Ordinal)
                .Take(GroupSeriesMax);
            Publish(groups, [.. published], ends);
        }
        catch (OperationCanceledException)
        {
            // A scrape with stale group values is better than a failed scrape.
        }
        finally
        {
            Volatile.Write(ref _isCollecting, 0);
        }
    }

    /// <summary>
    /// Fetches end offsets. If a leader times out, only its partitions' lags are missing from this scrape.
    /// </summary>
    private static async Task<IReadOnlyDictionary<TopicPartition, long>> EndsAsync(
        IGroupMetricsSource source,
        IReadOnlyList<GroupSample> groups,
        CancellationToken cancellationToken
    )
    {
        var partitions = groups
            .SelectMany(static group => group.Offsets)
            .Select(static offset => new TopicPartition(offset.Topic, offset.Partition))
            .ToHashSet();
        if (partitions.Count == 0)
            return new Dictionary<TopicPartition, long>();
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(LeaderTimeout);
        return await source.EndsAsync(partitions, timeout.Token);
    }

    /// <summary>
    /// Ranks lag by order of magnitude, so that the set of exported groups stays stable between scrapes.
    /// </summary>
    private static int DigitsOfLag(GroupSample group, IReadOnlyDictionary<TopicPartition, long> ends) =>
        group.Offsets.Max(offset => LagOf(offset, ends)) is > 0 and var lag ? (int)Math.Log10(lag) + 1 : 0;

    /// <summary>
    /// Returns null if the end offset is unknown, or if the client cleared its offset by committing -1.
    /// </summary>
    private static long? LagOf(OffsetSample offset, IReadOnlyDictionary<TopicPartition, long> ends) =>
        offset.Position >= 0 && ends.TryGetValue(new TopicPartition(offset.Topic, offset.Partition), out var end)
            ? Math.Max(0, end - offset.Position)
            : null;

    private void Publish(
        List<GroupSample> groups,
        List<GroupSample> published,
        IReadOnlyDictionary<TopicPartition, long> ends
    )
    {
        foreach (var state in StateNames)
            _groups.WithLabels(state).Set(groups.Count(group => group.StateName == state));
        _members.Begin();
        _lag.Begin();
        _lagMax.Begin();
        foreach (var group in published)
            Publish(group, ends);
        _members.End();
        _lag.End();
        _lagMax.End();
        _rebalances.Retain(groups.Select(static group => group.GroupId));
        _dropped.Set(Math.Max(0, groups.Count - GroupSeriesMax));
        _kafkaNames?.Publish(published, ends);
    }

    private void Publish(GroupSample group, IReadOnlyDictionary<TopicPartition, long> ends)
    {
        _members.Set(group.Members, group.GroupId);
        long? lagMax = null;
        foreach (var offset in group.Offsets)
        {
            if (LagOf(offset, ends) is not { } lag)
                continue;
            lagMax = Math.Max(lagMax ?? 0, lag);
            if (_perPartition && _lag.Count < LagSeriesMax)
                _lag.Set(lag, group.GroupId, offset.Topic, offset.Partition.ToString(CultureInfo.InvariantCulture));
        }

        if (lagMax is { } largest)
            _lagMax.Set(largest, group.GroupId);
    }
}
