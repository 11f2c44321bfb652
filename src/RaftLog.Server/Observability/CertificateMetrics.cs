using Prometheus;

namespace RaftLog.Server.Observability;

/// <summary>The certificates that this broker shows.</summary>
public sealed class CertificateMetrics
{
    private readonly Gauge _expiry;

    internal CertificateMetrics(MetricFactory factory) =>
        _expiry = factory.CreateGauge("raftlog_certificate_expiry_timestamp_seconds",
            "When the first certificate between this broker's own and its authority's expires, as Unix time. From then on nobody believes this broker: renew it 30 days before.",
            "section");

    /// <summary>When those of each section expire.</summary>
    internal IEnumerable<(string Section, DateTimeOffset At)> Ends =>
        _expiry.GetAllLabelValues().Select(labels => (labels[0], DateTimeOffset.FromUnixTimeSeconds((long)_expiry.WithLabels(labels).Value)));

    /// <summary>Says when the certificates of a section of the configuration expire.</summary>
    public void Expire(string section, DateTimeOffset at) => _expiry.WithLabels(section).Set(at.ToUnixTimeSeconds());
}
