using Microsoft.Extensions.Logging;
using RaftLog.Protocol;

namespace RaftLog.Server.Security.Authorization;

/// <summary>Log messages about authorization; event ids 5200-5299.</summary>
internal static partial class Log
{
    [LoggerMessage(
        5200,
        LogLevel.Warning,
        "Missing ACL: {Principal} has no permission for {Operation} on {Resource}{Name}. With security.authorizer: acl, the request would be denied. Client: {Client}."
    )]
    internal static partial void WouldRefuse(
        ILogger logger,
        string principal,
        AclOperation operation,
        AclResource resource,
        string name,
        ClientIdentity client
    );
}
