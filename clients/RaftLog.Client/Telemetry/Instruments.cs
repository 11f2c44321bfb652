using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace RaftLog.Client.Telemetry;

/// <summary>The client's OpenTelemetry instruments, shared by all clients in the process.</summary>
internal static class Instruments
{
    internal static readonly Meter Meter = new(RaftLogTelemetry.MeterName);

    /// <summary>The histogram buckets that the OpenTelemetry conventions recommend, in seconds.</summary>
    private static readonly InstrumentAdvice<double> Seconds = new()
    {
        HistogramBucketBoundaries = [0.005, 0.01, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5, 0.75, 1, 2.5, 5, 7.5, 10],
    };

    internal static ActivitySource Spans { get; } = new(RaftLogTelemetry.ActivitySourceName);

    internal static Counter<long> Sent { get; } =
        Meter.CreateCounter<long>(
            "messaging.client.sent.messages",
            "{message}",
            "Records that were written, rejected or timed out."
        );

    internal static Histogram<double> SendDuration { get; } =
        Meter.CreateHistogram(
            "messaging.client.operation.duration",
            "s",
            "Time from appending a batch's first record until the batch completes.",
            tags: null,
            Seconds
        );

    internal static Counter<long> Consumed { get; } =
        Meter.CreateCounter<long>(
            "messaging.client.consumed.messages",
            "{message}",
            "Records delivered to the application by group consumers."
        );

    internal static Histogram<double> ProcessDuration { get; } =
        Meter.CreateHistogram(
            "messaging.process.duration",
            "s",
            "Time that the application spent processing a record or batch.",
            tags: null,
            Seconds
        );

    internal static Counter<long> DeadLetters { get; } =
        Meter.CreateCounter<long>(
            "raftlog.client.handler.dead_letters",
            "{message}",
            "Records that a hosted handler has written to its dead-letter topic."
        );

    /// <summary>Returns the tags common to all spans and metrics.</summary>
    internal static TagList Tags(string operation, string type, string? topic) =>
        new(
            new("messaging.system", "kafka"),
            new("messaging.operation.name", operation),
            new("messaging.operation.type", type),
            new("messaging.destination.name", topic)
        );

    /// <summary>The value of <c>error.type</c>: Kafka's name of the error, or the type of another exception.</summary>
    internal static string NameOf(Exception failure) =>
        failure is RaftLogException kafka ? kafka.ErrorCode.ProtocolName() : failure.GetType().FullName ?? "_OTHER";

    internal static void Fail(this Activity? span, Exception failure)
    {
        if (span is null)
            return;
        span.SetTag("error.type", NameOf(failure));
        span.SetStatus(ActivityStatusCode.Error, failure.Message);
    }
}
