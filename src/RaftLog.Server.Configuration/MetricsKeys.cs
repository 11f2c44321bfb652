using static RaftLog.Server.Configuration.Keys<RaftLog.Server.Configuration.MetricsOptions>;

namespace RaftLog.Server.Configuration;

/// <summary>The keys of <c>metrics</c>.</summary>
internal static class MetricsKeys
{
    internal static SectionKey<BrokerOptions, MetricsOptions> Section() =>
        new(
            "metrics",
            o => o.Metrics,
            "What `/metrics` shows.",
            Flag(
                "perPartition",
                o => o.PerPartition,
                (o, v) => o.PerPartition = v,
                "Series for each partition. Switch it off if a broker hosts tens of thousands of partitions."
            ),
            Flag(
                "kafkaNames",
                o => o.KafkaNames,
                (o, v) => o.KafkaNames = v,
                "Also the series of kafka_exporter and of the JMX exporter, for dashboards and alerts that were made for Kafka."
            )
        );
}
