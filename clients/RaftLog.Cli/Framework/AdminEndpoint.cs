using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using RaftLog.Admin;
using RaftLog.Client.Connections.Security;

namespace RaftLog.Cli;

/// <summary>
/// A client for one RaftLog broker's admin endpoint. It uses no proxy and follows no redirects, so credentials go only
/// to that endpoint.
/// </summary>
internal sealed class AdminEndpoint : IDisposable
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(10);

    private readonly HttpClient _http;
    private readonly Func<CancellationToken, ValueTask<string>>? _tokenProvider;
    private AuthenticationHeaderValue? _credentials;
    private string? _certificateError;

    /// <exception cref="CliException">A certificate cannot be read.</exception>
    internal AdminEndpoint(Uri url, TlsOptions tls, SaslOptions? sasl)
    {
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            AllowAutoRedirect = false,
            ConnectTimeout = ConnectTimeout,
            ConnectCallback = HostConnector.ConnectAsync,
        };
        if (url.Scheme == Uri.UriSchemeHttps)
            ConfigureTls(handler, tls, tls.ServerName ?? url.IdnHost);
        Handler = handler;
        (Url, _http) = (url, new HttpClient(handler) { BaseAddress = url, Timeout = Timeout.InfiniteTimeSpan });
        _tokenProvider = sasl?.TokenProvider;
        if (sasl is { Username: { } user, Password: { } password })
            _credentials = new AuthenticationHeaderValue(
                "Basic",
                Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}"))
            );
    }

    internal Uri Url { get; }

    /// <summary>The handler with the TLS settings, which the schema registry client also uses.</summary>
    internal HttpMessageHandler Handler { get; }

    /// <summary>
    /// True to withhold the password until the endpoint sends RaftLog's authentication challenge. Any program may be
    /// listening at a guessed address.
    /// </summary>
    internal bool WithholdsPassword { get; set; }

    /// <summary>Sends a GET. Throws on 401 and 403, and returns any other status to the caller.</summary>
    /// <param name="path">The path without a leading slash, such as <c>readyz?verbose</c>.</param>
    /// <param name="extraTimeout">Extra time added to the request timeout.</param>
    /// <param name="ct">Cancels the request.</param>
    /// <exception cref="CliException">The endpoint cannot be reached, or rejects this user.</exception>
    internal Task<(HttpStatusCode Status, string Body)> GetAsync(
        string path,
        TimeSpan extraTimeout,
        CancellationToken ct
    ) => SendAsync(path, json: null, extraTimeout, ct);

    /// <summary>Sends a GET with the default timeout.</summary>
    internal Task<(HttpStatusCode Status, string Body)> GetAsync(string path, CancellationToken ct) =>
        GetAsync(path, TimeSpan.Zero, ct);

    /// <summary>Sends a POST with <paramref name="json"/>, or a GET if that is null.</summary>
    /// <exception cref="CliException">The endpoint cannot be reached, or rejects this user.</exception>
    internal async Task<(HttpStatusCode Status, string Body)> SendAsync(
        string path,
        string? json,
        TimeSpan extraTimeout,
        CancellationToken ct
    )
    {
        using var request = new HttpRequestMessage(json is null ? HttpMethod.Get : HttpMethod.Post, path);
        if (!WithholdsPassword)
            request.Headers.Authorization = _credentials;
        if (json is not null)
            request.Content = new StringContent(json, Encoding.UTF8, "application/json");
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(RequestTimeout + extraTimeout);
        try
        {
            using var response = await _http.SendAsync(request, timeout.Token);
            var body = await response.Content.ReadAsStringAsync(timeout.Token);
            if (
                request.Headers.Authorization is null
                && (_credentials is not null || _tokenProvider is not null)
                && IsAuthenticationChallenge(response, body)
            )
            {
                // A token is requested and sent only if the endpoint asks for credentials.
                if (_tokenProvider is not null)
                    _credentials = BearerOf(await _tokenProvider(ct));
                WithholdsPassword = false;
                return await SendAsync(path, json, extraTimeout, ct);
            }

            if (response.StatusCode == HttpStatusCode.Unauthorized && request.Headers.Authorization?.Scheme == "Bearer")
                throw TokenRejected();
            return response.StatusCode is not (HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden)
                ? (response.StatusCode, body)
                : throw new CliException(
                    ExitCode.NotAuthorized,
                    $"The admin endpoint {Url} denied access.",
                    response.StatusCode == HttpStatusCode.Forbidden
                        ? $"{AdminApiCall.ParseProblem(body)?.Detail ?? "This user is not authorized to describe the cluster."} (HTTP 403)"
                        : "Authentication failed: credentials are missing or invalid. (HTTP 401)",
                    AdviceAfterDenial(response.StatusCode, body, isChange: json is not null)
                );
        }
        catch (Exception e)
            when (e is HttpRequestException || (e is OperationCanceledException && !ct.IsCancellationRequested))
        {
            throw new CliException(
                ExitCode.CannotConnect,
                $"Cannot reach the admin endpoint {Url}.",
                _certificateError ?? (e is HttpRequestException ? e.Message : "The request timed out."),
                "Check --admin-url. Only RaftLog has this endpoint; Apache Kafka does not."
            );
        }
    }

    public void Dispose() => _http.Dispose();

    private static AuthenticationHeaderValue BearerOf(string token) =>
        token.AsSpan().ContainsAnyExceptInRange('!', '~')
            ? throw new CliException(
                ExitCode.UsageError,
                "The token cannot be sent to the admin endpoint.",
                "It contains white space or non-ASCII characters.",
                "Check that --sasl-token-file contains only the token."
            )
            : new AuthenticationHeaderValue("Bearer", token);

    private static bool IsAuthenticationChallenge(HttpResponseMessage response, string body) =>
        response.StatusCode switch
        {
            HttpStatusCode.Unauthorized => response
                .Headers.WwwAuthenticate.ToString()
                .Contains("realm=\"RaftLog\"", StringComparison.Ordinal),
            HttpStatusCode.Forbidden => AdminApiCall
                .ParseProblem(body)
                ?.Code?.EndsWith("_AUTHORIZATION_FAILED", StringComparison.Ordinal) == true,
            _ => false,
        };

    private CliException TokenRejected() =>
        new(
            ExitCode.NotAuthorized,
            $"The admin endpoint {Url} denied access.",
            "The broker rejected the token. (HTTP 401)",
            ErrorRemedies.RejectedToken
        );

    /// <summary>
    /// Suggests a password only where the endpoint accepts one: over TLS, or if it listens on loopback.
    /// </summary>
    private string AdviceAfterDenial(HttpStatusCode status, string body, bool isChange)
    {
        var isRemotePlaintext = Url.Scheme == Uri.UriSchemeHttp && !Url.IsLoopback;
        return
            status == HttpStatusCode.Forbidden
            && (isRemotePlaintext || body.Contains(AdminContract.PasswordsDisabled, StringComparison.Ordinal))
            ? "Set admin.tls on the broker, and use an https --admin-url. Or set admin.anonymousLoopback, and run the command without credentials on the broker's host or in its container."
            : $"Use --sasl-user with a user who is authorized to {(isChange ? "make this change" : "describe the cluster")}. The password is sent only over HTTPS or to localhost.";
    }

    private void ConfigureTls(SocketsHttpHandler handler, TlsOptions tls, string name)
    {
        try
        {
            var trust = TlsFiles.ReadTrust(tls);
            handler.SslOptions.ClientCertificateContext = TlsFiles.ReadClientCertificate(tls);
            handler.SslOptions.CertificateChainPolicy = trust.Policy();
            handler.SslOptions.RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
            {
                // The handler validated the certificate against the URL's host. Use the configured server name instead.
                if (tls.ServerName is not null && certificate is X509Certificate2 serverCertificate)
                    errors = serverCertificate.MatchesHostname(name)
                        ? errors & ~SslPolicyErrors.RemoteCertificateNameMismatch
                        : errors | SslPolicyErrors.RemoteCertificateNameMismatch;
                _certificateError = trust.ProblemWith(name, certificate, chain, errors) is var (detail, remedy)
                    ? Failures.ReplaceOptionNames($"{detail} {remedy}")
                    : null;
                return _certificateError is null;
            };
        }
        catch (TlsFileException e)
        {
            handler.Dispose();
            throw new CliException(
                ExitCode.UsageError,
                "A certificate cannot be read.",
                Failures.ReplaceOptionNames(e.Message),
                "Check that it is the right file."
            );
        }
    }
}
