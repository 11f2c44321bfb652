using System.Collections.Immutable;

namespace RaftLog.Server.Security.Authentication;

/// <summary>The server side of one SASL exchange. Processes tokens, independently of the connection.</summary>
internal interface ISaslExchange
{
    /// <summary>Processes the client's next token. Not called after the final step.</summary>
    /// <param name="token">
    /// The token, valid until the returned task completes. Malformed input must produce a failed step, not an
    /// exception.
    /// </param>
    ValueTask<SaslStep> NextAsync(ReadOnlyMemory<byte> token);
}

/// <summary>The result of one SASL token: a challenge, success or failure.</summary>
/// <param name="Token">
/// The token for the client. If a failure has a token, the client must acknowledge it with one more token.
/// </param>
/// <param name="User">The authenticated user, on success.</param>
/// <param name="Failure">The reason, on failure.</param>
internal readonly record struct SaslStep(byte[] Token, string? User = null, SaslFailure? Failure = null)
{
    /// <summary>The credential's remaining lifetime; null if only the listener's limit applies.</summary>
    internal TimeSpan? Lifetime { get; init; }

    /// <summary>The user's groups as sorted principals, on success.</summary>
    internal ImmutableArray<string> Groups { get; init; } = [];

    /// <summary>True if the mechanism ends with the client's token, so that a raw token gets no response.</summary>
    internal bool HasNoToken { get; init; }

    internal static SaslStep Fail(string reason, string? text = null, string? user = null) =>
        new([], Failure: new SaslFailure(reason, text, user));
}

/// <summary>The reason that authentication failed.</summary>
/// <param name="Reason">The log text, which must contain no client-supplied data.</param>
/// <param name="Text">The message for the client; null for Kafka's generic invalid-credentials message.</param>
/// <param name="User">
/// The attempted user. Null if that user does not exist, because people sometimes enter a password as the user name,
/// and it must not be logged.
/// </param>
internal sealed record SaslFailure(string Reason, string? Text = null, string? User = null)
{
    /// <summary>True if the broker cannot check the credential yet, so the client should try again.</summary>
    internal bool IsTemporary { get; init; }
}
