using Microsoft.Extensions.Logging;

namespace RaftLog.Client.Producing;

/// <summary>Log messages of producers. Event ids 50-99.</summary>
internal static partial class ProducerLog
{
    internal static ILogger Of(ClientCore client) =>
        client.Options.LoggerFactory.CreateLogger("RaftLog.Client.Producer");

    [LoggerMessage(
        50,
        LogLevel.Error,
        "{Records} enqueued records were not delivered before the producer was disposed. First failure: {Reason}"
    )]
    internal static partial void Undelivered(ILogger logger, long records, string reason);

    [LoggerMessage(
        51,
        LogLevel.Warning,
        "Delivery of an enqueued record failed. Unless its caller flushes or awaits the Delivery, the record is lost. {Reason}"
    )]
    internal static partial void DeliveryFailed(ILogger logger, string reason);
}
