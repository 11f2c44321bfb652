using System.Globalization;
using Prometheus;
using RaftLog.Primitives;

namespace RaftLog.Server.Observability;

/// <summary>One share group's progress in one partition that this broker leads.</summary>
internal sealed record ShareSample(string GroupId, TopicPartition Partition)
{
    internal long Backlog { get; init; }

    internal long InFlight { get; init; }

    internal long Waiting { get; init; }

    internal long PendingDeadLetters { get; init; }

    /// <summary>Null if it is unknown.</summary>
    internal long? OldestAgeMs { get; init; }

    internal bool IsWaitingFull { get; init; }

    /// <summary>Identifies the leader term and state epoch. The totals restart when it changes.</summary>
    internal (Term, long) Generation { get; init; }

    /// <summary>The records that the workers have received or finished, since the totals have restarted.</summary>
    internal long Deliveries { get; init; }

    internal required (string Event, long Count)[] Totals { get; init; }
}

/// <summary>
/// The metrics of share groups. Each broker exports the partitions that it leads, sampled at scrape time. Above
/// the limit, a queue's partitions are summed. If that is not enough, the queues that were active last are exported.
/// </summary>
internal sealed class ShareMetrics
{
    internal const int SeriesMax = 2000;

    private readonly (ExpiringGaugeSeries Series, Func<IEnumerable<ShareSample>, double?> Value)[] _gauges;
    private readonly Counter _records;
    private readonly ScrapeGaps _gaps;
    private readonly bool _perPartition;
    private readonly Lock _gate = new();
    private Dictionary<(string, TopicPartition, (Term, long)), ShareSample> _previous = [];

    /// <summary>
    /// The number of the last scrape at which each group had records in flight, or had finished some.
    /// </summary>
    private Dictionary<string, long> _activeAt = [];
    private long _scrapes;
    private volatile Func<IEnumerable<ShareSample>>? _source;

    internal ShareMetrics(MetricFactory factory, CollectorRegistry registry, ScrapeGaps gaps, bool perPartition)
    {
        (_gaps, _perPartition) = (gaps, perPartition);
        _gauges =
        [
            (
                Gauge(
                    "raftlog_share_backlog",
                    "Records that a share group has yet to receive, without those known to be delayed."
                ),
                Sum(static s => s.Backlog)
            ),
            (
                Gauge("raftlog_share_in_flight", "Records that members have acquired and not acknowledged."),
                Sum(static s => s.InFlight)
            ),
            (
                Gauge("raftlog_share_waiting", "Records that wait for a retry delay or their scheduled time."),
                Sum(static s => s.Waiting)
            ),
            (
                Gauge(
                    "raftlog_share_waiting_full",
                    "Partitions in which the limit on waiting records has stopped the group."
                ),
                Sum(static s => s.IsWaitingFull ? 1 : 0)
            ),
            (
                Gauge("raftlog_share_dead_letters_pending", "Failed records whose dead letters are not committed yet."),
                Sum(static s => s.PendingDeadLetters)
            ),
            (
                Gauge(
                    "raftlog_share_oldest_age_seconds",
                    "Age of a share group's oldest unfinished record, by its timestamp."
                ),
                static series =>
                    series.Any(static s => s.OldestAgeMs is null)
                        ? null
                        : series.Max(static s => s.OldestAgeMs) / 1000.0
            ),
        ];
        _records = factory.CreateCounter(
            "raftlog_share_records_total",
            "Records of share groups, by event: accepted, redelivered, isolated, lock_expired, dead_lettered, discarded or trimmed.",
            "group",
            "topic",
            "event"
        );
        registry.BeforeScrape(Collect);

        ExpiringGaugeSeries Gauge(string name, string help) =>
            new(factory.CreateGauge(name, help, "group", "topic", "partition"));

        static Func<IEnumerable<ShareSample>, double?> Sum(Func<ShareSample, long> value) =>
            series => series.Sum(value);
    }

    internal void ReadFrom(Func<IEnumerable<ShareSample>> source) => _source = source;

    private static (string, TopicPartition, (Term, long)) KeyOf(ShareSample sample) =>
        (sample.GroupId, sample.Partition, sample.Generation);

    private void Collect()
    {
        lock (_gate)
        {
            List<ShareSample> samples = [.. _source?.Invoke() ?? []];
            var published = Rank(samples);
            foreach (var (gauge, valueOf) in _gauges)
            {
                gauge.Begin();
                foreach (var series in published)
                {
                    if (valueOf(series) is { } value)
                        gauge.Set(value, series.Key.Group, series.Key.Topic, series.Key.Partition);
                }

                gauge.End();
            }

            var counted = published.Select(static series => (series.Key.Group, series.Key.Topic)).ToHashSet();
            foreach (
                var labels in _records
                    .GetAllLabelValues()
                    .Where(labels => !counted.Contains((labels[0], labels[1])))
                    .ToList()
            )
                _records.RemoveLabelled(labels);
            foreach (
                var sample in samples.Where(s => counted.Contains((UserText.Escape(s.GroupId), s.Partition.Topic)))
            )
                CountSinceLastScrape(sample);
            _previous = samples.DistinctBy(KeyOf).ToDictionary(KeyOf);
        }
    }

    private List<IGrouping<(string Group, string Topic, string Partition), ShareSample>> Rank(List<ShareSample> samples)
    {
        _scrapes++;
        _activeAt = samples
            .GroupBy(static s => s.GroupId)
            .ToDictionary(
                static group => group.Key,
                group => group.Any(IsActive) ? _scrapes : _activeAt.GetValueOrDefault(group.Key)
            );
        var perPartition = _perPartition && samples.Count <= SeriesMax;
        var all = samples
            .GroupBy(s =>
                (
                    Group: UserText.Escape(s.GroupId),
                    s.Partition.Topic,
                    Partition: perPartition ? s.Partition.Partition.ToString(CultureInfo.InvariantCulture) : ""
                )
            )
            .OrderByDescending(series => _activeAt[series.First().GroupId])
            .ThenByDescending(static series => series.Sum(static s => s.Backlog + s.PendingDeadLetters))
            .ToList();
        _gaps.SetOmitted("queues", all.Count - SeriesMax);
        return [.. all.Take(SeriesMax)];

        bool IsActive(ShareSample sample) =>
            sample.InFlight > 0 || sample.Deliveries > (_previous.GetValueOrDefault(KeyOf(sample))?.Deliveries ?? 0);
    }

    private void CountSinceLastScrape(ShareSample sample)
    {
        var before = _previous.GetValueOrDefault(KeyOf(sample));
        foreach (var (i, (name, count)) in sample.Totals.Index())
            _records
                .WithLabels(UserText.Escape(sample.GroupId), sample.Partition.Topic, name)
                .Inc(Math.Max(0, count - (before?.Totals[i].Count ?? 0)));
    }
}
