using System.Net;
using RaftLog.Primitives;

namespace RaftLog.Server.Security.Authentication;

/// <summary>The source of a token issuer's signing keys.</summary>
internal interface IKeySource
{
    string Name { get; }

    TimeSpan RefreshInterval { get; }

    /// <summary>The minimum time between refreshes, even if tokens with unknown keys arrive.</summary>
    TimeSpan RefreshIntervalMin { get; }

    /// <summary>Reads the JWK set.</summary>
    /// <exception cref="Exception">The read failed. Any exception type is possible.</exception>
    Task<string> ReadAsync(CancellationToken cancellationToken);
}

/// <summary>
/// A JWKS file. It is read on every refresh, because modification times are unreliable when a symlink's target is
/// swapped, as in Kubernetes.
/// </summary>
internal sealed class KeyFile(string path) : IKeySource
{
    public string Name => path;

    public TimeSpan RefreshInterval => TimeSpan.FromSeconds(5);

    public TimeSpan RefreshIntervalMin => TimeSpan.FromSeconds(1);

    public async Task<string> ReadAsync(CancellationToken cancellationToken) =>
        (await File.ReadAllTextAsync(path, cancellationToken)).Trim();
}

/// <summary>The issuer's JWKS URL.</summary>
/// <param name="url">A <see cref="IsSafe">safe</see> address.</param>
/// <param name="tokenFile">A file with a bearer token, which is read for each request; null to send none.</param>
internal sealed class KeyUrl(Uri url, string? tokenFile = null) : IKeySource
{
    private const int BytesMax = 1 << 20;

    /// <summary>The HTTP timeout, which bounds an authentication's wait for keys.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public string Name => url.GetLeftPart(UriPartial.Path); // a query may hold a secret

    public TimeSpan RefreshInterval => TimeSpan.FromMinutes(5);

    public TimeSpan RefreshIntervalMin => TimeSpan.FromSeconds(15);

    /// <summary>
    /// True for an HTTPS or loopback URL without embedded credentials. A response from such a URL cannot be tampered
    /// with in transit.
    /// </summary>
    internal static bool IsSafe(string url) =>
        Uri.TryCreate(url, UriKind.Absolute, out var address)
        && address.UserInfo.Length == 0
        && (address.Scheme == Uri.UriSchemeHttps || (address.Scheme == Uri.UriSchemeHttp && address.IsLoopback));

    public async Task<string> ReadAsync(CancellationToken cancellationToken)
    {
        // Do not follow redirects, which could lead to an insecure URL. Bypass the proxy for loopback.
        using var client = new HttpClient(
            new SocketsHttpHandler
            {
                AllowAutoRedirect = false,
                UseCookies = false,
                UseProxy = !url.IsLoopback,
                ConnectCallback = HostConnector.ConnectAsync,
            }
        )
        {
            Timeout = Timeout,
            MaxResponseContentBufferSize = BytesMax,
        };
        client.DefaultRequestHeaders.UserAgent.ParseAdd("RaftLog"); // some firewalls reject requests without one
        if (tokenFile is not null)
            client.DefaultRequestHeaders.Authorization = new(
                "Bearer",
                await ReadTokenAsync(tokenFile, cancellationToken)
            );
        using var response = await client.GetAsync(url, cancellationToken);
        if (!response.IsSuccessStatusCode)
        {
            var advice = response.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden
                ? "; if the issuer requires authentication, oauth.jwksTokenFile must name a file with a valid token"
                : "";
            throw new HttpRequestException($"the server returned HTTP {(int)response.StatusCode}{advice}");
        }

        // JSON is UTF-8, whatever charset the response names (RFC 8259 §11).
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync(cancellationToken));
        return await reader.ReadToEndAsync(cancellationToken);
    }

    /// <summary>Checks the token here, because the header's own error would put the token into the log.</summary>
    private static async Task<string> ReadTokenAsync(string path, CancellationToken cancellationToken)
    {
        var token = (await File.ReadAllTextAsync(path, cancellationToken)).Trim();
        return token.Length > 0 && !token.AsSpan().ContainsAnyExceptInRange('!', '~')
            ? token
            : throw new InvalidDataException($"{path} (oauth.jwksTokenFile) must contain only a bearer token");
    }
}
