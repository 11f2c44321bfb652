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
internal sealed class KeyUrl(Uri url) : IKeySource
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
        using var response = await client.GetAsync(url, cancellationToken);
        return response.IsSuccessStatusCode
            ? await response.Content.ReadAsStringAsync(cancellationToken)
            : throw new HttpRequestException($"the server returned HTTP {(int)response.StatusCode}");
    }
}
