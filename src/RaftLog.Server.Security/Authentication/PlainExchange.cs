using System.Text;

namespace RaftLog.Server.Security.Authentication;

/// <summary>
/// PLAIN (RFC 4616): one token with the authorization id, user name and password, separated by NUL bytes. The password
/// is checked against one of the user's SCRAM credentials.
/// </summary>
/// <param name="users">The user credentials.</param>
/// <param name="queueCheckAsync">Schedules the password check.</param>
internal sealed class PlainExchange(UserDirectory users, Func<Func<SaslStep>, Task<SaslStep>> queueCheckAsync)
    : ISaslExchange
{
    private const byte Nul = 0;

    private static readonly UTF8Encoding Strict = new(
        encoderShouldEmitUTF8Identifier: false,
        throwOnInvalidBytes: true
    );

    public async ValueTask<SaslStep> NextAsync(ReadOnlyMemory<byte> token)
    {
        if (token.Span.Count(Nul) != 2)
            return SaslStep.Fail("malformed PLAIN message", "Invalid SASL/PLAIN response: expected 3 tokens");
        var (userAt, passwordAt) = (token.Span.IndexOf(Nul) + 1, token.Span.LastIndexOf(Nul) + 1);
        if (
            Text(token.Span[..(userAt - 1)]) is not { } authorizationId
            || Text(token.Span[userAt..(passwordAt - 1)]) is not { } user
        )
            return SaslStep.Fail(
                "the user name is not valid UTF-8",
                "Invalid SASL/PLAIN response: the name is not UTF-8"
            );
        if (user.Length == 0)
            return SaslStep.Fail("the user name is empty", "Authentication failed: username not specified");
        if (passwordAt == token.Length)
            return SaslStep.Fail("the password is empty", "Authentication failed: password not specified");
        if (authorizationId.Length > 0 && authorizationId != user)
            return SaslStep.Fail(
                "the authorization id differs from the user name",
                "Authentication failed: Client requested an authorization id that is different from username"
            );

        return await queueCheckAsync(() => Check(user, token.Span[passwordAt..]));
    }

    private SaslStep Check(string user, ReadOnlySpan<byte> password)
    {
        var (mechanism, known, isReal) = users.FindForPassword(user);
        return users.Passwords.Matches(mechanism, known, password) & isReal
            ? new SaslStep([], user)
            : SaslStep.Fail(
                "wrong user or password",
                "Authentication failed: Invalid username or password",
                isReal ? user : null
            );
    }

    private static string? Text(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return Strict.GetString(bytes);
        }
        catch (DecoderFallbackException)
        {
            return null;
        }
    }
}
