using Prometheus;
using RaftLog.Replication;
using RaftLog.Replication.Compaction;

namespace RaftLog.Server.Observability;

/// <summary>The log cleaner's completed and pending work.</summary>
public sealed class CompactionMetrics
{
    private readonly Counter _runs;
    private readonly Counter _failures;
    private readonly Counter _seconds;
    private readonly Counter _read;
    private readonly Counter _written;
    private readonly Counter _reclaimed;
    private readonly Counter _removed;
    private readonly Gauge _keyMap;
    private volatile Cleaner? _cleaner;

    internal CompactionMetrics(MetricFactory factory, CollectorRegistry registry)
    {
        _runs = factory.CreateCounter("raftlog_compaction_runs_total", "Completed compaction passes.");
        _failures = factory.CreateCounter(
            "raftlog_compaction_failures_total",
            "Compaction passes that failed because of a full disk or a corrupt log."
        );
        _seconds = factory.CreateCounter(
            "raftlog_compaction_seconds_total",
            "Duration of completed compaction passes. A rate near 1 means that the log cleaner is always busy."
        );
        _read = factory.CreateCounter("raftlog_compaction_read_bytes_total", "Bytes that completed passes read.");
        _written = factory.CreateCounter(
            "raftlog_compaction_written_bytes_total",
            "Bytes that completed passes wrote."
        );
        _reclaimed = factory.CreateCounter(
            "raftlog_compaction_reclaimed_bytes_total",
            "Bytes of batches that completed passes removed."
        );
        _removed = factory.CreateCounter(
            "raftlog_compaction_removed_records_total",
            "Records and markers that completed passes removed."
        );
        _keyMap = factory.CreateGauge(
            "raftlog_compaction_key_map_bytes",
            "Size of the key map in the last compaction pass; at most log.cleaner.dedupe.buffer.size."
        );
        var pending = factory.CreateGauge(
            "raftlog_compaction_pending_partitions",
            "Replicas on this broker that have not yet compacted up to the offset set by their leader."
        );
        registry.BeforeScrape(() => pending.Set(_cleaner?.PendingCount ?? 0));
    }

    internal void Watch(Cleaner cleaner) => _cleaner = cleaner;

    internal void Completed(in CompactionReport report)
    {
        _seconds.Inc(report.Duration.TotalSeconds);
        _read.Inc(report.BytesRead);
        _written.Inc(report.BytesWritten);

        // Recompressing a batch may make it larger.
        _reclaimed.Inc(Math.Max(0, report.BytesRemoved));
        _removed.Inc(report.RecordsRemoved);
        _keyMap.Set(report.KeyMapBytes);
        _runs.Inc();
    }

    internal void Failed() => _failures.Inc();
}
