using Microsoft.Extensions.Logging;
using RaftLog.Server.Configuration;
using RaftLog.Server.Security.Authentication;

namespace RaftLog.Server.AdminApi;

/// <summary>
/// Validates the OIDC bearer tokens of the admin endpoint: by <c>admin.oauth</c> if that section is set, and otherwise
/// by the settings of the listeners that offer OAUTHBEARER. Thread-safe.
/// </summary>
internal sealed class BearerTokens : IDisposable
{
    /// <summary>The challenge for a rejected token (RFC 6750 §3). A browser shows no password prompt for it.</summary>
    internal const string Challenge = "Bearer realm=\"RaftLog\", error=\"invalid_token\"";

    private readonly List<OAuthTokenValidator> _validators;
    private readonly OAuthTokenValidator? _owned;

    private BearerTokens(List<OAuthTokenValidator> validators, OAuthTokenValidator? owned) =>
        (_validators, _owned) = (validators, owned);

    /// <summary>Returns null if no issuer is configured.</summary>
    /// <exception cref="BrokerStartException">The JWKS file of <c>admin.oauth</c> is unusable.</exception>
    internal static BearerTokens? Open(
        AdminOptions admin,
        IEnumerable<SaslListenerSettings?> listeners,
        TimeProvider time,
        ILogger logger
    )
    {
        if (admin.OAuth.Issuer is not null)
        {
            var validator = OAuthTokenValidator.Open(admin.OAuth, AdminChecks.OAuth, time, logger);
            return new BearerTokens([validator], validator);
        }

        var shared = listeners.Select(static listener => listener?.Tokens).OfType<OAuthTokenValidator>().ToList();
        return shared.Count == 0 ? null : new BearerTokens(shared, owned: null);
    }

    /// <summary>Returns the token's user, or else the reasons for rejecting the token.</summary>
    internal async Task<(string? User, string Problem)> AuthenticateAsync(string token)
    {
        List<string> problems = [];
        foreach (var validator in _validators)
        {
            var (user, _, problem) = await validator.AuthenticateAsync(token);
            if (user is not null)
                return (user, "");
            problems.Add(problem);
        }

        return (null, string.Join(", or ", problems.Distinct()));
    }

    public void Dispose() => _owned?.Dispose();
}
