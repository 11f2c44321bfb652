using System.Collections.Immutable;
using System.Security.Claims;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using RaftLog.Server.Configuration;
using RaftLog.Server.Observability;

namespace RaftLog.Server.Security.Authentication;

/// <summary>Validates a listener's OAuth tokens. Thread-safe.</summary>
internal sealed class OAuthTokenValidator : IDisposable
{
    private const string AlgorithmProblem = "its token is signed with an unsupported algorithm";

    /// <summary>
    /// Asymmetric algorithms only: with a symmetric key, any party that can verify a token could also forge one.
    /// </summary>
    internal static readonly string[] Algorithms =
    [
        SecurityAlgorithms.RsaSha256,
        SecurityAlgorithms.RsaSha384,
        SecurityAlgorithms.RsaSha512,
        SecurityAlgorithms.RsaSsaPssSha256,
        SecurityAlgorithms.RsaSsaPssSha384,
        SecurityAlgorithms.RsaSsaPssSha512,
        SecurityAlgorithms.EcdsaSha256,
        SecurityAlgorithms.EcdsaSha384,
        SecurityAlgorithms.EcdsaSha512,
    ];

    private static readonly TimeSpan ShortestLifetime = TimeSpan.FromSeconds(1);

    private readonly JsonWebTokenHandler _handler = new() { MapInboundClaims = false };
    private readonly ListenerOAuthOptions _options;
    private readonly IssuerKeys _keys;
    private readonly GroupsClaim? _groupsClaim;

    private OAuthTokenValidator(ListenerOAuthOptions options, IssuerKeys keys, ILogger logger)
    {
        (_options, _keys) = (options, keys);
        _groupsClaim = options.GroupsClaim is { } name ? new(name, logger) : null;
    }

    internal bool HasKeys => _keys.Current.Count > 0;

    /// <summary>
    /// Loads the issuer's keys and refreshes them until disposal. Keys from a URL load in the background; no token is
    /// accepted until they arrive.
    /// </summary>
    /// <param name="options">The validated options.</param>
    /// <param name="section">The options' configuration section.</param>
    /// <param name="time">The clock for key refreshes.</param>
    /// <param name="logger">Logs key changes and read failures.</param>
    /// <exception cref="BrokerStartException">The file with the keys cannot be used.</exception>
    internal static OAuthTokenValidator Open(
        ListenerOAuthOptions options,
        string section,
        TimeProvider time,
        ILogger logger
    )
    {
        if (options.JwksUrl is { } url)
            return Of(options, new KeyUrl(new Uri(url), options.JwksTokenFile), null, time, logger);
        // Issuer is not null: the options were validated at startup.
        if (options.JwksFile is not { } file)
            return Of(options, new DiscoveredKeys(options.Issuer!, options.JwksTokenFile), null, time, logger);
        try
        {
            return Of(options, new KeyFile(file), SecretFile.Read($"{section}.jwksFile", file), time, logger);
        }
        catch (ArgumentException e)
        {
            throw new BrokerStartException($"{section}.jwksFile: {file} cannot be used: {e.Message}", e);
        }
    }

    /// <summary>Like <see cref="Open"/>, but with any key source.</summary>
    /// <exception cref="ArgumentException">There are no keys in <paramref name="first"/>.</exception>
    internal static OAuthTokenValidator Of(
        ListenerOAuthOptions options,
        IKeySource source,
        string? first,
        TimeProvider time,
        ILogger logger
    )
    {
        var keys = new IssuerKeys(source, time, logger);
        if (first is not null)
            keys.Load(first);
        keys.StartRefreshing();
        return new OAuthTokenValidator(options, keys, logger);
    }

    public void Dispose() => _keys.Dispose();

    internal async Task<TokenVerdict> AuthenticateAsync(string token)
    {
        var known = _keys.Current;
        var result = await ValidateAsync(token, known);
        var areKeysFresh = false;
        if (result.Exception is SecurityTokenInvalidSignatureException || known.Count == 0)
        {
            areKeysFresh = await _keys.RefreshAsync();
            if (!ReferenceEquals(known, _keys.Current))
                result = await ValidateAsync(token, known = _keys.Current);
        }

        if (known.Count == 0)
            return Postpone("the issuer's signing keys (JWKS) are not loaded yet");
        if (!areKeysFresh && MayHaveNewKey(result, token))
            return Postpone("its token names a signing key that this broker has not loaded yet");
        if (!result.IsValid)
            return Reject(HasUnknownAlgorithm(token) ? AlgorithmProblem : ProblemOf(result.Exception, token));
        var read = (JsonWebToken)result.SecurityToken;

        // Reject any token with a "crit" header, because the broker supports no JWS extensions (RFC 7515 §4.1.11).
        if (read.TryGetHeaderValue<object>("crit", out _))
            return Reject("its token has a critical header, which is not supported");
        if (!CanDecodeClaims(read))
            return Reject("its token has a claim that is not valid Unicode");
        if (!read.Claims.Any(IsOwnAudience))
            return Reject(AudienceProblem(read));
        if (NameOf(read) is not { } name)
            return Reject($"its token has no name in the claim {_options.NameClaim}");
        var (groups, problem) = _groupsClaim?.Read(read, name) ?? ([], null);
        var left = read.ValidTo - DateTime.UtcNow;
        return problem is not null
            ? Reject(problem)
            : new(name, left > ShortestLifetime ? left : ShortestLifetime, "") { Groups = groups };
    }

    /// <summary>
    /// Compares the user and the groups that these settings read from a token with those that another validator has
    /// accepted. That one has verified the token, so this one's keys and clock skew do not matter.
    /// </summary>
    /// <returns>The reason to reject the token, or null.</returns>
    internal string? FindObjection(string token, string user, ImmutableArray<string> acceptedGroups)
    {
        if (ReadUnverified(token) is not { } read || read.Issuer != _options.Issuer || !read.Claims.Any(IsOwnAudience))
            return null;
        var (groups, problem) = _groupsClaim?.Read(read, user) ?? ([], null);
        var agrees = NameOf(read) is { } name ? name == user && groups.SequenceEqual(acceptedGroups) : groups.IsEmpty;
        return problem ?? (agrees ? null : "the listeners give it different names or groups; set admin.oauth");
    }

    private static TokenVerdict Reject(string problem) => new(null, TimeSpan.Zero, problem);

    private static TokenVerdict Postpone(string problem) => Reject(problem) with { IsPostponed = true };

    /// <summary>Returns null for a malformed token.</summary>
    private static JsonWebToken? ReadUnverified(string token)
    {
        try
        {
            return new(token);
        }
        catch (Exception e) when (e is ArgumentException or FormatException)
        {
            return null;
        }
    }

    /// <summary>The JWT library decodes the strings in an array only when the claims are first listed.</summary>
    private static bool CanDecodeClaims(JsonWebToken token)
    {
        try
        {
            _ = token.Claims;
            return true;
        }
        catch (InvalidOperationException)
        {
            return false;
        }
    }

    private string? NameOf(JsonWebToken token) =>
        token.Claims.Where(claim => claim.Type == _options.NameClaim).ToList()
            is [{ ValueType: ClaimValueTypes.String, Value: { Length: > 0 } name }]
            ? name
            : null;

    /// <summary>True if the token claims to be the issuer's, and names a key that a rotation may have added.</summary>
    private bool MayHaveNewKey(TokenValidationResult result, string token) =>
        result.Exception is SecurityTokenSignatureKeyNotFoundException
        && !HasUnknownAlgorithm(token)
        && ReadUnverified(token)?.Issuer == _options.Issuer;

    /// <summary>Ignores a trailing slash, as the JWT library does for <c>aud</c>.</summary>
    private bool IsOwnAudience(Claim claim) =>
        claim.Type == _options.AudienceClaim
        && _options
            .Audiences.Append(_options.Audience)
            .Any(own =>
                own is { Length: > 0 } && (claim.Value == own || claim.Value == own + "/" || claim.Value + "/" == own)
            );

    private string AudienceProblem(JsonWebToken token)
    {
        var audiences = string.Join(
            ", ",
            token.Claims.Where(claim => claim.Type == _options.AudienceClaim).Select(static claim => claim.Value)
        );
        return audiences.Length == 0
            ? $"its token has no audience in the claim {_options.AudienceClaim}; oauth.audienceClaim selects another claim"
            : $"its token is for another audience: '{LoggedId.Of(audiences)}' differs from oauth.audience (its issuer is '{LoggedId.Of(token.Issuer)}')";
    }

    private static bool HasUnknownAlgorithm(string token) =>
        ReadUnverified(token) is { } read && !Algorithms.Contains(read.Alg);

    private Task<TokenValidationResult> ValidateAsync(string token, IReadOnlyList<SecurityKey> keys) =>
        _handler.ValidateTokenAsync(
            token,
            new TokenValidationParameters
            {
                ValidIssuer = _options.Issuer,
#pragma warning disable CA5404 // AuthenticateAsync checks the audience, whose claim is configurable.
                ValidateAudience = false,
#pragma warning restore CA5404
                IssuerSigningKeys = keys,
                ValidAlgorithms = Algorithms,
                ClockSkew = _options.ClockSkew,
            }
        );

    /// <summary>The issuer is validated after the signature, so the quoted claim is authentic.</summary>
    private static string ProblemOf(Exception? exception, string token) =>
        exception switch
        {
            SecurityTokenExpiredException => "its token has expired",
            SecurityTokenNotYetValidException => "its token is not valid yet",
            SecurityTokenInvalidIssuerException =>
                $"its token is from another issuer: '{LoggedId.Of(ReadUnverified(token)?.Issuer ?? "")}' differs from oauth.issuer",
            SecurityTokenInvalidAlgorithmException => AlgorithmProblem,
            SecurityTokenInvalidSignatureException => "its token is not signed by a key of the issuer",
            _ => "its token is not valid",
        };
}

/// <summary>The result of validating a token.</summary>
/// <param name="User">The token's user; null unless the token is accepted.</param>
/// <param name="Lifetime">The remaining lifetime of an accepted token.</param>
/// <param name="Problem">The reason that the token is not accepted.</param>
internal readonly record struct TokenVerdict(string? User, TimeSpan Lifetime, string Problem)
{
    /// <summary>The user's groups, as sorted principals.</summary>
    internal ImmutableArray<string> Groups { get; init; } = [];

    /// <summary>
    /// True if the broker lacks the key to judge the token. The client must not be told that its token is invalid,
    /// which Java's client treats as fatal.
    /// </summary>
    internal bool IsPostponed { get; init; }
}
