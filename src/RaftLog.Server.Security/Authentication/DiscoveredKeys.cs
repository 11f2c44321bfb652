using System.Text.Json;

namespace RaftLog.Server.Security.Authentication;

/// <summary>
/// Finds an issuer's keys through OpenID Connect Discovery 1.0. Every read repeats the discovery, because the JWKS URL
/// may change.
/// </summary>
/// <param name="issuer">A <see cref="KeyUrl.IsSafe">safe</see> address.</param>
/// <param name="tokenFile">See <see cref="KeyUrl"/>.</param>
internal sealed class DiscoveredKeys(string issuer, string? tokenFile = null) : IKeySource
{
    private readonly KeyUrl _configuration = new(
        new Uri(issuer.TrimEnd('/') + "/.well-known/openid-configuration"),
        tokenFile
    );

    public string Name => _configuration.Name;

    public TimeSpan RefreshInterval => _configuration.RefreshInterval;

    public TimeSpan RefreshIntervalMin => _configuration.RefreshIntervalMin;

    public async Task<string> ReadAsync(CancellationToken cancellationToken)
    {
        using var document = JsonDocument.Parse(await _configuration.ReadAsync(cancellationToken));
        if (TextOf(document, "issuer") != issuer)
            throw new InvalidDataException(
                $"the discovery document names an issuer other than {issuer}; copy oauth.issuer from that document"
            );

        // A remote issuer must not make the broker call a service on the broker's loopback interface.
        if (
            TextOf(document, "jwks_uri") is not { } url
            || !KeyUrl.IsSafe(url)
            || (new Uri(url).IsLoopback && !new Uri(issuer).IsLoopback)
        )
            throw new InvalidDataException(
                "its jwks_uri is missing, or is not a remote https address; set oauth.jwksUrl"
            );
        return await new KeyUrl(new Uri(url), tokenFile).ReadAsync(cancellationToken);
    }

    private static string? TextOf(JsonDocument document, string name) =>
        document.RootElement.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String
            ? value.GetString()
            : null;
}
