using Prometheus;

namespace RaftLog.Server.Observability;

/// <summary>Usage and limits of the broker's resource pools, read at each scrape.</summary>
internal sealed class ResourceMetrics(MetricFactory factory, CollectorRegistry registry)
{
    private readonly Gauge _descriptors = factory.CreateGauge(
        "raftlog_file_descriptors",
        "File descriptors in use, by pool: segments, clients, admin or peers.",
        "pool"
    );
    private readonly Gauge _descriptorsMax = factory.CreateGauge(
        "raftlog_file_descriptors_max",
        "File descriptors that a pool may use.",
        "pool"
    );
    private readonly Counter _evictions = factory.CreateCounter(
        "raftlog_file_descriptor_evictions_total",
        "Segment files or connections closed because their pool was full. Segment files are reopened on demand.",
        "pool"
    );

    private readonly Gauge _memory = factory.CreateGauge(
        "raftlog_memory_pool_bytes",
        "Memory in use, by pool. records holds the batches that requests, responses and tail_cache refer to; sockets is separate.",
        "pool"
    );
    private readonly Gauge _memoryMax = factory.CreateGauge(
        "raftlog_memory_pool_max_bytes",
        "The size at which a pool applies backpressure or evicts.",
        "pool"
    );

    internal void SetMemoryBudget(long? bytes)
    {
        if (bytes is { } budget)
            factory
                .CreateGauge("raftlog_memory_budget_bytes", "The budget for resident memory; absent without one.")
                .Set(budget);
    }

    internal void WatchMemory(string pool, Func<long> used, long? limit = null)
    {
        if (limit is { } max)
            _memoryMax.WithLabels(pool).Set(max);
        Watch(_memory.WithLabels(pool), used);
    }

    internal void WatchDescriptors(string pool, int limit, Func<int> used, Func<long> evictions)
    {
        _descriptorsMax.WithLabels(pool).Set(limit);
        registry.BeforeScrape(() =>
        {
            _descriptors.WithLabels(pool).Set(used());
            _evictions.WithLabels(pool).IncTo(evictions());
        });
    }

    internal void WatchOutOfFiles(Func<long> partitions) =>
        Watch(
            factory.CreateGauge(
                "raftlog_partitions_out_of_files",
                "Replicas whose writes are stalled by EMFILE, ENFILE or ENOMEM. Normally 0."
            ),
            partitions
        );

    internal void WatchDiskReserve(Func<long> bytes) =>
        Watch(
            factory.CreateGauge(
                "raftlog_disk_reserve_bytes",
                "Space that is preallocated for freeing a full disk. It shrinks only while the disk is full."
            ),
            bytes
        );

    internal void WatchWal(Func<long> bytes) =>
        Watch(
            factory.CreateGauge(
                "raftlog_wal_used_bytes",
                "Bytes in the write-ahead log that await a checkpoint. While it is full, each partition fsyncs its own file."
            ),
            bytes
        );

    private void Watch(IGauge gauge, Func<long> read) => registry.BeforeScrape(() => gauge.Set(read()));
}
