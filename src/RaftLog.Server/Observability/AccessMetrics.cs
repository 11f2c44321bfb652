using Prometheus;

namespace RaftLog.Server.Observability;

/// <summary>What clients do without a permission, while it is only observed.</summary>
public sealed class AccessMetrics
{
    private readonly Counter _missing;

    internal AccessMetrics(MetricFactory factory) => _missing = factory.CreateCounter("raftlog_kafka_missing_permissions_total",
        "Authorization denials that security.authorizer: observe logged but did not enforce. The log names the clients and resources.", "operation", "resource");

    /// <summary>An operation was allowed that would have been refused.</summary>
    /// <param name="operation">Kafka's name for the operation.</param>
    /// <param name="resource">Kafka's name for the kind of resource.</param>
    public void Missing(string operation, string resource) => _missing.WithLabels(operation, resource).Inc();
}
