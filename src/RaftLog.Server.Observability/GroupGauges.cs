using System.Globalization;
using Prometheus;
using RaftLog.Admin.Lag;
using RaftLog.Admin.Models;

namespace RaftLog.Server.Observability;

/// <summary>The series of each group. A figure that is not known exactly has only the series of its bounds.</summary>
internal sealed class GroupGauges
{
    private readonly List<ExpiringGaugeSeries> _all = [];
    private readonly ExpiringGaugeSeries _members;
    private readonly ExpiringGaugeSeries _lag;
    private readonly ExpiringGaugeSeries _lagMax;
    private readonly ExpiringGaugeSeries _lagMaxBound;
    private readonly ExpiringGaugeSeries _age;
    private readonly ExpiringGaugeSeries _retentionUsed;
    private readonly ExpiringGaugeSeries _deadLetters;
    private readonly ScrapeGaps _gaps;
    private readonly bool _perPartition;

    internal GroupGauges(MetricFactory factory, ScrapeGaps gaps, bool perPartition)
    {
        (_gaps, _perPartition) = (gaps, perPartition);
        _members = Add("raftlog_group_members", "Members of the group.");
        _lag = Add(
            "raftlog_group_lag",
            "Consumer lag: the offsets from the committed offset to the end that can still be read. Exported by the group's coordinator.",
            "topic",
            "partition"
        );
        _lagMax = Add(
            "raftlog_group_lag_max",
            "The largest lag of the group's partitions. Absent unless it is known exactly."
        );
        _lagMaxBound = Add(
            "raftlog_group_lag_max_bound",
            "The lower and upper bound of raftlog_group_lag_max. They differ if an assigned partition has no committed offset. The upper bound is absent if a partition has no leader.",
            "bound"
        );
        _age = Add(
            "raftlog_group_lag_seconds",
            "Age of the group's oldest unread record, by its timestamp. The label exact is false for a lower bound.",
            "exact"
        );
        _retentionUsed = Add(
            "raftlog_group_retention_used_ratio",
            "The share of retention.ms or retention.bytes that the group's oldest unread record has used. Retention deletes the record at 1."
        );
        _deadLetters = Add(
            "raftlog_share_dead_letters_waiting",
            "Dead letters that were neither sent back nor discarded. Absent if the topic is shared, or has an offline partition."
        );

        ExpiringGaugeSeries Add(string name, string help, params string[] labels)
        {
            _all.Add(new(factory.CreateGauge(name, help, ["group", .. labels])));
            return _all[^1];
        }
    }

    internal void Publish(GroupScrape scrape)
    {
        _all.ForEach(static series => series.Begin());
        foreach (var (group, lags) in scrape.Exported)
        {
            var id = UserText.Escape(group.GroupId);
            _members.Set(group.Members, id);
            Publish(id, lags);
        }

        var letters = scrape.DeadLetters.OrderByDescending(static each => each.Waiting.Min);
        foreach (var (group, waiting) in letters.Take(GroupMetrics.GroupSeriesMax))
            SetKnown(_deadLetters, waiting.Exact, UserText.Escape(group));
        var known = scrape
            .Exported.SelectMany(static each => each.Lags)
            .Where(static lag => lag.Records.Exact is not null)
            .ToList();
        _gaps.SetOmitted("groups", scrape.All.Count - GroupMetrics.GroupSeriesMax);
        _gaps.SetOmitted("partition_lags", _perPartition ? known.Count - GroupMetrics.LagSeriesMax : 0);
        _gaps.SetOmitted("lag_seconds", known.Count(static lag => lag is { FirstUnread: not null, Unread: null }));
        _gaps.SetOmitted("dead_letters", scrape.DeadLetters.Count - GroupMetrics.GroupSeriesMax);
        _all.ForEach(static series => series.End());
    }

    private static void SetKnown(ExpiringGaugeSeries series, double? value, params string[] labels)
    {
        if (value is { } known)
            series.Set(known, labels);
    }

    private void Publish(string group, List<ConsumerLag> lags)
    {
        foreach (var lag in lags.Where(_ => _perPartition && _lag.Count < GroupMetrics.LagSeriesMax))
            SetKnown(
                _lag,
                lag.Records.Exact,
                group,
                lag.Name.Topic,
                lag.Name.Partition.ToString(CultureInfo.InvariantCulture)
            );
        var largest = CountRange.Largest(lags.Select(static lag => lag.Records));
        SetKnown(_lagMax, largest?.Exact, group);
        SetKnown(_lagMaxBound, largest?.Min, group, "lower");
        SetKnown(_lagMaxBound, largest?.Max, group, "upper");
        if (lags.OldestAgeMs() is { } age and ({ Exact: not null } or { Min: > 0 }))
            _age.Set(age.Min / 1000.0, group, age.Exact is null ? "false" : "true");
        SetKnown(_retentionUsed, lags.RetentionUsed(), group);
    }
}
