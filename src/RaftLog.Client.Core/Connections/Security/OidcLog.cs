using Microsoft.Extensions.Logging;

namespace RaftLog.Client.Connections.Security;

/// <summary>Log messages about OIDC tokens. Event ids 300-309.</summary>
internal static partial class OidcLog
{
    [LoggerMessage(
        300,
        LogLevel.Warning,
        "OIDC token refresh failed; using the current token until it expires. {Reason}"
    )]
    internal static partial void RefreshFailed(ILogger logger, string reason);
}
