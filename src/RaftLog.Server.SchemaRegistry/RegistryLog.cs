using Microsoft.Extensions.Logging;

namespace RaftLog.Server.SchemaRegistry;

/// <summary>The schema registry's log messages; event ids 6600-6649.</summary>
internal static partial class RegistryLog
{
    internal const string Category = "RaftLog.Server.SchemaRegistry";

    [LoggerMessage(EventId = 6600, Level = LogLevel.Information, Message = "Schema registry listening at {Url}")]
    internal static partial void Listening(ILogger logger, string url);

    [LoggerMessage(
        EventId = 6601,
        Level = LogLevel.Error,
        Message = "Schema registry request {Method} {Target} failed. This is a bug in RaftLog"
    )]
    internal static partial void RequestFailed(ILogger logger, string method, string target, Exception exception);

    [LoggerMessage(
        EventId = 6602,
        Level = LogLevel.Warning,
        Message = "Schema ids of subject {Subject} cannot be read. Producers that use new ids will retry. {Reason}"
    )]
    internal static partial void IdsUnavailable(ILogger logger, string subject, string reason);
}
