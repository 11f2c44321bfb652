namespace RaftLog.Server.Security;

/// <summary>What a request to the admin endpoint has shown.</summary>
internal enum Credential
{
    /// <summary>Nothing.</summary>
    None,

    /// <summary>A token or a password that is not right.</summary>
    Wrong,

    /// <summary>A password, before the broker knows its users.</summary>
    TooEarly,

    /// <summary>The token of <c>admin.tokenFile</c>, which has no name.</summary>
    Token,

    /// <summary>A user's password.</summary>
    Password,

    /// <summary>A certificate that <c>admin.tls.ca</c> vouches for.</summary>
    Certificate,
}
