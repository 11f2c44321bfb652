namespace RaftLog.Client;

/// <summary>A SASL authentication mechanism.</summary>
public enum SaslMechanism
{
    /// <summary>SCRAM-SHA-512. The password is never sent, and the client also authenticates the broker.</summary>
    ScramSha512,

    /// <summary>SCRAM-SHA-256.</summary>
    ScramSha256,

    /// <summary>
    /// PLAIN, which sends the password to the broker. Requires TLS or
    /// <see cref="SaslOptions.AllowUnencryptedSecrets"/>.
    /// </summary>
    Plain,

    /// <summary>
    /// OAUTHBEARER, which sends a token to the broker. Requires TLS or
    /// <see cref="SaslOptions.AllowUnencryptedSecrets"/>.
    /// </summary>
    OAuthBearer,

    /// <summary>
    /// GSSAPI, with the process's Kerberos credentials: those of its Windows account, its ticket cache, or the keytab
    /// that <c>KRB5_CLIENT_KTNAME</c> names.
    /// </summary>
    Gssapi,
}
