using Prometheus;

namespace RaftLog.Server.Observability;

/// <summary>The expiry of the certificates that this broker presents.</summary>
public sealed class CertificateMetrics
{
    private readonly Gauge _expiry;

    internal CertificateMetrics(MetricFactory factory) =>
        _expiry = factory.CreateGauge(
            "raftlog_certificate_expiry_timestamp_seconds",
            "Earliest expiry in this broker's certificate chain, as Unix time. Renew the certificate 30 days earlier.",
            "section"
        );

    /// <summary>The certificate expiry time for each configuration section.</summary>
    internal IEnumerable<(string Section, DateTimeOffset At)> Expiries =>
        _expiry
            .GetAllLabelValues()
            .Select(labels => (labels[0], DateTimeOffset.FromUnixTimeSeconds((long)_expiry.WithLabels(labels).Value)));

    /// <summary>Sets the certificate expiry time for a configuration section.</summary>
    public void Expire(string section, DateTimeOffset at) => _expiry.WithLabels(section).Set(at.ToUnixTimeSeconds());
}
