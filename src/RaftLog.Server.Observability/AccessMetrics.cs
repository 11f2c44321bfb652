using Prometheus;

namespace RaftLog.Server.Observability;

/// <summary>Counts unauthorized operations while the authorizer is in observe mode.</summary>
public sealed class AccessMetrics
{
    private readonly Counter _missing;

    internal AccessMetrics(MetricFactory factory) =>
        _missing = factory.CreateCounter(
            "raftlog_kafka_missing_permissions_total",
            "Authorization denials that security.authorizer: observe logged but did not enforce. The log names the clients and resources.",
            "operation",
            "resource"
        );

    /// <summary>Counts an operation that was allowed, but that ACL enforcement would have denied.</summary>
    /// <param name="operation">Kafka's name for the operation.</param>
    /// <param name="resource">Kafka's name for the kind of resource.</param>
    public void Missing(string operation, string resource) => _missing.WithLabels(operation, resource).Inc();
}
