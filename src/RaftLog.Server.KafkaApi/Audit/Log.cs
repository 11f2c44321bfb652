using System.Net;
using Microsoft.Extensions.Logging;
using RaftLog.Protocol;
using RaftLog.Server.Security;

namespace RaftLog.Server.KafkaApi.Audit;

/// <summary>Audit log messages; event ids 5150-5199.</summary>
internal static partial class Log
{
    [LoggerMessage(
        EventId = 5150,
        Message = "{Principal} at {Address} on listener {Listener}, client.id '{ClientId}': {Action} {Resource} ({Change}): {Outcome}"
    )]
    internal static partial void Audited(
        ILogger logger,
        LogLevel level,
        string principal,
        IPEndPoint address,
        string listener,
        string clientId,
        string action,
        string resource,
        string change,
        ErrorCode outcome
    );

    [LoggerMessage(
        5151,
        LogLevel.Warning,
        "Cannot write audit events to topic {Topic} (security.audit.topic): {Problem}. Retrying; the events are also in the broker log."
    )]
    internal static partial void AuditWaits(ILogger logger, string topic, string problem);

    [LoggerMessage(
        5152,
        LogLevel.Warning,
        "Audit queue full (up to {Waiting} events): an event was not written to topic {Topic} and is only in the broker log."
    )]
    internal static partial void AuditDropped(ILogger logger, string topic, int waiting);

    [LoggerMessage(5153, LogLevel.Error, "Audit logging failed for the changes that {Client} made with {Api}.")]
    internal static partial void NotAudited(ILogger logger, ApiKey api, ClientIdentity client, Exception exception);
}
