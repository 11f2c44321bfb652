using System.Globalization;
using Prometheus;

namespace RaftLog.Server.Observability;

/// <summary>The schema registry's requests and contents.</summary>
internal sealed class SchemaRegistryMetrics(MetricFactory factory)
{
    /// <summary>A broker that has never loaded the registry exports no series for its contents.</summary>
    private static readonly GaugeConfiguration OnceSet = new() { SuppressInitialValue = true };

    private readonly Counter _requests = factory.CreateCounter(
        "raftlog_schema_registry_requests_total",
        "Requests on this broker's schema registry port, by route and HTTP status.",
        "route",
        "status"
    );
    private readonly Histogram _durations = factory.CreateHistogram(
        "raftlog_schema_registry_request_duration_seconds",
        "Time to handle a schema registry request, including authentication, forwarding and retries.",
        new HistogramConfiguration { Buckets = BrokerMetrics.DurationBuckets, LabelNames = ["route"] }
    );
    private readonly Counter _staleLookups = factory.CreateCounter(
        "raftlog_schema_registry_stale_lookups_total",
        "Lookups by id that were served from an expired cache entry, because the registry's leader was unavailable."
    );
    private readonly Gauge _schemas = factory.CreateGauge(
        "raftlog_schema_registry_schemas",
        "Stored schemas, including soft-deleted schemas. Absent or 0 unless this broker leads the registry and has loaded it for a request.",
        OnceSet
    );
    private readonly Gauge _subjects = factory.CreateGauge(
        "raftlog_schema_registry_subjects",
        "Subjects on the registry's leader, including soft-deleted subjects.",
        OnceSet
    );
    private readonly Gauge _bytes = factory.CreateGauge(
        "raftlog_schema_registry_memory_bytes",
        "The estimated memory of the stored schemas on the registry's leader.",
        OnceSet
    );
    private readonly Gauge _bytesMax = factory.CreateGauge(
        "raftlog_schema_registry_memory_max_bytes",
        "The value of schemaRegistry.memoryMax on the registry's leader. Above it, new schemas are rejected.",
        OnceSet
    );

    /// <summary>Counts a request. The route must be a template, so that clients cannot create series.</summary>
    internal void CountRequest(string route, int status, TimeSpan duration)
    {
        _requests.WithLabels(route, status.ToString(CultureInfo.InvariantCulture)).Inc();
        _durations.WithLabels(route).Observe(duration.TotalSeconds);
    }

    internal void CountStaleLookup() => _staleLookups.Inc();

    internal void SetContents(int schemas, int subjects, long bytes, long bytesMax)
    {
        _schemas.Set(schemas);
        _subjects.Set(subjects);
        _bytes.Set(bytes);
        _bytesMax.Set(bytesMax);
    }
}
