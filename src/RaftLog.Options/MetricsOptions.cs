namespace RaftLog.Server.Configuration;

/// <summary>The <c>metrics</c> section.</summary>
public sealed class MetricsOptions
{
    /// <summary>
    /// Whether to expose per-partition series. Disable this on brokers with tens of thousands of partitions.
    /// </summary>
    public bool PerPartition { get; set; } = true;

    /// <summary>
    /// Whether to also expose the series of kafka_exporter and the JMX exporter, for existing Kafka dashboards and
    /// alerts.
    /// </summary>
    public bool KafkaNames { get; set; }
}
