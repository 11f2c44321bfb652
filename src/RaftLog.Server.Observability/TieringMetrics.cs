using Prometheus;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Tiering;
using RaftLog.Storage.Objects;

namespace RaftLog.Server.Observability;

/// <summary>The series of tiered storage, read at each scrape. A broker without an object store has none.</summary>
internal sealed class TieringMetrics(MetricFactory factory, CollectorRegistry registry)
{
    internal void Watch(RemoteStorage storage, Func<IEnumerable<Partition>> partitions)
    {
        WatchRequests(storage.Client);
        factory
            .CreateGauge("raftlog_tiering_upload_interval_seconds", "The value of tiering.uploadInterval.")
            .Set(storage.Options.UploadInterval.TotalSeconds);
        var lag = factory.CreateGauge(
            "raftlog_tiering_upload_lag_seconds",
            "Age of the oldest change that is not in the backup, over the partitions that this broker leads."
        );
        var failing = factory.CreateGauge(
            "raftlog_tiering_failing_partitions",
            "Partitions on this broker whose uploads or evictions fail, or whose objects are missing. Normally 0."
        );
        var bytes = new ExpiringGaugeSeries(
            factory.CreateGauge(
                "raftlog_tiering_remote_bytes",
                "Size in the object store of the partitions that this broker leads.",
                "topic"
            )
        );
        var scrape = new Lock();
        registry.BeforeScrape(() =>
        {
            var led = partitions()
                .Where(static each => each.Status.IsLeader)
                .Select(static each => (each.Name.Topic, each.Tiering.Status))
                .ToList();
            lag.Set(led.Max(static each => each.Status.UploadLag)?.TotalSeconds ?? 0);
            failing.Set(partitions().Count(static each => each.Tiering.Status.Problem is not null));
            lock (scrape)
            {
                bytes.Begin();
                foreach (var topic in led.GroupBy(static each => each.Topic))
                    bytes.Set(topic.Sum(static each => each.Status.RemoteBytes), topic.Key);
                bytes.End();
            }
        });
    }

    private void WatchRequests(ObjectStoreClient client)
    {
        var requests = factory.CreateCounter(
            "raftlog_tiering_requests_total",
            "Requests to the object store, by operation: put, get, list or delete.",
            "operation"
        );
        var failures = factory.CreateCounter(
            "raftlog_tiering_request_failures_total",
            "Requests to the object store that failed or timed out.",
            "operation"
        );
        var bytes = factory.CreateCounter(
            "raftlog_tiering_transferred_bytes_total",
            "Bytes written to and read from the object store.",
            "operation"
        );
        var corrupt = factory.CreateCounter(
            "raftlog_tiering_checksum_failures_total",
            "Reads from the object store that returned corrupt bytes."
        );
        registry.BeforeScrape(() =>
        {
            corrupt.IncTo(client.ChecksumFailures);
            foreach (var operation in Enum.GetValues<ObjectOperation>())
            {
                var (label, counts) = (operation.ToString().ToLowerInvariant(), client.CountsOf(operation));
                requests.WithLabels(label).IncTo(counts.Requests);
                failures.WithLabels(label).IncTo(counts.Failures);
                bytes.WithLabels(label).IncTo(counts.Bytes);
            }
        });
    }
}
