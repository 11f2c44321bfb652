using Microsoft.Extensions.Logging;

namespace RaftLog.Broker.Hosting;

/// <summary>Log messages of the broker host. Uses event ids 1-9 of its category.</summary>
internal static partial class BrokerLog
{
    [LoggerMessage(
        1,
        LogLevel.Information,
        "The broker serves clients at {BootstrapServers}. Metrics and health are at {AdminAddress}"
    )]
    internal static partial void Ready(ILogger logger, string bootstrapServers, Uri adminAddress);

    [LoggerMessage(2, LogLevel.Warning, "{Warning}")]
    internal static partial void ConfigurationWarning(ILogger logger, string warning);
}
