namespace RaftLog.Server.AdminApi;

/// <summary>The credential presented by a request to the admin endpoint.</summary>
internal enum Credential
{
    /// <summary>No credential.</summary>
    None,

    /// <summary>An invalid password.</summary>
    Invalid,

    /// <summary>A rejected bearer token.</summary>
    InvalidToken,

    /// <summary>A password, presented before the broker has loaded its users.</summary>
    NotReady,

    /// <summary>The token in <c>admin.tokenFile</c>, which has no principal.</summary>
    Token,

    /// <summary>A user's password.</summary>
    Password,

    /// <summary>A user's OIDC bearer token.</summary>
    OidcToken,

    /// <summary>A certificate trusted by <c>admin.tls.ca</c>.</summary>
    Certificate,
}
