using System.Net;
using Microsoft.Extensions.Logging;
using RaftLog.Server.Security;

namespace RaftLog.Server.AdminApi;

/// <summary>The admin API's log messages. Event ids start at 5300.</summary>
internal static partial class AdminApiLog
{
    [LoggerMessage(
        5300,
        LogLevel.Error,
        "Admin API request {Method} {Path} failed. This is a bug in RaftLog: please report it"
    )]
    internal static partial void RequestFailed(ILogger logger, string method, string path, Exception exception);

    [LoggerMessage(
        5301,
        LogLevel.Warning,
        "The wall clock shows {Now}, which differs by more than {DeviationMax} from the clocks of brokers {Brokers}. Time-based retention is paused on this broker: synchronize the clocks with NTP"
    )]
    internal static partial void ClockDisputed(
        ILogger logger,
        DateTimeOffset now,
        TimeSpan deviationMax,
        string brokers
    );

    [LoggerMessage(5302, LogLevel.Information, "The wall clock agrees with the clocks of most brokers again")]
    internal static partial void ClockConfirmed(ILogger logger);

    [LoggerMessage(4064, LogLevel.Warning, "Rejected a connection from {Address} to the admin endpoint. {Problem}")]
    internal static partial void AdminHandshakeFailed(ILogger logger, EndPoint? address, ProtocolViolation problem);
}
