namespace RaftLog.Server.Configuration;

/// <summary>
/// Token validation settings for a listener that offers <see cref="ListenerSaslMechanism.OAuthBearer"/>, or for the
/// admin endpoint.
/// </summary>
public sealed class ListenerOAuthOptions
{
    /// <summary>The expected <c>iss</c> claim. Required.</summary>
    public string? Issuer { get; set; }

    /// <summary>The expected <c>aud</c> claim. Either this or <see cref="Audiences"/> is required.</summary>
    public string? Audience { get; set; }

    /// <summary>Additional accepted audiences. A token must match at least one configured audience.</summary>
    public List<string> Audiences { get; set; } = [];

    /// <summary>The claim that holds the audience. Amazon Cognito's access tokens have only <c>client_id</c>.</summary>
    public string AudienceClaim { get; set; } = "aud";

    /// <summary>
    /// A file with the issuer's public keys, as a JWK set. Without this and <see cref="JwksUrl"/>, OpenID Connect
    /// discovery finds the keys.
    /// </summary>
    public string? JwksFile { get; set; }

    /// <summary>The issuer's JWKS URL. It must use <c>https</c>, or <c>http</c> on a loopback address.</summary>
    public string? JwksUrl { get; set; }

    /// <summary>A file with a bearer token for the discovery and JWKS requests. It is read for each request.</summary>
    public string? JwksTokenFile { get; set; }

    /// <summary>The claim that holds the user's name.</summary>
    public string NameClaim { get; set; } = "sub";

    /// <summary>The claim that lists the user's groups, for <c>Group:</c> ACLs; null for no groups.</summary>
    public string? GroupsClaim { get; set; }

    /// <summary>The allowed clock skew between the issuer and the broker.</summary>
    public TimeSpan ClockSkew { get; set; } = TimeSpan.FromSeconds(30);
}
