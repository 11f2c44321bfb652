using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace RaftLog.Server.Security.Kerberos;

/// <summary>The administrator's name, which no ticket may map to, because it bypasses all ACLs. Thread-safe.</summary>
/// <param name="name">The name.</param>
/// <param name="isEnforced">False in observe mode, which logs each such principal once.</param>
/// <param name="onObserved">Counts each client that only observe mode accepts.</param>
/// <param name="logger">Gets the warning.</param>
internal sealed partial class ReservedUser(string name, bool isEnforced, Action onObserved, ILogger logger)
{
    private readonly ConcurrentDictionary<string, bool> _warned = new();

    /// <summary>Returns the reason to reject a client, or null.</summary>
    internal string? Check(string user, string principal)
    {
        if (user != name)
            return null;
        var reason =
            $"{principal} maps to the name of security.administrator, which bypasses all ACLs; rename the administrator, or add the name to security.superUsers";
        if (isEnforced)
            return reason;
        onObserved();
        if (_warned.TryAdd(principal, true))
            WouldReject(logger, reason);
        return null;
    }

    [LoggerMessage(
        5106,
        LogLevel.Warning,
        "Missing ACL: a Kerberos client would be rejected with security.authorizer: acl, because {Reason}"
    )]
    private static partial void WouldReject(ILogger logger, string reason);
}
