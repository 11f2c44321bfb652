using Microsoft.Extensions.Logging;

namespace RaftLog.Server.Security.Authentication;

/// <summary>The authentication services shared by a broker's connections.</summary>
internal sealed class AuthenticationServices(UserDirectory users, TimeProvider time, ILogger logger)
{
    internal UserDirectory Users => users;

    internal TimeProvider Time => time;

    internal ILogger Logger => logger;

    /// <summary>The audit log; null if disabled.</summary>
    internal IAuthenticationAudit? Audit { get; init; }

    internal AuthenticationBackoff Failures { get; } = new(time);

    internal PasswordChecks Checks { get; } = new(Math.Max(1, Environment.ProcessorCount / 2));
}
