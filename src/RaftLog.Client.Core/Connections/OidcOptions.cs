using RaftLog.Client.Connections.Security;

namespace RaftLog.Client;

/// <summary>
/// Gets tokens for <see cref="SaslMechanism.OAuthBearer"/> from an OAuth 2.0 or OpenID Connect issuer, with the client
/// credentials grant (KIP-768). All connections of a client share one token, which is refreshed before it expires.
/// </summary>
public sealed record OidcOptions
{
    /// <summary>
    /// The issuer's token endpoint. It must use https, unless its host is loopback. Redirects are not followed.
    /// </summary>
    public Uri? TokenEndpoint { get; set; }

    /// <summary>The client's id at the issuer.</summary>
    public string? ClientId { get; set; }

    /// <summary>The client's secret.</summary>
    public string? ClientSecret { get; set; }

    /// <summary>The scopes to request, separated by spaces; null for the issuer's default.</summary>
    public string? Scope { get; set; }

    /// <summary>The <c>audience</c> parameter, for issuers that need it.</summary>
    public string? Audience { get; set; }

    /// <summary>Additional form parameters of the token request, such as <c>resource</c>.</summary>
    public IDictionary<string, string> Parameters { get; init; } = new Dictionary<string, string>();

    /// <summary>
    /// True to send the id and the secret as form parameters (<c>client_secret_post</c>) instead of with HTTP Basic
    /// authentication.
    /// </summary>
    public bool SendCredentialsInBody { get; set; }

    /// <summary>
    /// A PEM file with the CAs to trust for the token endpoint; null for this machine's CAs. <see cref="TlsOptions"/>
    /// apply to brokers only.
    /// </summary>
    public string? CaFile { get; set; }

    /// <summary>
    /// The endpoint URL for log and error messages. It omits the user info and the query, because either may hold a
    /// secret.
    /// </summary>
    internal string? EndpointName =>
        TokenEndpoint is { IsAbsoluteUri: true } url
            ? url.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped)
            : null;

    /// <summary>Describes the options without secrets.</summary>
    public override string ToString() => $"OIDC client {ClientId} at {EndpointName}";

    /// <summary>A copy that later changes to these options do not affect.</summary>
    internal OidcOptions Copy() => this with { Parameters = new Dictionary<string, string>(Parameters) };

    /// <summary>
    /// An instance method, so that native AOT can drop the HTTP stack from applications that never create these
    /// options.
    /// </summary>
    internal OidcTokenCache NewCache(RaftLogClientOptions client) => new(new OidcEndpoint(this, client), client);

    /// <exception cref="ArgumentException">An option is missing or invalid.</exception>
    internal void Check()
    {
        if (TokenEndpoint is not { IsAbsoluteUri: true, Scheme: "https" or "http" } url)
            throw new ArgumentException("Sasl.Oidc.TokenEndpoint must be set to an absolute https URL.");
        if (url is { Scheme: "http", IsLoopback: false })
            throw new ArgumentException(
                $"Sasl.Oidc.TokenEndpoint is {EndpointName}, which would send the client secret unencrypted: use https."
            );
        if (url.UserInfo.Length > 0)
            throw new ArgumentException(
                "Sasl.Oidc.TokenEndpoint contains credentials: set Sasl.Oidc.ClientId and Sasl.Oidc.ClientSecret instead."
            );
        if (string.IsNullOrEmpty(ClientId))
            throw new ArgumentException("Sasl.Oidc.ClientId must be set.");
        if (string.IsNullOrEmpty(ClientSecret))
            throw new ArgumentException("Sasl.Oidc.ClientSecret must be set.");
        foreach (var name in Parameters.Keys)
        {
            if (name is "grant_type" or "client_id" or "client_secret" or "scope" or "audience")
                throw new ArgumentException(
                    $"Sasl.Oidc.Parameters contains '{name}', which the client derives from the other options of Sasl.Oidc: remove it."
                );
        }
    }
}
