namespace RaftLog.Server.Configuration;

/// <summary>A listener's SASL settings. Used only if <see cref="ListenerOptions.Security"/> enables SASL.</summary>
public sealed class ListenerSaslOptions
{
    /// <summary>The enabled mechanisms. At least one is required.</summary>
    public List<ListenerSaslMechanism> Mechanisms { get; set; } =
    [ListenerSaslMechanism.ScramSha256, ListenerSaslMechanism.ScramSha512];

    /// <summary>
    /// The lifetime of a SASL session, at least one second. If null, the session lasts as long as the connection.
    /// </summary>
    public TimeSpan? SessionLifetime { get; set; }

    /// <summary>
    /// Token validation settings. Used only if <see cref="Mechanisms"/> contains
    /// <see cref="ListenerSaslMechanism.OAuthBearer"/>.
    /// </summary>
    public ListenerOAuthOptions OAuth { get; set; } = new();

    /// <summary>
    /// Kerberos settings. Used only if <see cref="Mechanisms"/> contains <see cref="ListenerSaslMechanism.Gssapi"/>.
    /// </summary>
    public ListenerKerberosOptions Kerberos { get; set; } = new();
}

/// <summary>A SASL authentication mechanism.</summary>
public enum ListenerSaslMechanism
{
    /// <summary>PLAIN: the client sends the password itself.</summary>
    Plain,

    /// <summary>SCRAM-SHA-256</summary>
    ScramSha256,

    /// <summary>SCRAM-SHA-512</summary>
    ScramSha512,

    /// <summary>OAUTHBEARER: a signed token from a trusted issuer.</summary>
    OAuthBearer,

    /// <summary>GSSAPI: a Kerberos ticket.</summary>
    Gssapi,

    /// <summary>AWS_MSK_IAM: a request signed with AWS credentials. Only for a mirror's source.</summary>
    AwsMskIam,
}
