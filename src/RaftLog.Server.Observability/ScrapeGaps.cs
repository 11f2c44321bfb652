using Prometheus;

namespace RaftLog.Server.Observability;

/// <summary>
/// Reports the figures that a scrape lacks, so that an absent series is not mistaken for a healthy one.
/// </summary>
internal sealed class ScrapeGaps(MetricFactory factory)
{
    private readonly Gauge _omitted = factory.CreateGauge(
        "raftlog_metrics_omitted",
        "Groups, partitions or queues that lack series because of a cardinality or cost limit. Should be 0.",
        "kind"
    );
    private readonly Gauge _failed = factory.CreateGauge(
        "raftlog_metrics_sample_failed",
        "1 if the latest sample of this source failed or timed out. Its series are then absent. Should be 0.",
        "source"
    );

    internal void SetOmitted(string kind, int count) => _omitted.WithLabels(kind).Set(Math.Max(0, count));

    internal void SetFailed(string source, bool hasFailed) => _failed.WithLabels(source).Set(hasFailed ? 1 : 0);
}
