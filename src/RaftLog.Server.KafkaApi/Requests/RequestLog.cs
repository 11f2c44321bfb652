using Microsoft.Extensions.Logging;
using RaftLog.Protocol;
using RaftLog.Server.Security;

namespace RaftLog.Server.KafkaApi.Requests;

/// <summary>Log messages about request handling; event id 5008.</summary>
internal static partial class RequestLog
{
    [LoggerMessage(
        5008,
        LogLevel.Error,
        "Request failed with an unexpected error: {Api} version {Version} from {Client}."
    )]
    internal static partial void RequestFailed(
        ILogger logger,
        ApiKey api,
        short version,
        ClientIdentity client,
        Exception exception
    );
}
