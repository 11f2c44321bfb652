using Prometheus;

namespace RaftLog.Server.Observability;

/// <summary>Audit log metrics.</summary>
public sealed class AuditMetrics
{
    private readonly Counter _dropped;

    internal AuditMetrics(MetricFactory factory) =>
        _dropped = factory.CreateCounter(
            "raftlog_audit_events_dropped_total",
            "Audit events that were logged but not written to security.audit.topic, because that topic was unavailable for too long."
        );

    /// <summary>Counts an event that could not be written to the audit topic.</summary>
    public void Drop() => _dropped.Inc();
}
