using Microsoft.Extensions.Logging;

namespace RaftLog.Server.Security.Authentication;

/// <summary>Log messages about authentication; event ids 5012, 5013 and 5100-5149.</summary>
internal static partial class AuthenticationLog
{
    [LoggerMessage(
        5012,
        LogLevel.Debug,
        "Authenticated {Client} as {Principal} on listener {Listener} with {Mechanism}."
    )]
    internal static partial void LoggedIn(
        ILogger logger,
        ClientIdentity client,
        string principal,
        string listener,
        string mechanism
    );

    [LoggerMessage(
        5013,
        LogLevel.Warning,
        "Authentication failed for {Client}{User} on listener {Listener}: {Reason}."
    )]
    internal static partial void LoginFailed(
        ILogger logger,
        ClientIdentity client,
        string user,
        string listener,
        string reason
    );

    [LoggerMessage(5100, LogLevel.Information, "Loaded {Count} OAuth signing keys (JWKS) from {Source}.")]
    internal static partial void KeysRead(ILogger logger, int count, string source);

    [LoggerMessage(
        5101,
        LogLevel.Error,
        "Cannot load OAuth signing keys (JWKS) from {Source}: {Problem}. OAUTHBEARER authentication fails until they are loaded."
    )]
    internal static partial void KeysMissing(ILogger logger, string source, string problem);

    [LoggerMessage(
        5102,
        LogLevel.Warning,
        "Cannot refresh OAuth signing keys (JWKS) from {Source}: {Problem}. The previous keys remain in use."
    )]
    internal static partial void KeysNotRenewed(ILogger logger, string source, string problem);

    [LoggerMessage(
        5103,
        LogLevel.Warning,
        "Cannot reload the admin token: {Problem}. The previous token remains in use."
    )]
    internal static partial void TokenNotRenewed(ILogger logger, string problem);

    [LoggerMessage(
        5104,
        LogLevel.Warning,
        "No groups in the token of {User}, nor in any earlier token, so no Group ACL applies, not even a deny ACL. Compare oauth.groupsClaim ({Claim}) with the token's claims: {Claims}."
    )]
    internal static partial void GroupsMissing(ILogger logger, string user, string claim, string claims);

    [LoggerMessage(
        5105,
        LogLevel.Warning,
        "Claim {Claim} in the token of {User} counts as the single group '{Group}'. If it lists several groups, make the issuer send a JSON array; until then their ACLs do not apply, not even deny ACLs."
    )]
    internal static partial void GroupsNotSplit(ILogger logger, string claim, string user, string group);
}
