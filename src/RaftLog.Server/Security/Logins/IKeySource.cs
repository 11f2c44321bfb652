namespace RaftLog.Server.Security.Logins;

/// <summary>Where the keys of an issuer are.</summary>
internal interface IKeySource
{
    /// <summary>For messages.</summary>
    string Name { get; }

    /// <summary>After this they are read again.</summary>
    TimeSpan Interval { get; }

    /// <summary>They are not read again before this, whatever tokens come.</summary>
    TimeSpan Pause { get; }

    /// <summary>Reads the JWK set.</summary>
    /// <exception cref="Exception">Of any type: it cannot be read.</exception>
    Task<string> ReadAsync(CancellationToken cancellationToken);
}

/// <summary>A file. Its times say nothing where it is a link to one that was exchanged, as in Kubernetes, so it is read each time.</summary>
internal sealed class KeyFile(string path) : IKeySource
{
    /// <inheritdoc/>
    public string Name => path;

    /// <inheritdoc/>
    public TimeSpan Interval => TimeSpan.FromSeconds(5);

    /// <inheritdoc/>
    public TimeSpan Pause => TimeSpan.FromSeconds(1);

    /// <inheritdoc/>
    public async Task<string> ReadAsync(CancellationToken cancellationToken) => (await File.ReadAllTextAsync(path, cancellationToken)).Trim();
}

/// <summary>An address that the issuer publishes its keys at.</summary>
internal sealed class KeyUrl(Uri url) : IKeySource
{
    private const int BytesMax = 1 << 20;

    /// <summary>A login waits for keys at most this long.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <inheritdoc/>
    public string Name => url.GetLeftPart(UriPartial.Path); // a query may hold a secret

    /// <inheritdoc/>
    public TimeSpan Interval => TimeSpan.FromMinutes(5);

    /// <inheritdoc/>
    public TimeSpan Pause => TimeSpan.FromSeconds(15);

    /// <summary>True for an address whose response cannot be changed on the network, and that holds no password.</summary>
    internal static bool IsSafe(string url) =>
        Uri.TryCreate(url, UriKind.Absolute, out var address) && address.UserInfo.Length == 0
        && (address.Scheme == Uri.UriSchemeHttps || (address.Scheme == Uri.UriSchemeHttp && address.IsLoopback));

    /// <inheritdoc/>
    public async Task<string> ReadAsync(CancellationToken cancellationToken)
    {
        // A redirection may lead to an address that is not protected. What is on this machine is not behind a proxy.
        using var client = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false, UseProxy = !url.IsLoopback })
        {
            Timeout = Timeout,
            MaxResponseContentBufferSize = BytesMax,
        };
        client.DefaultRequestHeaders.UserAgent.ParseAdd("RaftLog"); // some firewalls reject requests without one
        using var answer = await client.GetAsync(url, cancellationToken);
        return answer.IsSuccessStatusCode
            ? await answer.Content.ReadAsStringAsync(cancellationToken)
            : throw new HttpRequestException($"it answers {(int)answer.StatusCode}");
    }
}
