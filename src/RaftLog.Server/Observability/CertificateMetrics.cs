using Prometheus;

namespace RaftLog.Server.Observability;

/// <summary>The certificates that this broker shows.</summary>
public sealed class CertificateMetrics
{
    private readonly Gauge _expiry;

    internal CertificateMetrics(MetricFactory factory) =>
        _expiry = factory.CreateGauge("raftlog_certificate_expiry_timestamp_seconds",
            "Earliest expiry in this broker's certificate chain, as Unix time. Renew the certificate 30 days earlier.",
            "section");

    /// <summary>When those of each section expire.</summary>
    internal IEnumerable<(string Section, DateTimeOffset At)> Ends =>
        _expiry.GetAllLabelValues().Select(labels => (labels[0], DateTimeOffset.FromUnixTimeSeconds((long)_expiry.WithLabels(labels).Value)));

    /// <summary>Says when the certificates of a section of the configuration expire.</summary>
    public void Expire(string section, DateTimeOffset at) => _expiry.WithLabels(section).Set(at.ToUnixTimeSeconds());
}
