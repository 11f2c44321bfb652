using System.Text;

namespace RaftLog.Server.Security.Authentication;

/// <summary>
/// OAUTHBEARER (RFC 7628): a single message carrying a token. For an invalid token the broker sends an error, the
/// client acknowledges it with one byte, and authentication then fails:
/// <code>
/// client   n,,^Aauth=Bearer TOKEN^Aname=extension^A^A
/// broker   {"status":"invalid_token"}
/// client   ^A
/// </code>
/// </summary>
internal sealed class OAuthBearerExchange(OAuthTokenValidator validator) : ISaslExchange
{
    private const char Separator = '\u0001';
    private const string Scheme = "auth=Bearer ";
    private const string InvalidToken = """{"status":"invalid_token"}""";

    /// <summary>
    /// The size limit for a token, which is larger than any real token. The limit is needed because re-authentication
    /// is not subject to the request size limit for unauthenticated clients.
    /// </summary>
    private const int TokenBytesMax = 64 * 1024;

    private string? _problem;

    public async ValueTask<SaslStep> NextAsync(ReadOnlyMemory<byte> token)
    {
        if (_problem is not null)
            return SaslStep.Fail(_problem, InvalidToken);
        if (token.Length > TokenBytesMax)
            return SaslStep.Fail("the message is too long");
        var parts = Encoding.UTF8.GetString(token.Span).Split(Separator);
        var bearer = parts
            .Skip(1)
            .FirstOrDefault(static part => part.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase));
        if (bearer is null || !parts[0].StartsWith("n,", StringComparison.Ordinal))
            return SaslStep.Fail("malformed OAUTHBEARER message");

        var result = await validator.AuthenticateAsync(bearer[Scheme.Length..]);
        if (result.User is { } user && (parts[0] == "n,," || parts[0] == $"n,a={Escaped(user)},"))
            return new SaslStep([], user) { Lifetime = result.Lifetime, Groups = result.Groups };
        if (result.IsPostponed)
            return new SaslStep([], Failure: new SaslFailure(result.Problem) { IsTemporary = true });
        _problem = result.User is null ? result.Problem : "the authorization id differs from the user name";
        return new SaslStep(Encoding.UTF8.GetBytes(InvalidToken), Failure: new SaslFailure(_problem));
    }

    /// <summary>Escapes a name for the GS2 header (RFC 5801 §4).</summary>
    private static string Escaped(string name) =>
        name.Replace("=", "=3D", StringComparison.Ordinal).Replace(",", "=2C", StringComparison.Ordinal);
}
