using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using RaftLog.Coordination.Metadata;

namespace RaftLog.Server.Security.Authentication;

/// <summary>
/// SCRAM (RFC 5802), without channel binding:
/// <code>
/// client   n,,n=user,r=NONCE
/// broker   r=NONCE+MORE,s=salt,i=iterations
/// client   c=biws,r=NONCE+MORE,p=proof
/// broker   v=signature
/// </code>
/// An unknown user and a wrong password fail identically, at the proof step.
/// </summary>
/// <param name="users">The user credentials.</param>
/// <param name="mechanism">Selects the hash function.</param>
/// <param name="ownNonce">A fixed server nonce for tests; null for a random nonce.</param>
internal sealed class ScramExchange(UserDirectory users, ScramMechanism mechanism, string? ownNonce = null)
    : ISaslExchange
{
    private const int NonceBytes = 24;

    /// <summary>
    /// The size limit for a token, which fits the longest user name plus a nonce. The limit is small because several
    /// copies of the token are held until authentication ends.
    /// </summary>
    private const int TokenBytesMax = 4096;

    private static readonly UTF8Encoding Strict = new(
        encoderShouldEmitUTF8Identifier: false,
        throwOnInvalidBytes: true
    );

    private (ScramFirstMessage First, ScramCredential Credential)? _challenge;
    private string _nonce = "";
    private string _serverFirst = "";

    public ValueTask<SaslStep> NextAsync(ReadOnlyMemory<byte> token) => ValueTask.FromResult(Next(token.Span));

    private SaslStep Next(ReadOnlySpan<byte> token)
    {
        if (token.Length > TokenBytesMax)
            return Malformed;
        string message;
        try
        {
            message = Strict.GetString(token);
        }
        catch (DecoderFallbackException)
        {
            return Malformed;
        }

        return _challenge is var (first, credential) ? Verify(first, credential, message) : Challenge(message);
    }

    private static SaslStep Malformed => SaslStep.Fail("malformed SCRAM message");

    private SaslStep Challenge(string message)
    {
        if (ScramFirstMessage.Read(message) is not { } first)
            return Malformed;
        if (first.AuthorizationId.Length > 0 && first.AuthorizationId != first.User)
            return SaslStep.Fail("the authorization id differs from the user name");
        var (credential, _) = users.Find(first.User, mechanism);
        _challenge = (first, credential);
        _nonce = first.Nonce + (ownNonce ?? Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(NonceBytes)));
        _serverFirst = $"r={_nonce},s={Convert.ToBase64String(credential.Salt.AsSpan())},i={credential.Iterations}";
        return new SaslStep(Encoding.UTF8.GetBytes(_serverFirst));
    }

    private SaslStep Verify(ScramFirstMessage first, ScramCredential challenged, string message)
    {
        var proofAt = message.LastIndexOf(",p=", StringComparison.Ordinal);
        if (proofAt < 0)
            return Malformed;
        var unproved = message[..proofAt];
        var parts = unproved.Split(',');
        if (parts.Length < 2 || !IsSameBinding(first, parts[0]) || !IsSameNonce(first, parts[1]))
            return Malformed;

        // Look up the credential again: the proof must fail if the user was deleted or the password changed since the
        // challenge.
        var (credential, isReal) = users.FindForProof(first.User, mechanism, challenged);
        var proof = new byte[credential.StoredKey.Length];
        var encoded = message.AsSpan(proofAt + 3);
        if (
            !Base64.IsValid(encoded, out var length)
            || length != proof.Length
            || !Convert.TryFromBase64Chars(encoded, proof, out _)
        )
            return Malformed;

        // Recover ClientKey from the proof, and compare its hash with StoredKey.
        var exchange = Encoding.UTF8.GetBytes($"{first.Bare},{_serverFirst},{unproved}");
        var signature = ScramKeys.Hmac(mechanism, credential.StoredKey.AsSpan(), exchange);
        for (var i = 0; i < proof.Length; i++)
            proof[i] ^= signature[i];
        var isValid =
            CryptographicOperations.FixedTimeEquals(ScramKeys.Hash(mechanism, proof), credential.StoredKey.AsSpan())
            & isReal;
        CryptographicOperations.ZeroMemory(proof);
        var own = Convert.ToBase64String(ScramKeys.Hmac(mechanism, credential.ServerKey.AsSpan(), exchange));
        return isValid
            ? new SaslStep(Encoding.UTF8.GetBytes($"v={own}"), first.User)
            : SaslStep.Fail("wrong user or password", user: isReal ? first.User : null);
    }

    /// <summary>
    /// Always accepts <c>c=biws</c>, which some clients send regardless of their GS2 header. This is safe because
    /// channel binding is not used.
    /// </summary>
    private static bool IsSameBinding(ScramFirstMessage first, string part) =>
        part == "c=biws" || part == "c=" + Convert.ToBase64String(Encoding.UTF8.GetBytes(first.Header));

    /// <summary>
    /// Also accepts the client nonce repeated before the combined nonce, as sent by librdkafka before 2.6.1. No other
    /// variation is allowed, because the nonce prevents replay.
    /// </summary>
    private bool IsSameNonce(ScramFirstMessage first, string part) =>
        part == "r=" + _nonce || part == "r=" + first.Nonce + _nonce;
}
