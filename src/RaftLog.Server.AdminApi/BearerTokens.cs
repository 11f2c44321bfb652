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

    /// <summary>Accepts a token that one validator accepts, and that no other reads as another identity.</summary>
    internal async Task<TokenVerdict> AuthenticateAsync(string token)
    {
        List<TokenVerdict> verdicts = [];
        foreach (var validator in _validators)
            verdicts.Add(await validator.AuthenticateAsync(token));

        // Under another name, or with other groups, a user would escape its deny ACLs.
        if (verdicts.Find(static each => each.User is not null) is { User: { } user } accepted)
        {
            var objections = _validators.Select(each => each.FindObjection(token, user, accepted.Groups));
            return objections.OfType<string>().FirstOrDefault() is { } reason
                ? new(null, TimeSpan.Zero, reason)
                : accepted;
        }

        return new(null, TimeSpan.Zero, string.Join(", or ", verdicts.Select(static each => each.Problem).Distinct()))
        {
            IsPostponed = verdicts.Exists(static each => each.IsPostponed),
        };
    }

    public void Dispose() => _owned?.Dispose();
}
