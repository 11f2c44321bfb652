using Prometheus;

namespace RaftLog.Server.Observability.KafkaNames;

/// <summary>Series for client traffic and connection counts.</summary>
internal sealed class TrafficSeries(MetricFactory factory, TopicMetrics topics, ConnectionMetrics connections)
{
    private const string Jmx = "kafka_server_brokertopicmetrics_";

    /// <summary>Kafka's all-topics series has no topic label. Prometheus treats an empty label as absent.</summary>
    private const string AllTopics = "";

    /// <summary>
    /// Kafka counts connections per network thread. RaftLog does not bind connections to threads, so it reports a
    /// single thread.
    /// </summary>
    private const string OnlyProcessor = "0";

    private readonly (Counter Counter, Func<TrafficSample, double> ValueOf)[] _counters =
    [
        (
            factory.CreateCounter(
                Jmx + "messagesin_total",
                "Records appended for producers; the series without a topic is the total.",
                "topic"
            ),
            static t => t.RecordsIn
        ),
        (
            factory.CreateCounter(
                Jmx + "bytesin_total",
                "Bytes appended for producers; the series without a topic is the total.",
                "topic"
            ),
            static t => t.BytesIn
        ),
        (
            factory.CreateCounter(
                Jmx + "bytesout_total",
                "Bytes sent to consumers; the series without a topic is the total.",
                "topic"
            ),
            static t => t.BytesOut
        ),
    ];

    private readonly Gauge _connections = factory.CreateGauge(
        "kafka_server_socket_server_metrics_connection_count",
        "Client connections that are open.",
        "listener",
        "networkProcessor"
    );

    internal void Publish()
    {
        var (byTopic, all) = topics.Sample();
        byTopic[AllTopics] = all;
        foreach (var (counter, valueOf) in _counters)
        {
            foreach (var gone in counter.GetAllLabelValues().Where(labels => !byTopic.ContainsKey(labels[0])).ToList())
                counter.RemoveLabelled(gone);
            foreach (var (topic, traffic) in byTopic)
                counter.WithLabels(topic).IncTo(valueOf(traffic));
        }

        foreach (var (listener, open) in connections.Sample())
            _connections.WithLabels(listener, OnlyProcessor).Set(open);
    }
}
