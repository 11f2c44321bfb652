using System.Text;

namespace RaftLog.Client.Connections.Security;

/// <summary>OAUTHBEARER (RFC 7628), with Kafka's extensions (KIP-342).</summary>
internal sealed class BearerConversation(
    Func<CancellationToken, ValueTask<string>> provider,
    IDictionary<string, string> extensions
) : ISaslConversation
{
    private const char Separator = '\u0001';

    public string Mechanism => "OAUTHBEARER";

    /// <summary>The token that was sent, or null if none has been sent yet.</summary>
    internal string? Token { get; private set; }

    /// <summary>True if a text can be sent as a token.</summary>
    internal static bool IsToken(string? text) =>
        !string.IsNullOrEmpty(text) && !text.Any(static c => c is <= ' ' or > '~');

    public async ValueTask<byte[]> BeginAsync(CancellationToken ct)
    {
        var token = await provider(ct).ConfigureAwait(false);
        if (!IsToken(token))
            throw new SaslException("Sasl.TokenProvider returned no token.");
        Token = token;
        var text = new StringBuilder("n,,").Append(Separator).Append("auth=Bearer ").Append(token).Append(Separator);
        foreach (var (name, value) in extensions)
            text.Append(name).Append('=').Append(value).Append(Separator);
        return Encoding.UTF8.GetBytes(text.Append(Separator).ToString());
    }

    /// <summary>
    /// A broker rejects a token with an error challenge, and fails the exchange after the client acknowledges it
    /// (§3.2.3).
    /// </summary>
    public byte[]? EvaluateChallenge(ReadOnlySpan<byte> token) => token.IsEmpty ? null : [(byte)Separator];
}
