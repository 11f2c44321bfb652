using Microsoft.Extensions.Logging;

namespace RaftLog.Aspire.Hosting;

/// <summary>Log messages of the Aspire resource itself, as opposed to those of its brokers.</summary>
internal static partial class BrokersLog
{
    [LoggerMessage(1, LogLevel.Error, "{Resource} cannot start")]
    internal static partial void CannotStart(ILogger logger, Exception reason, string resource);
}
