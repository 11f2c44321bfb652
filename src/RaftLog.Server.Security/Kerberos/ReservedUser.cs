using Microsoft.Extensions.Logging;

namespace RaftLog.Server.Security.Kerberos;

/// <summary>The administrator's name, which no ticket may map to, because it bypasses all ACLs. Thread-safe.</summary>
/// <param name="name">The name.</param>
/// <param name="isEnforced">False in observe mode, which only logs the first such ticket.</param>
/// <param name="logger">Gets that warning.</param>
internal sealed partial class ReservedUser(string name, bool isEnforced, ILogger logger)
{
    private bool _hasWarned;

    /// <summary>Returns the reason to reject a client, or null.</summary>
    internal string? Check(string user, string principal)
    {
        if (user != name)
            return null;
        var reason =
            $"{principal} maps to the name of security.administrator, which bypasses all ACLs; rename the administrator, or add the name to security.superUsers";
        if (isEnforced)
            return reason;
        if (!Interlocked.Exchange(ref _hasWarned, true))
            WouldReject(logger, reason);
        return null;
    }

    [LoggerMessage(
        5106,
        LogLevel.Warning,
        "Kerberos client would be rejected with security.authorizer: acl, because {Reason}"
    )]
    private static partial void WouldReject(ILogger logger, string reason);
}
