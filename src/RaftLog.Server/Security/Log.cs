using System.Net;
using Microsoft.Extensions.Logging;
using RaftLog.Protocol;
using RaftLog.Server.Connections;

namespace RaftLog.Server.Security;

/// <summary>Log messages about authentication and auditing; event ids 5100-5199.</summary>
internal static partial class Log
{
    [LoggerMessage(5100, LogLevel.Information, "Read {Count} keys for tokens from {Source}.")]
    internal static partial void KeysRead(ILogger logger, int count, string source);

    [LoggerMessage(5101, LogLevel.Error, "The keys for tokens cannot be read from {Source}: {Problem}. Until they can, nobody logs in with a token.")]
    internal static partial void KeysMissing(ILogger logger, string source, string problem);

    [LoggerMessage(5102, LogLevel.Warning, "The keys for tokens cannot be renewed from {Source}: {Problem}. Those that are known stay in force.")]
    internal static partial void KeysNotRenewed(ILogger logger, string source, string problem);

    [LoggerMessage(5103, LogLevel.Warning, "{Problem}. The token that was there before stays in force.")]
    internal static partial void TokenNotRenewed(ILogger logger, string problem);

    [LoggerMessage(5151, LogLevel.Warning, "Events wait for topic {Topic} (security.audit.topic): {Problem}. They are in the log.")]
    internal static partial void AuditWaits(ILogger logger, string topic, string problem);

    [LoggerMessage(5152, LogLevel.Warning, "An event is in the log only: {Waiting} others wait for topic {Topic} already.")]
    internal static partial void AuditDropped(ILogger logger, string topic, int waiting);

    [LoggerMessage(5153, LogLevel.Error, "What {Client} changed by {Api} could not be noted.")]
    internal static partial void NotAudited(ILogger logger, ApiKey api, ClientIdentity client, Exception exception);

    [LoggerMessage(EventId = 5150, Message = "{Principal} at {Address} on listener {Listener}, client.id '{ClientId}': {Action} {Resource} ({Change}): {Outcome}")]
    internal static partial void Audited(
        ILogger logger, LogLevel level, string principal, IPEndPoint address, string listener, string clientId, string action, string resource, string change, ErrorCode outcome);
}
