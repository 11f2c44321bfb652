using Prometheus;

namespace RaftLog.Server.Observability;

/// <summary>Appends and flushes.</summary>
public sealed class StorageMetrics
{
    private readonly Histogram _append;
    private readonly Histogram _fsync;
    private readonly Counter _fsyncs;
    private readonly Counter _directBytes;
    private readonly Counter _delayedFlushes;

    internal StorageMetrics(MetricFactory factory)
    {
        var buckets = new HistogramConfiguration { Buckets = BrokerMetrics.DurationBuckets };
        _append = factory.CreateHistogram(
            "raftlog_storage_append_duration_seconds",
            "Time of one write of log entries to the operating system.",
            buckets
        );
        _fsync = factory.CreateHistogram(
            "raftlog_storage_fsync_duration_seconds",
            "Duration of one fsync of a segment, vote journal or snapshot. With quorum-fsync, every acknowledged write waits for one.",
            buckets
        );
        _fsyncs = factory.CreateCounter("raftlog_storage_fsyncs_total", "Completed fsyncs.");
        _delayedFlushes = factory.CreateCounter(
            "raftlog_storage_sliced_fsyncs_total",
            "Large flushes that waited for other large flushes (storage.fairSyncs). While this rises, the disk limits the busy partitions.",
            new CounterConfiguration { SuppressInitialValue = true }
        );
        _directBytes = factory.CreateCounter(
            "raftlog_storage_direct_written_bytes_total",
            "Bytes written with O_DIRECT. Stays 0 if storage.directIo is off or the file system rejects direct I/O."
        );
    }

    /// <summary>The count and total duration of fsyncs.</summary>
    internal (long Count, double Seconds) Syncs => (_fsync.Count, _fsync.Sum);

    /// <summary>Entries were handed to the operating system.</summary>
    public void Appended(double seconds) => _append.Observe(seconds);

    /// <summary>A write bypassed the page cache.</summary>
    public void WroteDirectly(long bytes) => _directBytes.Inc(bytes);

    /// <summary>A large flush has waited for room in the flush window.</summary>
    public void FlushDelayed() => _delayedFlushes.Inc();

    /// <summary>A file was synced.</summary>
    public void Fsync(double seconds)
    {
        _fsync.Observe(seconds);
        _fsyncs.Inc();
    }
}
