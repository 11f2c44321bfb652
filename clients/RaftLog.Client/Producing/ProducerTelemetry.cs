using System.Diagnostics;
using RaftLog.Client.Telemetry;

namespace RaftLog.Client.Producing;

/// <summary>The spans and metrics of producers.</summary>
internal static class ProducerTelemetry
{
    internal static bool IsTraced => Instruments.Spans.HasListeners();

    /// <summary>Starts a span that ends with the broker's response.</summary>
    internal static Activity? BeginSend(string topic, string clientId) => Begin("send", topic, clientId);

    /// <summary>
    /// Starts a span for an enqueued record. It only provides the trace context, because the result may never be
    /// awaited.
    /// </summary>
    internal static Activity? BeginCreate(string topic, string clientId) => Begin("create", topic, clientId);

    /// <summary>Adds the trace headers of a span, or of the current span if it is null.</summary>
    internal static RecordOptions WithTraceContext(in RecordOptions options, Activity? span) =>
        options with
        {
            Headers = TraceContext.AddTo(options.Headers, span),
        };

    internal static void SetResultTags(this Activity? span, in RecordMetadata written) =>
        span
            ?.SetTag("messaging.destination.partition.id", $"{written.Partition}")
            .SetTag("messaging.kafka.offset", written.Offset);

    /// <summary>Records the metrics for a batch's final result.</summary>
    /// <param name="partition">The target partition.</param>
    /// <param name="records">The number of records.</param>
    /// <param name="duration">The time since the first record was added.</param>
    /// <param name="error">The error; None if the batch was written.</param>
    internal static void RecordBatchResult(TopicPartition partition, int records, TimeSpan duration, ErrorCode error)
    {
        if (!Instruments.Sent.Enabled && !Instruments.SendDuration.Enabled)
            return;
        var tags = Instruments.Tags("send", "send", partition.Topic);
        tags.Add("messaging.destination.partition.id", $"{partition.Partition}");
        if (error != ErrorCode.None)
            tags.Add("error.type", error.ProtocolName());
        Instruments.Sent.Add(records, tags);
        Instruments.SendDuration.Record(duration.TotalSeconds, tags);
    }

    private static Activity? Begin(string operation, string topic, string clientId)
    {
        var tags = Instruments.Tags(operation, operation, topic);
        tags.Add("messaging.client.id", clientId);
        return Instruments.Spans.StartActivity(
            $"{operation} {topic}",
            ActivityKind.Producer,
            parentContext: default,
            tags
        );
    }
}
