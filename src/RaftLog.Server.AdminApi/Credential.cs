namespace RaftLog.Server.AdminApi;

/// <summary>The credential presented by a request to the admin endpoint.</summary>
internal enum Credential
{
    None,

    Invalid,

    InvalidToken,

    /// <summary>A password or a token, presented before the broker has loaded its users or the signing key.</summary>
    NotReady,

    /// <summary>The token in <c>admin.tokenFile</c>, which has no principal.</summary>
    Token,

    Password,

    OidcToken,

    /// <summary>A certificate trusted by <c>admin.tls.ca</c>.</summary>
    Certificate,
}
