namespace RaftLog.Server.Configuration;

/// <summary>Which tokens a listener accepts when it offers <see cref="ListenerSaslMechanism.OAuthBearer"/>.</summary>
public sealed class ListenerOAuthOptions
{
    /// <summary>Who has issued them: their claim <c>iss</c>. Required.</summary>
    public string? Issuer { get; set; }

    /// <summary>Whom they are for: their claim <c>aud</c>. Either this or <see cref="Audiences"/> is required.</summary>
    public string? Audience { get; set; }

    /// <summary>Further audiences. A token must name one of all.</summary>
    public List<string> Audiences { get; set; } = [];

    /// <summary>A file with the issuer's public keys, as a JWK set. Without this and <see cref="KeysUrl"/>, OpenID Connect discovery finds the keys.</summary>
    public string? KeysFile { get; set; }

    /// <summary>Where the issuer publishes its keys: an <c>https</c> address, or an <c>http</c> one on this machine's loopback.</summary>
    public string? KeysUrl { get; set; }

    /// <summary>The claim that holds the user's name.</summary>
    public string NameClaim { get; set; } = "sub";

    /// <summary>By how much the issuer's clock may differ.</summary>
    public TimeSpan ClockSkew { get; set; } = TimeSpan.FromSeconds(30);
}
