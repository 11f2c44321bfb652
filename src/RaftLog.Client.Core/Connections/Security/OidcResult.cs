namespace RaftLog.Client.Connections.Security;

/// <summary>
/// The outcome of one token request: a token, or a problem. Not a record, so that it never prints the token.
/// </summary>
internal sealed class OidcResult
{
    internal string? Token { get; init; }

    /// <summary>The token's lifetime, counted from <see cref="RequestedAt"/>.</summary>
    internal TimeSpan Lifetime { get; init; }

    /// <summary>The timestamp at which the request began.</summary>
    internal long RequestedAt { get; init; }

    internal Problem? Problem { get; init; }
}
