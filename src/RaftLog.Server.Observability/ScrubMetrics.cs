using Prometheus;
using RaftLog.Replication.Hosting;

namespace RaftLog.Server.Observability;

/// <summary>The progress and findings of the background scrub, read at each scrape.</summary>
internal sealed class ScrubMetrics
{
    private volatile Scrubber? _scrubber;

    internal ScrubMetrics(MetricFactory factory, CollectorRegistry registry)
    {
        var bytes = factory.CreateCounter(
            "raftlog_scrub_checked_bytes_total",
            "Bytes that the background scrub has read from disk and found intact."
        );
        var corrupt = factory.CreateCounter(
            "raftlog_scrub_corrupt_segments_total",
            "Corrupt segments that the background scrub has found. A segment counts in each pass until it is repaired."
        );
        var completed = factory.CreateGauge(
            "raftlog_scrub_last_pass_timestamp_seconds",
            "Unix time at which the background scrub last completed a pass over all replicas; 0 before the first pass."
        );
        registry.BeforeScrape(() =>
        {
            if (_scrubber is not { } scrubber)
                return;
            bytes.IncTo(scrubber.CheckedBytes);
            corrupt.IncTo(scrubber.CorruptSegments);
            completed.Set(scrubber.CompletedAtMs / 1000.0);
        });
    }

    internal void Watch(Scrubber scrubber) => _scrubber = scrubber;
}
