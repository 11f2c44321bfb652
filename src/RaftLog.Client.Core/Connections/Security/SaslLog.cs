using Microsoft.Extensions.Logging;

namespace RaftLog.Client.Connections.Security;

/// <summary>Log messages about OIDC tokens and Kerberos tickets. Event ids 300-309.</summary>
internal static partial class SaslLog
{
    [LoggerMessage(
        300,
        LogLevel.Warning,
        "OIDC token refresh failed; using the current token until it expires. {Reason}"
    )]
    internal static partial void RefreshFailed(ILogger logger, string reason);

    [LoggerMessage(
        301,
        LogLevel.Warning,
        "Kerberos prefers any ticket of this account to the keytab in KRB5_CLIENT_KTNAME, so the client may authenticate as another user. Set KRB5CCNAME=MEMORY:raftlog"
    )]
    internal static partial void TicketCacheShared(ILogger logger);
}
